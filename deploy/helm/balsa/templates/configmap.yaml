apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "balsa.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
data:
  server.properties: |
    {{- include "balsa.properties" . | nindent 4 }}
  {{- if .Values.security.enabled }}
  admin.properties: |
    security.protocol=SSL
    ssl.ca.location=/etc/balsa-tls/broker/ca.crt
    ssl.certificate.location=/etc/balsa-tls/admin/tls.crt
    ssl.key.location=/etc/balsa-tls/admin/tls.key
  {{- range $name, $mirror := .Values.mirrors }}
  mirror-{{ $name }}.properties: |
    ssl.ca.location=/etc/balsa-tls/broker/ca.crt
    {{- if .user }}
    security.protocol=SASL_SSL
    sasl.username={{ .user }}
    sasl.password.file=/etc/balsa-mirror/client/password
    {{- else }}
    security.protocol=SSL
    ssl.certificate.location=/etc/balsa-mirror/client/tls.crt
    ssl.key.location=/etc/balsa-mirror/client/tls.key
    {{- end }}
  {{- end }}
  {{- end }}
