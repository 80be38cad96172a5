# Adds TLS, authentication and authorization to compose.yaml. See docs/guides/containers.md.
#
#   docker compose -f compose.yaml -f compose.secure.yaml up -d
x-secure: &secure
  depends_on:
    certificates: {condition: service_completed_successfully}
  volumes: ["security:/etc/balsa/security:ro"]
  environment:
    BALSA_SSL_CERTIFICATE_LOCATION: /etc/balsa/security/balsa-broker.pem
    BALSA_SSL_KEY_LOCATION: /etc/balsa/security/balsa-broker.key
    BALSA_SSL_CA_LOCATION: /etc/balsa/security/ca.pem
    BALSA_PEER_SSL_CA_LOCATION: /etc/balsa/security/ca.pem
    BALSA_PEER_SSL_ALLOWED_NAMES: balsa-broker
    BALSA_LISTENER_SECURITY_PROTOCOL_MAP: HOST_GRPC:SASL_SSL,HOST_KAFKA:SASL_SSL
    BALSA_AUTHENTICATION_METHODS: certificate,password
    BALSA_AUTHORIZATION_ENABLE: "true"
    BALSA_SUPER_USERS: User:admin
    # Commands inside a broker's container run as the administrator.
    BALSA_PROFILE: /etc/balsa/security/admin.properties
  # The image has no HTTPS client for /readyz. This check starts a JVM, so it runs less often.
  healthcheck:
    test: [CMD, balsa, topic, list, -b, "localhost:9092"]
    interval: 30s
    timeout: 25s

services:
  # Creates the authority and the certificates once. The volume holds all their keys, so this is for development only.
  certificates:
    image: ${BALSA_IMAGE:-balsa}
    pull_policy: never
    network_mode: none
    read_only: true
    tmpfs: ["/tmp:exec,mode=1777"]
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    # A new volume takes its owner from this directory of the image.
    volumes: ["security:/var/lib/balsa"]
    entrypoint: [bash, -ec]
    command:
      - |
        [[ ! -f admin.properties ]] || exit 0
        balsa certificate issue balsa-broker --dir . --host broker-1 --host broker-2 --host broker-3 \
          --host localhost --host 127.0.0.1 --host "${BALSA_HOST:-localhost}"
        balsa certificate issue admin --dir .
        printf '%s\n' security.protocol=SSL ssl.ca.location=/etc/balsa/security/ca.pem \
          ssl.certificate.location=/etc/balsa/security/admin.pem ssl.key.location=/etc/balsa/security/admin.key >admin.properties

  broker-1: *secure
  broker-2: *secure
  broker-3: *secure

volumes:
  security:
