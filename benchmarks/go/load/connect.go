package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"sync"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

// connect opens all connections at the same time, each to one member.
func connect(ctx context.Context, options Options) ([]*clientv3.Client, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	config, err := configure(ctx, options)
	if err != nil {
		return nil, err
	}
	clients := make([]*clientv3.Client, options.Connections)
	failures := make([]error, options.Connections)
	var opening sync.WaitGroup
	for index := range clients {
		opening.Go(func() {
			clients[index], failures[index] = open(ctx, config, options.Endpoints[index%len(options.Endpoints)])
		})
	}
	opening.Wait()
	return clients, errors.Join(failures...)
}

// configure logs in once for all connections, because a hundred password hashes would take longer than the load.
func configure(ctx context.Context, options Options) (config clientv3.Config, err error) {
	config = clientv3.Config{Endpoints: options.Endpoints[:1], Logger: zap.NewNop()}
	if options.Certificates != "" {
		file := func(name string) string { return filepath.Join(options.Certificates, name) }
		files := transport.TLSInfo{TrustedCAFile: file("ca.crt"), CertFile: file("client.crt"), KeyFile: file("client.key")}
		if config.TLS, err = files.ClientConfig(); err != nil {
			return config, err
		}
	}
	if options.User == "" {
		return config, nil
	}
	client, err := clientv3.New(config)
	if err != nil {
		return config, err
	}
	defer client.Close()
	name, password, _ := strings.Cut(options.User, ":")
	login, err := client.Authenticate(ctx, name, password)
	if err != nil {
		return config, fmt.Errorf("cannot log in as %s: %w", name, err)
	}
	config.Token = login.Token
	return config, nil
}

func open(ctx context.Context, config clientv3.Config, endpoint string) (*clientv3.Client, error) {
	config.Endpoints = []string{endpoint}
	client, err := clientv3.New(config)
	if err != nil {
		return nil, err
	}
	if _, err := client.Get(ctx, keyName(0)); err != nil { // A client connects when it is used.
		return nil, fmt.Errorf("%s does not answer: %w", endpoint, err)
	}
	return client, nil
}
