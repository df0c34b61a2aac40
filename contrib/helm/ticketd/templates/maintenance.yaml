{{- if .Values.maintenance }}
{{- range until (int .Values.replicas) }}
---
# Has the volume and the options of a stopped node.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $.Release.Name }}-maintenance-{{ . }}
  labels:
    {{- include "ticketd.labels" $ | nindent 4 }}
  {{- with $.Values.jobAnnotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  terminationGracePeriodSeconds: 1
  {{- include "ticketd.pod" $ | nindent 2 }}
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $.Release.Name }}-{{ . }}}}
    - {name: tmp, emptyDir: {}}
  containers:
    - {{ include "ticketd.container" $ | indent 6 | trim }}
        - {name: data, mountPath: /var/lib/ticketd}
        - {name: tmp, mountPath: /tmp}
      command: [sleep, infinity]
      env:
        - {name: POD, value: {{ $.Release.Name }}-{{ . }}}
        {{- include "ticketd.nodeEnv" $ | nindent 8 }}
{{- end }}
{{- if .Values.backup.schedule }}
---
# The backups need a pod of their own, because their volume may be in another zone.
{{- $pod := include "ticketd.jobPod" (dict "root" . "command" (list "sleep" "infinity") "backups" true) | fromYaml }}
{{- $own := dict "metadata" (dict "name" (print .Release.Name "-backups")) "spec" (dict "terminationGracePeriodSeconds" 1) }}
apiVersion: v1
kind: Pod
{{ merge $own $pod | toYaml }}
{{- end }}
{{- end }}
