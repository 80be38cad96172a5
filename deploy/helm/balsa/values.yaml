image:
  # Required: where you pushed the image.
  repository: ""
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. Their ids and pod ordinals start at 1. Decommission brokers before you lower it.
replicas: 3

# The ids of the brokers that are also controllers. After the installation, change the quorum with
# `balsa controller add|remove` first, and this list afterwards.
controllers: [1, 2, 3]

# Broker options, such as num.partitions: 6. The chart sets the node id, listeners, voters and data directory.
config: {}

# TLS on all listeners, authentication and authorization. See docs/guides/kubernetes.md. Both secrets have the keys
# tls.crt, tls.key and ca.crt, as cert-manager writes them. Renewing them restarts no pod.
security:
  enabled: false
  # To secure a running cluster without a stop, upgrade with 1, 2, 3, 4 and 5 in turn. 0 is secure at once.
  step: 0
  # The brokers' certificate. Its authority is trusted for brokers.
  brokerSecret: ""
  # The common names of the certificates that may join as brokers.
  brokerNames: [balsa-broker]
  # The certificate of the chart's hooks and of `kubectl exec`. Its authority is trusted for clients.
  adminSecret: ""
  # Must include the common name of that certificate.
  superUsers: ["User:admin"]
  # Besides certificate: password, jwt (with the jwt.* options in config) or anonymous.
  authenticationMethods: [certificate, password]

# Listeners and services for clients outside Kubernetes. See docs/guides/kubernetes.md.
external:
  # NodePort or LoadBalancer; empty for none. Each broker gets a service, and one more leads to any broker.
  type: ""
  # The host that clients are told, where {id} stands for the broker's id. Required for LoadBalancer, as in
  # balsa-{id}.example.com. For NodePort, the default is the IP address of the broker's node.
  host: ""
  # Instead of host: the names or IP addresses of broker 1, 2 and so on. A change restarts all pods.
  hosts: []
  # For NodePort: the ports to bootstrap from. Broker N has these ports plus N.
  nodePorts: {grpc: 30100, kafka: 30400}
  # For each broker's service, where {id} and {host} stand for the broker's; and for the bootstrap service.
  annotations: {}
  bootstrapAnnotations: {}
  # Local keeps a client's IP address, but works only on the broker's own node. By default, Local wherever that works.
  trafficPolicy: ""
  # For LoadBalancer: the networks that may connect, such as 10.0.0.0/8.
  sourceRanges: []

# The store for backups and tiered topics. Set either url or existingClaim.
objectStore:
  # s3://BUCKET or s3://BUCKET/PREFIX.
  url: ""
  region: ""
  # For a server other than Amazon S3.
  endpoint: ""
  # A secret with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY. Not needed if the service account has a role.
  credentialsSecret: ""
  # A ReadWriteMany volume claim.
  existingClaim: ""

backup:
  # Hours between scheduled backups; 0 for none.
  intervalHours: 0
  keep: 7

# Processes that copy topics from other clusters into this one, by name. See docs/guides/kubernetes.md.
mirrors: {}
#  old-kafka:
#    # Required: the source's Kafka listeners.
#    source: kafka-1:9092,kafka-2:9092
#    # Regular expressions; by default, all topics.
#    topics: [orders, 'customers\..*']
#    # Further arguments of `balsa mirror run`.
#    args: [--rate-limit=50MiB]
#    # A secret whose key client.properties has Kafka's client options. All its keys are in /etc/balsa-mirror/source.
#    sourceSecret: ""
#    # With security: the login to this cluster. A secret with tls.crt and tls.key, or, if user is set, with password.
#    clientSecret: ""
#    user: ""
#    env: []
#    resources: {requests: {cpu: 500m, memory: 512Mi}, limits: {memory: 2Gi}}

# An existing service account for the brokers, such as one with an IAM role for the bucket.
serviceAccountName: ""

# Further environment variables, such as BALSA_LOG_FORMAT or BALSA_JAVA_OPTS, in the format of a container's env.
env: []

# The heap and direct memory follow the memory limit. A CPU limit would delay heartbeats and cause elections.
resources:
  requests:
    cpu: "1"
    memory: 2Gi
  limits:
    memory: 2Gi

# Kubernetes does not allow changes to these after the installation.
storage:
  size: 20Gi
  # Defaults to the cluster's default class.
  className: ""

# required: one broker per Kubernetes node. preferred: brokers may share a node, and fail together.
antiAffinity: required

# How long a terminating pod waits until all partitions keep a quorum without it. 0 disables the wait.
safeToStopSeconds: 300

podDisruptionBudget:
  enabled: true

# Needs the Prometheus operator.
podMonitor:
  enabled: false
  labels: {}
  # With security: the secret of Prometheus's client certificate, whose principal needs DESCRIBE on the cluster.
  clientSecret: ""

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
priorityClassName: ""
nodeSelector: {}
tolerations: []

# On OpenShift, set the three ids to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
