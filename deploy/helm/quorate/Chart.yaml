apiVersion: v2
name: quorate
description: A replicated, linearizable key-value store with the API of etcd v3
version: 3.0.0
appVersion: 3.0.0
