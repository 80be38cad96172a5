# Gives each pod its DNS name. Brokers must find each other before they can become ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" . }}-headless
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092, targetPort: client}
    - {name: kafka, port: 9392, targetPort: kafka}
    {{- if include "balsa.hasTlsPorts" . }}
    - {name: client-tls, port: 9093, targetPort: client-tls}
    - {name: kafka-tls, port: 9393, targetPort: kafka-tls}
    {{- end }}
    - {name: peer, port: 9192, targetPort: peer}
---
# Leads to any ready broker: the bootstrap address of clients, and the console.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "balsa.name" . }}
  namespace: {{ .Release.Namespace | quote }}
  labels:
    {{- include "balsa.labels" . | nindent 4 }}
spec:
  selector:
    {{- include "balsa.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 9092, targetPort: client}
    - {name: kafka, port: 9392, targetPort: kafka}
    {{- if include "balsa.hasTlsPorts" . }}
    - {name: client-tls, port: 9093, targetPort: client-tls}
    - {name: kafka-tls, port: 9393, targetPort: kafka-tls}
    {{- end }}
    - {name: http, port: 9292, targetPort: http}
