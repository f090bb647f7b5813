package main

import (
	"context"
	random "math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// A sender keeps requests in flight until `sending` ends, and then waits for the last answers.
type sender interface {
	sendUntil(sending context.Context, measurement *Measurement)
}

// newSenders prepares the operation, and spreads its senders over the connections.
func newSenders(ctx context.Context, clients []*clientv3.Client, options Options) (senders []sender, err error) {
	var watched []watchedKey
	var scattered []int
	switch options.Operation {
	case "keep-alive":
		for _, client := range clients {
			stream, err := openKeepAlives(ctx, client, max(options.InFlight/len(clients), 1))
			if err != nil {
				return nil, err
			}
			senders = append(senders, stream)
		}
		return senders, nil
	case "watch":
		if watched, err = openWatchers(ctx, clients, options); err != nil {
			return nil, err
		}
	case "fill":
		scattered = random.Perm(options.Keys)
	}
	for index := range options.InFlight {
		client := clients[index%len(clients)]
		// The keys of this sender, where senders must not share any.
		from, to := index*options.Keys/options.InFlight, (index+1)*options.Keys/options.InFlight
		var next request
		switch options.Operation {
		case "put":
			next = newPut(client, options)
		case "get":
			next = newGet(client, options)
		case "get-serializable":
			next = newGet(client, options, clientv3.WithSerializable())
		case "range":
			next = newRange(client, options)
		case "list":
			next = newList(client, options)
		case "descending-list":
			next = newDescendingList(client, options)
		case "update":
			next = newUpdate(client, options)
		case "watch":
			next = newWatchedPut(client, options, watched[from:to])
		case "fill":
			next = newFill(client, options, scattered[from:to])
		}
		if options.Rate > 0 {
			senders = append(senders, pacer{next, time.Duration(options.InFlight) * time.Second / time.Duration(options.Rate)})
		} else {
			senders = append(senders, caller{next})
		}
	}
	return senders, nil
}
