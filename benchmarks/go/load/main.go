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
	"os"
	"os/signal"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

var operations = []string{"put", "get", "get-serializable", "keep-alive"}

// Options say what is sent, and how much of it at a time.
type Options struct {
	Endpoints   []string
	Operation   string
	Connections int
	InFlight    int
	Rate        int
	Duration    time.Duration
	ValueSize   int
	Keys        int
}

func main() {
	options, err := parseOptions(os.Args[1:])
	if errors.Is(err, flag.ErrHelp) {
		return
	}
	if err == nil {
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
		defer stop()
		err = run(ctx, options)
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
	flags.IntVar(&options.Rate, "rate", 0, "puts or gets a second, which begin on schedule instead of -in-flight")
	flags.DurationVar(&options.Duration, "duration", 10*time.Second, "how long requests are sent")
	flags.IntVar(&options.ValueSize, "value-size", 256, "bytes of each value")
	flags.IntVar(&options.Keys, "keys", 1000, "how many keys are written and read; gets need all of them")
	if err := flags.Parse(arguments); err != nil {
		return options, err
	}
	options.Endpoints = strings.Split(*endpoints, ",")
	if !slices.Contains(operations, options.Operation) {
		return options, fmt.Errorf("-operation takes %s, got %q", strings.Join(operations, ", "), options.Operation)
	}
	if options.Connections < 1 || options.InFlight < options.Connections {
		return options, errors.New("there must be a connection, and a request in flight for each")
	}
	if options.Keys < 1 || options.ValueSize < 0 || options.Duration <= 0 {
		return options, errors.New("-keys and -duration must be greater than 0, and -value-size not less")
	}
	return options, nil
}

// run opens the connections, and sends requests on all of them until the time is over.
func run(ctx context.Context, options Options) error {
	senders, err := connect(ctx, options)
	if err != nil {
		return err
	}
	output := json.NewEncoder(os.Stdout)
	if err := output.Encode(map[string]string{"state": "measuring"}); err != nil {
		return err
	}
	start := time.Now()
	measurements := make([]Measurement, len(senders))
	var running sync.WaitGroup
	for index, sender := range senders {
		running.Go(func() {
			sender.sendUntil(ctx, start.Add(options.Duration), &measurements[index])
		})
	}
	running.Wait()
	if ctx.Err() != nil {
		return errors.New("interrupted")
	}
	return output.Encode(summarize(measurements, time.Since(start)))
}
