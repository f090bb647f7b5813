// Command load sends requests to a cluster through etcd's own client, and measures them.
//
// It prints two lines of JSON: {"state":"measuring"} when every connection is open, and the result at the end. Whoever
// runs it can note the CPU time of the members at each line.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"sync"
	"time"
)

var operations = []string{"put", "get", "get-serializable", "keep-alive", "list", "descending-list", "range", "update", "watch", "fill"}

// Options say what is sent, and how much of it at a time.
type Options struct {
	Endpoints    []string
	Operation    string
	Connections  int
	InFlight     int
	Rate         int
	Duration     time.Duration
	ValueSize    int
	Keys         int
	Watchers     int
	Certificates string
	User         string
}

func main() {
	options, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err == nil {
		err = run(context.Background(), options)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "load: %v\n", err)
		os.Exit(1)
	}
}

func parseOptions(arguments []string) (Options, error) {
	var options Options
	flags := flag.NewFlagSet("load", flag.ContinueOnError)
	endpoints := flags.String("endpoints", "127.0.0.1:2379", "members, separated by commas; connections are spread over them")
	flags.StringVar(&options.Operation, "operation", "put", strings.Join(operations, ", ")+"; get is linearizable")
	flags.IntVar(&options.Connections, "connections", 1, "connections, and with keep-alive one stream on each")
	flags.IntVar(&options.InFlight, "in-flight", 1, "requests that are under way at a time, on all connections together")
	flags.IntVar(&options.Rate, "rate", 0, "requests a second, which begin on schedule and do not wait for each other")
	flags.DurationVar(&options.Duration, "duration", 0, "how long requests are sent; by default until the standard input ends")
	flags.IntVar(&options.ValueSize, "value-size", 256, "bytes of each value")
	flags.IntVar(&options.Keys, "keys", 1000, "how many keys are written and read; gets need all of them")
	flags.IntVar(&options.Watchers, "watchers", 1000, "watchers of watch, which are spread over the keys")
	flags.StringVar(&options.Certificates, "certificates", "", "a directory with ca.crt, client.crt and client.key, for mutual TLS")
	flags.StringVar(&options.User, "user", "", "NAME:PASSWORD to log in with")
	if err := flags.Parse(arguments); err != nil {
		return options, err
	}
	options.Endpoints = strings.Split(*endpoints, ",")
	if !slices.Contains(operations, options.Operation) {
		return options, fmt.Errorf("-operation takes %s, got %q", strings.Join(operations, ", "), options.Operation)
	}
	if options.Connections < 1 || options.InFlight < 1 {
		return options, errors.New("there must be a connection, and a request in flight")
	}
	if options.Rate > 0 && slices.Contains([]string{"keep-alive", "list", "descending-list", "watch", "fill"}, options.Operation) {
		return options, fmt.Errorf("%s takes no -rate, because each request follows from the last", options.Operation)
	}
	if options.Keys < 1 || options.ValueSize < 0 || options.Duration < 0 {
		return options, errors.New("-keys must be greater than 0, and -duration and -value-size not less")
	}
	return options, nil
}

// run opens the connections, and sends requests on all of them until the time is over.
func run(ctx context.Context, options Options) error {
	clients, err := connect(ctx, options)
	if err != nil {
		return err
	}
	senders, err := newSenders(ctx, clients, options)
	if err != nil {
		return err
	}
	output := json.NewEncoder(os.Stdout)
	if err := output.Encode(map[string]string{"state": "measuring"}); err != nil {
		return err
	}
	sending, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		defer stop()
		if options.Duration > 0 {
			time.Sleep(options.Duration)
		} else {
			io.Copy(io.Discard, os.Stdin) // An error ends the input as well.
		}
	}()
	start := time.Now()
	measurements := make([]Measurement, len(senders))
	var running sync.WaitGroup
	for index, sender := range senders {
		running.Go(func() { sender.sendUntil(sending, &measurements[index]) })
	}
	running.Wait()
	return output.Encode(summarize(measurements, time.Since(start)))
}
