# For clients. Contains only nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec:
  selector: {app: {{ .Release.Name }}}
  ports:
    - {name: http, port: 8000}
    # For commands, such as `ticketd series check`.
    - {name: peer, port: 9000}
    {{- if .Values.redis }}
    - {name: redis, port: 6379}
    {{- end }}
    {{- if .Values.zookeeper }}
    - {name: zookeeper, port: 2181}
    {{- end }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-peers
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: {{ .Release.Name }}}
  ports: [{name: peer, port: 9000}]
