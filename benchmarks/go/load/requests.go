package main

import (
	"context"
	"crypto/rand"
	"fmt"
	random "math/rand/v2"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	keyPrefix = "quorate-bench/"
	// pageKeys is the size of a page in Kubernetes.
	pageKeys = 500
	// A large store is filled by about fillRequests transactions, because single puts would take minutes.
	fillRequests = 20_000
	// transactionPutsMax is etcd's default of --max-txn-ops.
	transactionPutsMax = 128
)

// A request is the unit that is counted and timed. It checks the answer.
type request func(ctx context.Context) error

// newPut puts a random key.
func newPut(client *clientv3.Client, options Options) request {
	value := randomValue(options)
	return func(ctx context.Context) error {
		_, err := client.Put(ctx, keyName(random.IntN(options.Keys)), value)
		return err
	}
}

// newGet gets a random key.
func newGet(client *clientv3.Client, options Options, consistency ...clientv3.OpOption) request {
	return func(ctx context.Context) error {
		_, err := read(ctx, client, 1, keyName(random.IntN(options.Keys)), consistency...)
		return err
	}
}

// newRange reads a page from a random key on. The range ends with the page, so no further keys are counted.
func newRange(client *clientv3.Client, options Options) request {
	size := min(pageKeys, options.Keys)
	return func(ctx context.Context) error {
		first := random.IntN(options.Keys - size + 1)
		_, err := read(ctx, client, size, keyName(first), clientv3.WithRange(keyName(first+size)))
		return err
	}
}

// newList reads the next page of a list as kube-apiserver does: with a limit, from just after the last key to the end of
// the prefix, at the revision of the first page. A list begins at a random key of the first page, so that a store cannot
// repeat its answers, and ends with its last full page.
func newList(client *clientv3.Client, options Options) request {
	size := min(pageKeys, options.Keys)
	toEnd := clientv3.WithRange(clientv3.GetPrefixRangeEnd(keyPrefix))
	var from string
	var revision int64
	return func(ctx context.Context) error {
		if revision == 0 {
			from = keyName(random.IntN(min(size, options.Keys-size+1)))
		}
		page, err := read(ctx, client, size, from, toEnd, clientv3.WithLimit(pageKeys), clientv3.WithRev(revision))
		if err != nil || page.Count < 2*pageKeys {
			revision = 0
			return err
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		from = string(page.Kvs[size-1].Key) + "\x00"
		return nil
	}
}

// newDescendingList is like newList, from the greatest key to the least. Each page ends just before the last key of the
// page before.
func newDescendingList(client *clientv3.Client, options Options) request {
	size := min(pageKeys, options.Keys)
	descending := clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend)
	var end string
	var revision int64
	return func(ctx context.Context) error {
		if revision == 0 {
			end = keyName(options.Keys - random.IntN(min(size, options.Keys-size+1)))
		}
		page, err := read(ctx, client, size, keyPrefix, clientv3.WithRange(end), descending, clientv3.WithLimit(pageKeys), clientv3.WithRev(revision))
		if err != nil || page.Count < 2*pageKeys {
			revision = 0
			return err
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		end = string(page.Kvs[size-1].Key)
		return nil
	}
}

// newUpdate reads a random key and writes it if it has not changed, as kube-apiserver does. It retries after a conflict.
func newUpdate(client *clientv3.Client, options Options) request {
	value := randomValue(options)
	return func(ctx context.Context) error {
		key := keyName(random.IntN(options.Keys))
		found, err := read(ctx, client, 1, key)
		if err != nil {
			return err
		}
		for current := found.Kvs; len(current) == 1; {
			isUnchanged := clientv3.Compare(clientv3.ModRevision(key), "=", current[0].ModRevision)
			response, err := client.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut(key, value)).Else(clientv3.OpGet(key)).Commit()
			if err != nil || response.Succeeded {
				return err
			}
			current = response.Responses[0].GetResponseRange().Kvs
		}
		return fmt.Errorf("%s is gone", key)
	}
}

// newFill writes the next of the keys with these numbers, each with a value of its own.
func newFill(client *clientv3.Client, options Options, numbers []int) request {
	size := min(max(options.Keys/fillRequests, 1), transactionPutsMax)
	return func(ctx context.Context) error {
		if len(numbers) == 0 {
			return errDone
		}
		puts := make([]clientv3.Op, min(size, len(numbers)))
		for index := range puts {
			puts[index] = clientv3.OpPut(keyName(numbers[index]), randomValue(options))
		}
		numbers = numbers[len(puts):]
		// The client retries no write, but an election on a busy machine should not end a long run.
		for {
			_, err := client.Txn(ctx).Then(puts...).Commit()
			if err == nil {
				return nil
			}
			select {
			case <-time.After(time.Second):
			case <-ctx.Done():
				numbers = nil
				return err
			}
		}
	}
}

// read fails unless the answer has the expected number of keys.
func read(ctx context.Context, client *clientv3.Client, expected int, key string, options ...clientv3.OpOption) (*clientv3.GetResponse, error) {
	response, err := client.Get(ctx, key, options...)
	if err == nil && len(response.Kvs) != expected {
		err = fmt.Errorf("got %d keys from %q on instead of %d: fill the store first", len(response.Kvs), key, expected)
	}
	return response, err
}

// randomValue cannot be compressed.
func randomValue(options Options) string {
	bytes := make([]byte, options.ValueSize)
	rand.Read(bytes)
	return string(bytes)
}

// keyName is the key with this number, as in packages/bench/src/workload/keys.ts.
func keyName(number int) string {
	return fmt.Sprintf("%s%08d", keyPrefix, number)
}
