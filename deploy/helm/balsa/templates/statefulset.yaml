{{- $wait := ternary (int .Values.safeToStopSeconds) 0 (ge (len .Values.controllers) 3) -}}
{{- $secure := .Values.security.enabled -}}
{{- $needsTls := ge (int (include "balsa.step" .)) 3 -}}
{{- $port := ternary 9092 9093 (empty (include "balsa.hasTlsPorts" .)) -}}
{{- $scheme := ternary ", scheme: HTTPS" "" $needsTls -}}
{{- $store := default dict .Values.objectStore -}}
{{- $external := default dict .Values.external -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "balsa.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "balsa.name" . }}-headless
  replicas: {{ .Values.replicas }}
  ordinals:
    start: 1
  # No broker becomes ready without a controller quorum. Updates still replace one pod at a time.
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      {{- include "balsa.selector" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "balsa.selector" . | nindent 8 }}
        {{- with .Values.podLabels }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
      annotations:
        checksum/config: {{ include "balsa.properties" . | sha256sum | quote }}
        {{- with .Values.podAnnotations }}
        {{- toYaml . | nindent 8 }}
        {{- end }}
    spec:
      {{- include "balsa.pod" . | nindent 6 }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.serviceAccountName }}
      serviceAccountName: {{ . | quote }}
      {{- end }}
      terminationGracePeriodSeconds: {{ add $wait 60 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  {{- include "balsa.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    {{- include "balsa.selector" . | nindent 20 }}
          {{- end }}
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "balsa.selector" . | nindent 14 }}
      containers:
        - name: broker
          {{- include "balsa.container" . | nindent 10 }}
          {{- if $external.type }}
          command:
            - bash
            - -c
            - |
              {{- .Files.Get "files/start-external.sh" | trim | nindent 14 }}
            - start-external
          args: [server, start, --config, /etc/balsa/server.properties]
          {{- end }}
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: BALSA_NODE_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: BALSA_ADVERTISED_LISTENER
              value: $(POD_NAME).{{ include "balsa.domain" . }}:9092
            - name: BALSA_ADVERTISED_KAFKA_LISTENER
              value: $(POD_NAME).{{ include "balsa.domain" . }}:9392
            - name: BALSA_ADVERTISED_PEER_LISTENER
              value: $(POD_NAME).{{ include "balsa.domain" . }}:9192
            - name: BALSA_BOOTSTRAP
              {{- if $needsTls }}
              value: $(POD_NAME).{{ include "balsa.domain" . }}:{{ $port }},{{ include "balsa.service" . }}:{{ $port }}
            - name: BALSA_PROFILE
              value: /etc/balsa/admin.properties
              {{- else }}
              value: 127.0.0.1:9092,{{ include "balsa.bootstrap" . }}
              {{- end }}
            {{- if $external.type }}
            {{- $isNodePort := eq $external.type "NodePort" }}
            - name: NODE_IP
              valueFrom:
                fieldRef:
                  fieldPath: status.hostIP
            - {name: EXTERNAL_HOST, value: {{ quote $external.host }}}
            - {name: EXTERNAL_HOSTS, value: {{ join " " $external.hosts | quote }}}
            - {name: GRPC_PORT, value: "{{ ternary $external.nodePorts.grpc 9092 $isNodePort }}"}
            - {name: KAFKA_PORT, value: "{{ ternary $external.nodePorts.kafka 9392 $isNodePort }}"}
            - {name: PORT_STEP, value: "{{ ternary 1 0 $isNodePort }}"}
            {{- end }}
            {{- with .Values.env }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          {{- with $store.credentialsSecret }}
          envFrom:
            - secretRef:
                name: {{ . | quote }}
          {{- end }}
          ports:
            - {name: client, containerPort: 9092}
            - {name: kafka, containerPort: 9392}
            - {name: peer, containerPort: 9192}
            - {name: http, containerPort: 9292}
            {{- if include "balsa.hasTlsPorts" . }}
            - {name: client-tls, containerPort: 9093}
            - {name: kafka-tls, containerPort: 9393}
            {{- end }}
            {{- if $external.type }}
            - {name: external-grpc, containerPort: 19092}
            - {name: external-kafka, containerPort: 19392}
            {{- end }}
          # /healthz succeeds during log recovery, so the startup probe covers only the start of the JVM.
          startupProbe:
            httpGet: {path: /healthz, port: http{{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 90
          livenessProbe:
            httpGet: {path: /healthz, port: http{{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
          readinessProbe:
            httpGet: {path: /readyz, port: http{{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          {{- if $wait }}
          # A restarted broker is ready before it has caught up, so the next one waits for that before it stops.
          lifecycle:
            preStop:
              exec:
                command:
                  - bash
                  - -c
                  - exec timeout {{ $wait }} balsa broker safe-to-stop "$BALSA_NODE_ID" --wait {{ $wait }}
          {{- end }}
          resources:
            {{- toYaml .Values.resources | nindent 12 }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/balsa}
            - {name: config, mountPath: /etc/balsa, readOnly: true}
            - {name: tmp, mountPath: /tmp}
            {{- if $store.existingClaim }}
            - {name: objects, mountPath: /var/lib/balsa-objects}
            {{- end }}
            {{- if $secure }}
            {{- include "balsa.tlsMounts" . | nindent 12 }}
            {{- end }}
      volumes:
        {{- if $secure }}
        {{- include "balsa.tlsVolumes" (dict "security" .Values.security) | nindent 8 }}
        {{- end }}
        - name: config
          configMap:
            name: {{ include "balsa.name" . }}
        - name: tmp
          emptyDir: {}
        {{- with $store.existingClaim }}
        - name: objects
          persistentVolumeClaim:
            claimName: {{ . | quote }}
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.storage.size }}
