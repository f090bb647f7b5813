package main

import (
	"context"
	"errors"
	"time"
)

const requestTimeout = 30 * time.Second

// errDone is returned by a request that has nothing left to send.
var errDone = errors.New("done")

// A caller waits for each answer before it sends the next request.
type caller struct {
	request request
}

func (c caller) sendUntil(sending context.Context, measurement *Measurement) {
	for sending.Err() == nil {
		withTimeout, cancel := context.WithTimeout(context.Background(), requestTimeout)
		sent := time.Now()
		err := c.request(withTimeout)
		cancel()
		if errors.Is(err, errDone) {
			return
		}
		measurement.record(sent, err)
	}
}
