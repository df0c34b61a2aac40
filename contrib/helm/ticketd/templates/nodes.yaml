{{- $replicas := int .Values.replicas }}
{{- $scheme := .Values.tlsSecret | empty | ternary "HTTP" "HTTPS" -}}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec:
  serviceName: {{ .Release.Name }}-peers
  replicas: {{ .Values.maintenance | ternary 0 $replicas }}
  # No node is ready until a majority runs.
  podManagementPolicy: Parallel
  # A restarted node must be ready for this long before the next one restarts.
  minReadySeconds: 3
  selector: {matchLabels: {app: {{ .Release.Name }}}}
  template:
    metadata:
      labels:
        app: {{ .Release.Name }}
        {{- include "ticketd.labels" . | nindent 8 }}
      {{- with .Values.podAnnotations }}
      annotations: {{ toJson . }}
      {{- end }}
    spec:
      # Nodes share a machine only if there are fewer usable machines than nodes.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          maxSkew: 1
          labelSelector: {matchLabels: {app: {{ .Release.Name }}}}
        - topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          maxSkew: 1
          labelSelector: {matchLabels: {app: {{ .Release.Name }}}}
      {{- include "ticketd.pod" . | nindent 6 }}
      containers:
        - {{ include "ticketd.container" . | indent 10 | trim }}
            - {name: data, mountPath: /var/lib/ticketd}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            {{- include "ticketd.nodeEnv" . | nindent 12 }}
          ports: [{name: http, containerPort: 8000}, {name: peer, containerPort: 9000}]
          # After a crash, a node checks all its data before it answers.
          startupProbe:
            httpGet: {path: /livez, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: {{ $scheme }}}
            periodSeconds: 2
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: {{ .Values.storage.size }}}}
        {{- with .Values.storage.className }}
        storageClassName: {{ . }}
        {{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: {{ .Release.Name }}}}}
