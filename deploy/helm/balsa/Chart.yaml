apiVersion: v2
name: balsa
description: A Raft-replicated log with Kafka's concepts and a gRPC API
type: application
version: 0.1.0
appVersion: 0.1.0-SNAPSHOT
# For spec.ordinals and the pod-index label, which make pod N broker N.
kubeVersion: ">=1.28.0-0"
