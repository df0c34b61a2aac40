{{- range $index := until (.Values.maintenance | ternary (int .Values.replicas) 0) }}
{{- /* The volume of the backups can be on only one machine. */}}
{{- $hasBackups := and (eq $index 0) $.Values.backup.schedule }}
---
# Has the volume and the options of a stopped node.
apiVersion: v1
kind: Pod
metadata:
  name: {{ $.Release.Name }}-maintenance-{{ $index }}
  labels:
    {{- include "ticketd.labels" $ | nindent 4 }}
spec:
  terminationGracePeriodSeconds: 1
  {{- include "ticketd.pod" $ | nindent 2 }}
    - {name: data, persistentVolumeClaim: {claimName: data-{{ $.Release.Name }}-{{ $index }}}}
    {{- if $hasBackups }}
    - {name: backups, persistentVolumeClaim: {claimName: {{ $.Release.Name }}-backups}}
    {{- end }}
  containers:
    - {{ include "ticketd.container" $ | indent 6 | trim }}
        - {name: data, mountPath: /var/lib/ticketd}
        {{- if $hasBackups }}
        - {name: backups, mountPath: /backups}
        {{- end }}
      command: [sleep, infinity]
      env:
        - {name: POD, value: {{ $.Release.Name }}-{{ $index }}}
        {{- include "ticketd.nodeEnv" $ | nindent 8 }}
{{- end }}
