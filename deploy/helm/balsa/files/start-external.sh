#!/usr/bin/env bash
# Runs balsa with the addresses under which clients outside Kubernetes reach this pod. Kubernetes cannot compute them.
# EXTERNAL_HOSTS has one host for each broker, or else EXTERNAL_HOST or NODE_IP applies. With NodePort, PORT_STEP is 1.
set -euo pipefail

read -ra hosts <<<"$EXTERNAL_HOSTS"
host=${hosts[BALSA_NODE_ID - 1]:-${EXTERNAL_HOST:-$NODE_IP}}
host=${host//'{id}'/$BALSA_NODE_ID}
if [[ $host == *:* ]]; then host="[$host]"; fi
declare -i grpc="GRPC_PORT + PORT_STEP * BALSA_NODE_ID" kafka="KAFKA_PORT + PORT_STEP * BALSA_NODE_ID"
export BALSA_ADVERTISED_LISTENERS=EXTERNAL_GRPC://$host:$grpc,EXTERNAL_KAFKA://$host:$kafka
exec balsa "$@"
