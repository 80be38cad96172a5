{{- if .Values.podMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: {{ include "balsa.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
    {{- with .Values.podMonitor.labels }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  selector:
    matchLabels:
      {{- include "balsa.selector" . | nindent 6 }}
  podMetricsEndpoints:
    - port: http
      {{- if ge (int (include "balsa.step" .)) 3 }}
      scheme: https
      tlsConfig:
        # Prometheus connects to a pod's IP address, which the certificate does not name.
        serverName: {{ include "balsa.service" . }}
        ca:
          secret: {name: {{ .Values.security.brokerSecret | quote }}, key: ca.crt}
        {{- if .Values.podMonitor.clientSecret }}
        cert:
          secret: {name: {{ .Values.podMonitor.clientSecret | quote }}, key: tls.crt}
        keySecret: {name: {{ .Values.podMonitor.clientSecret | quote }}, key: tls.key}
        {{- else if ne (toString (get .Values.config "metrics.anonymous.enable")) "true" }}
        {{- fail "Prometheus could not read the metrics; set podMonitor.clientSecret, or metrics.anonymous.enable in config" }}
        {{- end }}
      {{- end }}
{{- end }}
