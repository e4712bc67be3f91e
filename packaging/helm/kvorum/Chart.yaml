apiVersion: v2
name: kvorum
description: A Redis-protocol server with automatic failover that keeps what it acknowledges
type: application
version: 0.8.0
appVersion: "0.8.0"
# The preStop action `sleep` is on by default from 1.30, and the pod-index label from 1.28.
kubeVersion: ">=1.30.0-0"
keywords: [redis, valkey, database, raft]
