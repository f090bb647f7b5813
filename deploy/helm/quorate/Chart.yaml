apiVersion: v2
name: quorate
description: A replicated, linearizable key-value store with the API of etcd v3
version: 1.1.0
appVersion: 1.1.0
