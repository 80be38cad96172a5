{{- $needsTls := ge (int (include "balsa.step" .)) 4 -}}
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ include "balsa.name" . }}-check
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-upgrade,pre-rollback
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 240
  template:
    metadata:
      # Not the brokers' labels: services and the disruption budget must not select this pod.
      labels:
        app.kubernetes.io/name: balsa-check
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
    spec:
      {{- include "balsa.pod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: check
          {{- include "balsa.container" . | nindent 10 }}
          command:
            - bash
            - -c
            - |
              {{- .Files.Get "files/check-membership.sh" | trim | nindent 14 }}
          env:
            - {name: REPLICAS, value: "{{ .Values.replicas }}"}
            - {name: CONTROLLERS, value: "{{ include "balsa.controllers" . }}"}
            - {name: BALSA_BOOTSTRAP, value: "{{ include "balsa.bootstrap" . }}"}
            {{- if $needsTls }}
            - {name: BALSA_PROFILE, value: /etc/balsa/admin.properties}
            {{- end }}
          resources:
            requests: {cpu: 100m, memory: 256Mi}
            limits: {memory: 512Mi}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            {{- if $needsTls }}
            - {name: config, mountPath: /etc/balsa, readOnly: true}
            {{- include "balsa.tlsMounts" . | nindent 12 }}
            {{- end }}
      volumes:
        {{- if $needsTls }}
        # The hook runs before the upgrade, so this profile suits the running brokers.
        - name: config
          configMap: {name: {{ include "balsa.name" . }}, optional: true}
        {{- include "balsa.tlsVolumes" (dict "security" .Values.security "only" "ca.crt") | nindent 8 }}
        {{- end }}
        - name: tmp
          emptyDir: {}
