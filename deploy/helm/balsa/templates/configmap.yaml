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
