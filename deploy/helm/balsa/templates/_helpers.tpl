{{/* Contains "balsa", as the alert rules expect of the job. 52 characters is the limit for a StatefulSet. */}}
{{- define "balsa.name" -}}
{{- if contains "balsa" (trunc 52 .Release.Name) -}}
{{- .Release.Name | trunc 52 | trimSuffix "-" -}}
{{- else -}}
{{- .Release.Name | trunc 46 | trimSuffix "-" -}}-balsa
{{- end -}}
{{- end -}}

{{/* The DNS domain of the pods. */}}
{{- define "balsa.domain" -}}
{{ include "balsa.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{- define "balsa.service" -}}
{{ include "balsa.name" . }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end -}}

{{/* How far security is turned on: 0 for not at all, 1 to 5 as in security.step, and 6 for all of it on the usual ports. */}}
{{- define "balsa.step" -}}
{{ ternary (default 6 .Values.security.step) 0 .Values.security.enabled }}
{{- end -}}

{{/* Not empty while the brokers have the additional secure listeners, to which clients move. */}}
{{- define "balsa.hasTlsPorts" -}}
{{ if has (include "balsa.step" .) (list "3" "4" "5") }}true{{ end }}
{{- end -}}

{{/* A gRPC port that has the same security before and after the upgrade to these values. */}}
{{- define "balsa.port" -}}
{{ ternary 9093 9092 (has (include "balsa.step" .) (list "4" "5")) }}
{{- end -}}

{{- define "balsa.bootstrap" -}}
{{ include "balsa.service" . }}:{{ include "balsa.port" . }}
{{- end -}}

{{- define "balsa.selector" -}}
app.kubernetes.io/name: balsa
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end -}}

{{- define "balsa.labels" -}}
{{ include "balsa.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end -}}

{{/* The controller ids in ascending order, separated by spaces. It does not depend on replicas, so scaling restarts no pod. */}}
{{- define "balsa.controllers" -}}
{{- $wanted := list -}}
{{- range .Values.controllers -}}
  {{- if gt (int .) (int $.Values.replicas) -}}
    {{- fail (printf "controller %d needs replicas of at least %d; raise replicas, or choose other controllers (in a running cluster, first with 'balsa controller add|remove')" (int .) (int .)) -}}
  {{- end -}}
  {{- $wanted = append $wanted (int .) -}}
{{- end -}}
{{- if eq (mod (len $wanted) 2) 0 -}}
  {{- fail "an even number of controllers tolerates no more failures than one fewer; list 1, 3, 5 or 7 controllers" -}}
{{- end -}}
{{- $sorted := list -}}
{{- range untilStep 1 (int (add1 .Values.replicas)) 1 -}}
  {{- if has . $wanted }}{{ $sorted = append $sorted . }}{{ end -}}
{{- end -}}
{{- join " " $sorted -}}
{{- end -}}

{{/* The content of server.properties. Options that differ by pod are environment variables. */}}
{{- define "balsa.properties" -}}
{{- $voters := list -}}
{{- range splitList " " (include "balsa.controllers" .) -}}
  {{- $voters = append $voters (printf "%s@%s-%s.%s:9192" . (include "balsa.name" $) . (include "balsa.domain" $)) -}}
{{- end -}}
controller.quorum.voters={{ join "," $voters }}
log.dir=/var/lib/balsa/data
listener=0.0.0.0:9092
kafka.listener=0.0.0.0:9392
peer.listener=0.0.0.0:9192
http.listener=0.0.0.0:9292
{{- if not (hasKey (default dict .Values.config) "http.allowed.hosts") }}
{{- $service := printf "%s.%s" (include "balsa.name" .) .Release.Namespace }}
http.allowed.hosts={{ include "balsa.name" . }},{{ $service }},{{ $service }}.svc,{{ $service }}.svc.{{ .Values.clusterDomain }}
{{- end }}
{{- $reserved := splitList " " "node.id process.roles controller.quorum.voters log.dir log.dirs listener peer.listener kafka.listener http.listener advertised.listener advertised.kafka.listener advertised.peer.listener" }}
{{- $step := int (include "balsa.step" .) }}
{{- $methods := .Values.security.authenticationMethods }}
{{- $secure := ternary "SASL_SSL" "SSL" (or (has "password" $methods) (has "jwt" $methods)) }}
{{- $named := list }}
{{- if include "balsa.hasTlsPorts" . }}
{{- $named = concat $named (list (list "GRPC_TLS" 9093 $secure) (list "KAFKA_TLS" 9393 $secure)) }}
{{- end }}
{{- if (.Values.external).type }}
{{- $protocol := ternary $secure "PLAINTEXT" (ge $step 4) }}
{{- $named = concat $named (list (list "EXTERNAL_GRPC" 19092 $protocol) (list "EXTERNAL_KAFKA" 19392 $protocol)) }}
{{- end }}
{{- if $named }}
{{- $listeners := list }}
{{- $grpc := list }}
{{- $protocols := ternary (list "GRPC:PLAINTEXT" "KAFKA:PLAINTEXT") list (eq $step 3) }}
{{- range $named }}
{{- $listeners = append $listeners (printf "%s://:%d" (first .) (index . 1)) }}
{{- $protocols = append $protocols (printf "%s:%s" (first .) (last .)) }}
{{- if contains "GRPC" (first .) }}{{ $grpc = append $grpc (first .) }}{{ end }}
{{- end }}
listeners={{ join "," $listeners }}
grpc.listener.names={{ join "," $grpc }}
listener.security.protocol.map={{ join "," $protocols }}
{{- $reserved = concat $reserved (splitList " " "listeners advertised.listeners grpc.listener.names listener.security.protocol.map") }}
{{- end }}
{{- with .Values.security }}
{{- if .enabled }}
{{- if not (has "certificate" .authenticationMethods) }}{{ fail "the chart's hooks log in with a certificate; add certificate to security.authenticationMethods" }}{{ end }}
{{- if lt $step 3 }}
peer.ssl.mode={{ ternary "accept" "prefer" (eq $step 1) }}
peer.ssl.certificate.location=/etc/balsa-tls/broker/tls.crt
peer.ssl.key.location=/etc/balsa-tls/broker/tls.key
{{- else }}
ssl.certificate.location=/etc/balsa-tls/broker/tls.crt
ssl.key.location=/etc/balsa-tls/broker/tls.key
ssl.ca.location=/etc/balsa-tls/admin/ca.crt
authentication.methods={{ join "," .authenticationMethods }}
{{ ternary "authorization.enable" "authorization.log.only" (ge $step 5) }}=true
super.users={{ join ";" .superUsers }}
{{- end }}
{{- if eq $step 3 }}
http.plaintext.enable=true
{{- end }}
peer.ssl.ca.location=/etc/balsa-tls/broker/ca.crt
peer.ssl.allowed.names={{ join "," .brokerNames }}
{{- $reserved = concat $reserved (splitList " " "ssl.certificate.location ssl.key.location ssl.ca.location peer.ssl.ca.location peer.ssl.allowed.names authentication.methods authorization.enable super.users http.ssl.enable peer.ssl.mode authorization.log.only http.plaintext.enable") }}
{{- end }}
{{- end }}
{{- $store := default dict .Values.objectStore }}
{{- if and $store.url $store.existingClaim }}{{ fail "set only one of objectStore.url and objectStore.existingClaim" }}{{ end }}
{{- $url := ternary $store.url "file:/var/lib/balsa-objects" (empty $store.existingClaim) }}
{{- $options := dict "object.store.url" $url "object.store.s3.region" $store.region "object.store.s3.endpoint" $store.endpoint }}
{{- if (.Values.backup).intervalHours }}
{{- if not $url }}{{ fail "backups need a store; set objectStore.url or objectStore.existingClaim" }}{{ end }}
{{- $options = merge $options (dict "backup.interval.ms" (mul .Values.backup.intervalHours 3600000) "backup.keep" .Values.backup.keep) }}
{{- end }}
{{- range $key, $value := $options }}
{{- if $value }}
{{ $key }}={{ $value }}
{{- $reserved = append $reserved $key }}
{{- end }}
{{- end }}
{{- range $key, $value := .Values.config }}
{{- if has $key $reserved }}{{ fail (printf "the chart sets %s itself; remove it from config" $key) }}{{ end }}
{{- /* Helm reads a number in a values file as a float, and would print 1048576 as 1.048576e+06. */}}
{{ $key }}={{ if kindIs "float64" $value }}{{ int64 $value }}{{ else }}{{ $value }}{{ end }}
{{- end }}
{{- end -}}

{{/* The certificates. With "only", a pod gets just that key of the brokers' secret. */}}
{{- define "balsa.tlsVolumes" -}}
- name: broker-tls
  secret:
    secretName: {{ required "set security.brokerSecret to the secret of the brokers' certificate" .security.brokerSecret | quote }}
    defaultMode: 0440
    {{- with .only }}
    items:
      - {key: {{ . }}, path: {{ . }}}
    {{- end }}
- name: admin-tls
  secret:
    secretName: {{ required "set security.adminSecret to the secret of the administrator's certificate" .security.adminSecret | quote }}
    defaultMode: 0440
{{- end -}}

{{/* Without subPath, so that Kubernetes updates the files when a secret is renewed. */}}
{{- define "balsa.tlsMounts" -}}
- {name: broker-tls, mountPath: /etc/balsa-tls/broker, readOnly: true}
- {name: admin-tls, mountPath: /etc/balsa-tls/admin, readOnly: true}
{{- end -}}

{{/* What brokers, mirrors and the upgrade check share. */}}
{{- define "balsa.pod" -}}
automountServiceAccountToken: false
# Service links would add BALSA_* variables, the prefix of the broker's options.
enableServiceLinks: false
securityContext:
  {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- with .Values.tolerations }}
tolerations:
  {{- toYaml . | nindent 2 }}
{{- end }}
{{- end -}}

{{- define "balsa.container" -}}
image: "{{ required "build and push the image, then set image.repository" .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end -}}
