# Three brokers on one machine, for development. See docs/guides/containers.md.
#
#   docker compose up -d
#
# Clients on the host bootstrap from localhost:9092, and clients in this network from broker-1:9092.
# Kafka clients use port 9392 instead of 9092.
name: balsa

x-broker: &broker
  image: ${BALSA_IMAGE:-balsa}
  # The image is built locally; a public image of the same name is not Balsa.
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 60s
  mem_limit: ${BALSA_MEMORY:-2g}
  read_only: true
  # The JVM loads native libraries from /tmp.
  tmpfs: ["/tmp:exec,mode=1777"]
  cap_drop: [ALL]
  security_opt: [no-new-privileges]
  healthcheck:
    test:
      - CMD
      - bash
      - -c
      - exec 3<>/dev/tcp/127.0.0.1/9292 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 && head -n 1 <&3 | grep -q ' 200 '
    interval: 5s
    timeout: 5s
    start_period: 2m

x-environment: &environment
  BALSA_CONTROLLER_QUORUM_VOTERS: 1@broker-1:9192,2@broker-2:9192,3@broker-3:9192
  BALSA_PEER_LISTENER: 0.0.0.0:9192
  BALSA_BOOTSTRAP: broker-1:9092,broker-2:9092,broker-3:9092
  # The image's listeners, on ports 9092 and 9392, serve other containers. These two serve the host.
  BALSA_LISTENERS: HOST_GRPC://:19092,HOST_KAFKA://:19392
  BALSA_GRPC_LISTENER_NAMES: HOST_GRPC
  BALSA_LISTENER_SECURITY_PROTOCOL_MAP: HOST_GRPC:PLAINTEXT,HOST_KAFKA:PLAINTEXT
  # Backups and tiered topics go to a shared volume, unless your environment names an S3 bucket.
  BALSA_OBJECT_STORE_URL: ${BALSA_OBJECT_STORE_URL:-file:/var/lib/balsa-objects}
  BALSA_OBJECT_STORE_S3_ENDPOINT: ${BALSA_OBJECT_STORE_S3_ENDPOINT:-}
  BALSA_OBJECT_STORE_S3_REGION: ${BALSA_OBJECT_STORE_S3_REGION:-}
  AWS_ACCESS_KEY_ID: ${BALSA_OBJECT_STORE_URL:+${AWS_ACCESS_KEY_ID:-}}
  AWS_SECRET_ACCESS_KEY: ${BALSA_OBJECT_STORE_URL:+${AWS_SECRET_ACCESS_KEY:-}}
  AWS_SESSION_TOKEN: ${BALSA_OBJECT_STORE_URL:+${AWS_SESSION_TOKEN:-}}

services:
  broker-1:
    <<: *broker
    environment:
      <<: *environment
      BALSA_NODE_ID: "1"
      BALSA_ADVERTISED_LISTENER: broker-1:9092
      BALSA_ADVERTISED_LISTENERS: HOST_GRPC://${BALSA_HOST:-localhost}:9092,HOST_KAFKA://${BALSA_HOST:-localhost}:9392
      BALSA_ADVERTISED_PEER_LISTENER: broker-1:9192
    ports: ["127.0.0.1:9092:19092", "127.0.0.1:9292:9292", "127.0.0.1:9392:19392"]
    volumes: ["broker-1:/var/lib/balsa", "objects:/var/lib/balsa-objects"]

  broker-2:
    <<: *broker
    environment:
      <<: *environment
      BALSA_NODE_ID: "2"
      BALSA_ADVERTISED_LISTENER: broker-2:9092
      BALSA_ADVERTISED_LISTENERS: HOST_GRPC://${BALSA_HOST:-localhost}:9093,HOST_KAFKA://${BALSA_HOST:-localhost}:9393
      BALSA_ADVERTISED_PEER_LISTENER: broker-2:9192
    ports: ["127.0.0.1:9093:19092", "127.0.0.1:9293:9292", "127.0.0.1:9393:19392"]
    volumes: ["broker-2:/var/lib/balsa", "objects:/var/lib/balsa-objects"]

  broker-3:
    <<: *broker
    environment:
      <<: *environment
      BALSA_NODE_ID: "3"
      BALSA_ADVERTISED_LISTENER: broker-3:9092
      BALSA_ADVERTISED_LISTENERS: HOST_GRPC://${BALSA_HOST:-localhost}:9094,HOST_KAFKA://${BALSA_HOST:-localhost}:9394
      BALSA_ADVERTISED_PEER_LISTENER: broker-3:9192
    ports: ["127.0.0.1:9094:19092", "127.0.0.1:9294:9292", "127.0.0.1:9394:19392"]
    volumes: ["broker-3:/var/lib/balsa", "objects:/var/lib/balsa-objects"]

volumes:
  broker-1:
  broker-2:
  broker-3:
  objects:
