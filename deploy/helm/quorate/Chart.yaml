apiVersion: v2
name: quorate
description: A replicated, linearizable key-value store with the API of etcd v3
version: 0.9.0
appVersion: 0.9.0
