// Command probe does what packages/bench/src/run/probe.ts does, through etcd's own client: it keeps a lease alive and
// begins a put every 20 ms. Each attempt of a put has a short deadline and is retried.
//
// It takes the endpoints as arguments, prints a line when it has its lease, and works until its input ends. Then it prints
// the result as JSON.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	interval       = 20 * time.Millisecond
	attemptTimeout = 500 * time.Millisecond // Longer than a slow flush, or no put could succeed.
	retryPause     = 10 * time.Millisecond
	putTimeout     = 10 * time.Second
	leaseSeconds   = 3
)

// A sample is one put with its retries. Its start is in Unix time. Its latency is nil if it failed.
type sample struct {
	StartMs   float64  `json:"startMs"`
	LatencyMs *float64 `json:"latencyMs"`
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintf(os.Stderr, "probe: %v\n", err)
		os.Exit(1)
	}
}

func run(endpoints []string) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
	if err != nil {
		return err
	}
	defer client.Close()
	holding, err := holdLease(client)
	if err != nil {
		return err
	}
	fmt.Println("ready")
	inputEnded := make(chan error)
	go func() {
		_, err := io.Copy(io.Discard, os.Stdin)
		inputEnded <- err
	}()
	var samples []*sample
	var running sync.WaitGroup
	for ticks := time.Tick(interval); ; {
		select {
		case <-ticks:
			put := &sample{}
			samples = append(samples, put)
			running.Go(func() { put.send(client) })
		case err := <-inputEnded:
			if err != nil {
				return err
			}
			isLeaseKept := holding.Err() == nil
			running.Wait()
			return json.NewEncoder(os.Stdout).Encode(map[string]any{"samples": samples, "isLeaseKept": isLeaseKept})
		}
	}
}

// holdLease grants a lease and keeps it alive. The context ends when the client gives the lease up.
func holdLease(client *clientv3.Client) (context.Context, error) {
	granting, cancel := context.WithTimeout(context.Background(), putTimeout)
	defer cancel()
	lease, err := client.Grant(granting, leaseSeconds)
	if err != nil {
		return nil, err
	}
	renewals, err := client.KeepAlive(context.Background(), lease.ID)
	if err != nil {
		return nil, err
	}
	holding, lose := context.WithCancel(context.Background())
	go func() {
		defer lose()
		for range renewals {
		}
	}()
	return holding, nil
}

func (s *sample) send(client *clientv3.Client) {
	start := time.Now()
	s.StartMs = float64(start.UnixMicro()) / 1000
	for time.Since(start) < putTimeout {
		attempt, cancel := context.WithTimeout(context.Background(), attemptTimeout)
		_, err := client.Put(attempt, "quorate-bench/probe", "x")
		cancel()
		if err == nil {
			latencyMs := float64(time.Since(start).Microseconds()) / 1000
			s.LatencyMs = &latencyMs
			return
		}
		time.Sleep(retryPause)
	}
}
