package main

import (
	"context"
	"errors"
	"fmt"
	random "math/rand/v2"

	clientv3 "go.etcd.io/etcd/client/v3"
)

type watchedKey struct {
	name     string
	watchers []clientv3.WatchChan
}

// openWatchers spreads the watchers over the keys and the connections. Each connection has one watch stream.
func openWatchers(ctx context.Context, clients []*clientv3.Client, options Options) ([]watchedKey, error) {
	if options.Watchers < options.Keys || options.Keys < options.InFlight {
		return nil, errors.New("watch needs a watcher for each key, and a key for each request in flight")
	}
	keys := make([]watchedKey, options.Keys)
	for index := range options.Watchers {
		key := &keys[index%options.Keys]
		key.name = keyName(index % options.Keys)
		watcher := clients[index%len(clients)].Watch(ctx, key.name, clientv3.WithCreatedNotify())
		if response := <-watcher; !response.Created || response.Err() != nil {
			return nil, fmt.Errorf("cannot watch %s: %v", key.name, response.Err())
		}
		key.watchers = append(key.watchers, watcher)
	}
	return keys, nil
}

// newWatchedPut puts one of the keys, and waits until all its watchers have the event. Nobody else may use these keys.
func newWatchedPut(client *clientv3.Client, options Options, keys []watchedKey) request {
	value := randomValue(options)
	return func(ctx context.Context) error {
		key := keys[random.IntN(len(keys))]
		put, err := client.Put(ctx, key.name, value)
		if err != nil {
			return err
		}
		for _, watcher := range key.watchers {
			if err := awaitEvent(ctx, watcher, put.Header.Revision); err != nil {
				return err
			}
		}
		return nil
	}
}

func awaitEvent(ctx context.Context, watcher clientv3.WatchChan, revision int64) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case response, isOpen := <-watcher:
			if !isOpen || response.Err() != nil {
				return fmt.Errorf("a watcher has ended: %v", response.Err())
			}
			if count := len(response.Events); count > 0 && response.Events[count-1].Kv.ModRevision >= revision {
				return nil
			}
		}
	}
}
