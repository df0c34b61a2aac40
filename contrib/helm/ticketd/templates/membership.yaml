{{- if and .Release.IsInstall .Values.newCluster }}
# The nodes never start a new cluster by themselves. This is no hook, because `helm install --wait`
# runs hooks only when the nodes are ready. That also waits for the volume of the backups, which many
# storage classes create only for a pod.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-found
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec:
  template:
    {{- include "ticketd.jobPod" (dict "root" . "command" (list "ticketd" "found") "backups" .Values.backup.schedule) | nindent 4 }}
{{- end }}
---
{{- /* The hook needs a leader, so it must not hold up an upgrade that is known to keep all nodes. */}}
{{- $previous := int (include "ticketd.previousReplicas" .) }}
{{- $keepsAll := and $previous (le $previous (int .Values.replicas)) }}
# Removes members before their pods end, so that they do not stay voters.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ .Release.Name }}-remove-unlisted
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-rollback{{ if not $keepsAll }},pre-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    {{- include "ticketd.jobPod" (dict "root" . "command" (list "ticketd" "remove" "--unlisted")) | nindent 4 }}
