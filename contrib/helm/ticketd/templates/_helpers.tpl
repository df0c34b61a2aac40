{{- define "ticketd.labels" -}}
app.kubernetes.io/name: ticketd
app.kubernetes.io/instance: {{ .Release.Name }}
{{- end }}

{{/* What all pods have in common. It ends within `volumes`, so that a pod can add its own. */}}
{{- define "ticketd.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  {{- if not .Values.openShift }}
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  {{- end }}
  # Otherwise a new pod changes the owner of each file, and ticketd checks all data.
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets: {{ toJson . }}
{{- end }}
{{- with .Values.nodeSelector }}
nodeSelector: {{ toJson . }}
{{- end }}
{{- with .Values.tolerations }}
tolerations: {{ toJson . }}
{{- end }}
volumes:
  - name: secrets
    projected:
      defaultMode: 0440
      sources:
        - secret:
            name: {{ .Values.existingSecret | default .Release.Name }}
            items: [{key: cluster.key, path: cluster.key}, {key: access, path: access}]
        {{- if .Values.tlsSecret }}
        - secret: {name: {{ .Values.tlsSecret }}}
        {{- else if not .Values.existingSecret }}
        - secret:
            name: {{ .Release.Name }}
            items: [{key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]
        {{- end }}
{{- end }}

{{/* What all containers have in common. It ends within `volumeMounts`. */}}
{{- define "ticketd.container" -}}
name: ticketd
image: {{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}
resources: {{ pick (.Values.resources | default dict) "requests" "limits" "claims" | toJson }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
volumeMounts:
  - {name: secrets, mountPath: /etc/ticketd, readOnly: true}
{{- end }}

{{- define "ticketd.peers" -}}
{{- $peers := list }}
{{- range until (int .Values.replicas) }}
{{- $peers = append $peers (printf "%s-%d.%s-peers:9000" $.Release.Name . $.Release.Name) }}
{{- end }}
{{- join "," $peers | quote }}
{{- end }}

{{/* Options are variables, because `kubectl exec` sees no arguments. These reach the cluster. */}}
{{- define "ticketd.env" -}}
- {name: TICKETD_CLUSTER, value: {{ include "ticketd.peers" . }}}
- {name: TICKETD_CLUSTER_KEY, value: /etc/ticketd/cluster.key}
{{- end }}

{{/* The further options of a node. The variable POD must have the name of its pod. */}}
{{- define "ticketd.nodeEnv" -}}
{{- $options := dict "host" "::" "found" "no" "access" "/etc/ticketd/access" "db-size" .Values.dbSize "shutdown-delay" "5s" "redirect" "proxy" }}
{{- $_ := set $options "advertise" (printf "$(POD).%s-peers" .Release.Name) }}
{{- if or .Values.tlsSecret (not .Values.existingSecret) }}
{{- if not .Values.tlsSecret }}{{ $_ = set $options "client-tls" "accept" }}{{ end }}
{{- $_ = merge $options (dict "tls-cert" "/etc/ticketd/tls.crt" "tls-key" "/etc/ticketd/tls.key") }}
{{- end }}
{{- if .Values.redis }}
{{- $_ = merge $options (dict "redis-port" 6379 "redis-forward" true) }}
{{- end }}
{{- if .Values.zookeeper }}
{{- $_ = set $options "zookeeper-port" 2181 }}
{{- end }}
{{- range $name, $value := .Values.options }}
{{- $_ = set $options (replace "_" "-" $name) $value }}
{{- end }}
{{- include "ticketd.env" . }}
{{- range $name, $value := $options }}
{{- /* YAML reads `no` as false, and Helm would print 2000000 as 2e+06. */}}
{{- if kindIs "bool" $value }}{{ $value = ternary "yes" "no" $value }}{{ end }}
{{- if kindIs "float64" $value }}{{ $value = toJson $value }}{{ end }}
{{- if and (eq (lower $name) "found") (eq (toString $value) "yes") }}
{{- fail (printf "options.found=yes would repeat all numbers after a loss of the volumes. Remove it from your values file, or %s. A first installation starts its cluster with the value newCluster" (include "ticketd.addToCommand" (list $ (printf "options.%s=no" $name)))) }}
{{- end }}
- {name: TICKETD_{{ $name | upper | replace "-" "_" }}, value: {{ quote $value }}}
{{- end }}
{{- end }}

{{/* A pod that runs `command` once. With `backups`, it has their volume. `env` is optional. */}}
{{- define "ticketd.jobPod" -}}
metadata:
  labels:
    {{- include "ticketd.labels" .root | nindent 4 }}
  {{- with .root.Values.jobAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  restartPolicy: Never
  {{- include "ticketd.pod" .root | nindent 2 }}
    {{- if .backups }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ .root.Release.Name }}-backups}}
    {{- end }}
  containers:
    - {{ include "ticketd.container" .root | indent 6 | trim }}
        {{- if .backups }}
        - {name: backups, mountPath: /backups}
        {{- end }}
      command: {{ toJson .command }}
      env:
        {{- .env | default (include "ticketd.env" .root) | nindent 8 }}
{{- end }}
