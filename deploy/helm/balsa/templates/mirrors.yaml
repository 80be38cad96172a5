{{- $needsTls := ge (int (include "balsa.step" .)) 3 }}
{{- $port := ternary 9092 9093 (empty (include "balsa.hasTlsPorts" .)) }}
{{- range $name, $mirror := .Values.mirrors }}
{{- /* Not the brokers' labels: services and the disruption budget must not select these pods. */}}
{{- $selector := dict "app.kubernetes.io/name" "balsa-mirror" "app.kubernetes.io/instance" $.Release.Name "app.kubernetes.io/component" $name }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- $full := printf "%s-mirror-%s" (include "balsa.name" $) $name }}
  name: {{ ternary $full (printf "%s-%s" (trunc 54 $full) (sha256sum $full | trunc 8)) (le (len $full) 63) }}
  namespace: {{ $.Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" $ | nindent 4 }}
spec:
  # A second process is safe, but would repeat the work of the first instead of sharing it.
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels:
      {{- toYaml $selector | nindent 6 }}
  template:
    metadata:
      labels:
        {{- toYaml (merge (dict) $selector (default dict $.Values.podLabels)) | nindent 8 }}
      annotations:
        # The user is in the profile, whose change alone would not restart the pod.
        checksum/config: {{ default "" .user | sha256sum | quote }}
        {{- with $.Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "balsa.pod" $ | nindent 6 }}
      containers:
        - name: mirror
          {{- include "balsa.container" $ | nindent 10 }}
          args:
            - mirror
            - run
            - {{ print "--source=" .source | quote }}
            {{- if .sourceSecret }}
            - --source-config=/etc/balsa-mirror/source/client.properties
            {{- end }}
            {{- range .topics }}
            - {{ print "--topics=" . | quote }}
            {{- end }}
            {{- range .args }}
            - {{ quote . }}
            {{- end }}
          # In the environment, so that `kubectl exec` runs the other mirror commands as the same principal.
          env:
            - {name: BALSA_BOOTSTRAP, value: "{{ include "balsa.service" $ }}:{{ $port }}"}
            {{- if $needsTls }}
            - {name: BALSA_PROFILE, value: /etc/balsa/mirror-{{ $name }}.properties}
            {{- end }}
            {{- with .env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          terminationMessagePolicy: FallbackToLogsOnError
          resources:
            {{- with .resources }}
            {{- toYaml . | nindent 12 }}
            {{- else }}
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
            {{- end }}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if .sourceSecret }}
            - {name: source, mountPath: /etc/balsa-mirror/source, readOnly: true}
            {{- end }}
            {{- if $needsTls }}
            - {name: config, mountPath: /etc/balsa, readOnly: true}
            - {name: broker-tls, mountPath: /etc/balsa-tls/broker, readOnly: true}
            - {name: client, mountPath: /etc/balsa-mirror/client, readOnly: true}
            {{- end }}
      volumes:
        - name: tmp
          emptyDir: {}
        {{- with .sourceSecret }}
        - name: source
          secret: {secretName: {{ quote . }}, defaultMode: 0440}
        {{- end }}
        {{- if $needsTls }}
        - name: config
          configMap: {name: {{ include "balsa.name" $ }}}
        - name: broker-tls
          secret:
            secretName: {{ quote $.Values.security.brokerSecret }}
            items:
              - {key: ca.crt, path: ca.crt}
        - name: client
          secret:
            secretName: {{ required (printf "set mirrors.%s.clientSecret to the secret with which the mirror logs in to this cluster" $name) .clientSecret | quote }}
            defaultMode: 0440
        {{- end }}
{{- end }}
