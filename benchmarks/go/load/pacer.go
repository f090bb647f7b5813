package main

import (
	"context"
	"sync"
	"time"
)

// A pacer begins a request at each interval, whether or not the earlier ones are answered.
type pacer struct {
	request  request
	interval time.Duration
}

func (p pacer) sendUntil(sending context.Context, measurement *Measurement) {
	var running sync.WaitGroup
	var recording sync.Mutex
	for due := time.Now(); sending.Err() == nil; due = due.Add(p.interval) {
		time.Sleep(time.Until(due))
		running.Go(func() {
			withTimeout, cancel := context.WithTimeout(context.Background(), requestTimeout)
			defer cancel()
			sent := time.Now()
			err := p.request(withTimeout)
			recording.Lock()
			defer recording.Unlock()
			measurement.record(sent, err)
		})
	}
	running.Wait()
}
