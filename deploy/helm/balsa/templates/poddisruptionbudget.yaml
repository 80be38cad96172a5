{{- if .Values.podDisruptionBudget.enabled }}
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "balsa.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  # Any two brokers may be the majority of some partition, however large the cluster is.
  maxUnavailable: 1
  selector:
    matchLabels:
      {{- include "balsa.selector" . | nindent 6 }}
{{- end }}
