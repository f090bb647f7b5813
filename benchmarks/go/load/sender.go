package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// A sender keeps requests in flight until a point in time, and then waits for the last answers.
type sender interface {
	sendUntil(ctx context.Context, end time.Time, measurement *Measurement)
}

// connect opens all connections at the same time.
func connect(ctx context.Context, options Options) ([]sender, error) {
	senders := make([][]sender, options.Connections)
	failures := make([]error, options.Connections)
	var opening sync.WaitGroup
	for index := range options.Connections {
		opening.Go(func() {
			senders[index], failures[index] = openConnection(ctx, options, index)
		})
	}
	opening.Wait()
	return slices.Concat(senders...), errors.Join(failures...)
}

// openConnection connects to one of the members, and returns the senders that share the connection.
func openConnection(ctx context.Context, options Options, index int) ([]sender, error) {
	endpoint := options.Endpoints[index%len(options.Endpoints)]
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	firstRequest, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	if _, err := client.Get(firstRequest, keyName(0)); err != nil { // A client connects when it is used.
		return nil, fmt.Errorf("%s does not answer: %w", endpoint, err)
	}
	inFlight := (index+1)*options.InFlight/options.Connections - index*options.InFlight/options.Connections
	if options.Operation == "keep-alive" {
		stream, err := openKeepAlives(ctx, client, inFlight)
		return []sender{stream}, err
	}
	request := newRequest(client, options)
	if options.Rate > 0 {
		return []sender{pacer{request, time.Duration(options.Connections) * time.Second / time.Duration(options.Rate)}}, nil
	}
	return slices.Repeat([]sender{caller{request}}, inFlight), nil
}
