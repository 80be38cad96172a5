{{- $external := default dict .Values.external }}
{{- if $external.type }}
{{- $isNodePort := eq $external.type "NodePort" }}
{{- $replicas := int .Values.replicas }}
{{- if and $external.hosts (or $external.host (lt (len $external.hosts) $replicas)) }}
{{- fail "external.hosts needs one host for each broker, and replaces external.host" }}
{{- end }}
{{- if not (or $isNodePort (contains "{id}" $external.host) (ge (len (uniq $external.hosts)) $replicas)) }}
{{- fail "each broker's load balancer needs its own address; set external.host to a name such as balsa-{id}.example.com, or list external.hosts" }}
{{- end }}
{{- if and $isNodePort .Values.security.enabled (not (or $external.host $external.hosts)) }}
{{- fail "the brokers' certificate cannot name every node that a pod may move to; set external.host to a name that leads to the nodes" }}
{{- end }}
{{- $distance := sub $external.nodePorts.kafka $external.nodePorts.grpc }}
{{- if and $isNodePort (le (max $distance (mul -1 $distance)) $replicas) }}
{{- fail "the node ports of gRPC and Kafka overlap; move external.nodePorts further apart than replicas" }}
{{- end }}
{{- /* Id 0 is the bootstrap service. */}}
{{- range $id := until (int (add1 $replicas)) }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" $ }}-{{ if $id }}{{ $id }}-ext{{ else }}external{{ end }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" $ | nindent 4 }}
  {{- with ternary $external.annotations $external.bootstrapAnnotations (gt $id 0) }}
  {{- $host := $external.host }}
  {{- if and $id $external.hosts }}{{ $host = index $external.hosts (sub $id 1) }}{{ end }}
  annotations: {{ toJson . | replace "{host}" $host | replace "{id}" (toString $id) }}
  {{- end }}
spec:
  type: {{ $external.type }}
  {{- $reachesOwnNode := or (not $isNodePort) (and (gt $id 0) (not (or $external.host $external.hosts))) }}
  externalTrafficPolicy: {{ $external.trafficPolicy | default (ternary "Local" "Cluster" $reachesOwnNode) }}
  {{- if and $external.sourceRanges (not $isNodePort) }}
  loadBalancerSourceRanges: {{ toJson $external.sourceRanges }}
  {{- end }}
  {{- if $id }}
  # A broker can lead partitions while it is not ready, such as without a controller quorum.
  publishNotReadyAddresses: true
  {{- end }}
  selector:
    {{- include "balsa.selector" $ | nindent 4 }}
    {{- if $id }}
    statefulset.kubernetes.io/pod-name: {{ include "balsa.name" $ }}-{{ $id }}
    {{- end }}
  ports:
    - {name: client, port: 9092, targetPort: external-grpc{{ if $isNodePort }}, nodePort: {{ add $external.nodePorts.grpc $id }}{{ end }}}
    - {name: kafka, port: 9392, targetPort: external-kafka{{ if $isNodePort }}, nodePort: {{ add $external.nodePorts.kafka $id }}{{ end }}}
{{- end }}
{{- end }}
