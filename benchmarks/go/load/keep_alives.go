package main

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// leaseSeconds is so long that no lease ends during a measurement.
const leaseSeconds = 3600

// keepAlives renews leases over one stream, each again as soon as it was answered.
//
// The client's own KeepAlive waits for a third of their time to live, so this uses the stream below it.
type keepAlives struct {
	stream pb.Lease_LeaseKeepAliveClient
	leases []int64
}

// openKeepAlives grants the leases and opens the stream.
func openKeepAlives(ctx context.Context, client *clientv3.Client, leases int) (keepAlives, error) {
	stream, err := pb.NewLeaseClient(client.ActiveConnection()).LeaseKeepAlive(ctx)
	if err != nil {
		return keepAlives{}, fmt.Errorf("cannot open a stream of keep-alives: %w", err)
	}
	k := keepAlives{stream: stream, leases: make([]int64, leases)}
	failures := make([]error, leases)
	var granting sync.WaitGroup
	for index := range leases {
		granting.Go(func() {
			lease, err := client.Grant(ctx, leaseSeconds)
			if err != nil {
				failures[index] = fmt.Errorf("cannot grant a lease: %w", err)
				return
			}
			k.leases[index] = int64(lease.ID)
		})
	}
	granting.Wait()
	return k, cmp.Or(failures...)
}

// sendUntil ends at the first error, because a stream does not survive one.
func (k keepAlives) sendUntil(sending context.Context, measurement *Measurement) {
	sent := make(map[int64]time.Time, len(k.leases))
	for _, lease := range k.leases {
		sent[lease] = time.Now()
		if err := k.stream.Send(&pb.LeaseKeepAliveRequest{ID: lease}); err != nil {
			measurement.record(sent[lease], err)
			return
		}
	}
	for len(sent) > 0 {
		lease, err := k.receive()
		measurement.record(sent[lease], err)
		if err != nil {
			return
		}
		delete(sent, lease)
		if now := time.Now(); sending.Err() == nil {
			sent[lease] = now
			if err := k.stream.Send(&pb.LeaseKeepAliveRequest{ID: lease}); err != nil {
				measurement.record(now, err)
				return
			}
		}
	}
}

// receive waits for the next answer, and returns the lease that was renewed.
func (k keepAlives) receive() (int64, error) {
	response, err := k.stream.Recv()
	if err != nil {
		return 0, err
	}
	if response.TTL <= 0 {
		return response.ID, fmt.Errorf("lease %x has ended", response.ID)
	}
	return response.ID, nil
}
