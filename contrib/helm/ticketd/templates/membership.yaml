{{- /* Fails on a misspelled value, before the checks below can take it for a missing one. */}}
{{- $_ := include "ticketd.ignoredValues" . }}
{{- $name := .Release.Name }}
{{- $namespace := .Release.Namespace }}
{{- $replicas := int .Values.replicas }}
{{- if not (has $replicas (list 3 5 7)) }}
{{- fail "replicas must be 3, 5 or 7" }}
{{- end }}
{{- /* A chart that is only rendered cannot see what exists, so it must not change the members. Only
       then does a lookup return nothing, instead of an empty list. The ConfigMap is in every
       namespace, and is quicker to get. */}}
{{- if or (lookup "v1" "ConfigMap" $namespace "kube-root-ca.crt") (lookup "v1" "Secret" $namespace "") }}
{{- $memory := lookup "v1" "ConfigMap" $namespace $name }}
{{- $isOurs := and ($memory | dig "metadata" "labels" "app.kubernetes.io/name" "" | eq "ticketd") (not (omit (dig "data" dict $memory) "replicas" "founders")) }}
{{- /* 0 if this name was never installed. */}}
{{- $previous := $memory | dig "data" "replicas" "0" | int }}
{{- $founds := and .Values.newCluster (not $previous) }}
{{- $claims := list }}
{{- $removedClaims := list }}
{{- range until 7 }}
{{- $claim := printf "data-%s-%d" $name . }}
{{- if and $previous (lookup "v1" "PersistentVolumeClaim" $namespace $claim) }}
{{- $claims = append $claims $claim }}
{{- if and (ge . $previous) (lt . $replicas) }}{{ $removedClaims = append $removedClaims $claim }}{{ end }}
{{- end }}
{{- end }}
{{- $nodes := lookup "apps/v1" "StatefulSet" $namespace $name }}
{{- $isRunning := dig "spec" "replicas" 0 $nodes }}
{{- /* The probes use HTTPS only with tlsSecret. */}}
{{- $hasTlsSecret := dig "spec" "template" "spec" "containers" list $nodes | toJson | contains `"scheme":"HTTPS"` }}
{{- $addNew := include "ticketd.addToCommand" (list . "newCluster=true") }}
{{- $addNotNew := include "ticketd.addToCommand" (list . "newCluster=false") }}

{{- if and $memory (not $isOurs) }}
{{- fail (printf "the ConfigMap %s belongs to another application, and the chart would replace it. Give the release or that ConfigMap another name" $name) }}
{{- else if and .Values.newCluster (not .Release.IsInstall) }}
{{- fail (printf "newCluster=true is only for the first installation. If it stayed, your pipeline would repeat all numbers after this namespace is lost. Remove it from your values file and your pipeline. This one time, %s" $addNotNew) }}
{{- else if and $hasTlsSecret (not .Release.IsInstall) (kindIs "invalid" .Values.tlsSecret) }}
{{- fail (printf "the nodes have a tlsSecret, but this upgrade has none, so they would accept plain text. Helm forgets the values that a command leaves out. To keep them all, add --reset-then-reuse-values to your command. To give up the certificate on purpose, %s" (include "ticketd.addToCommand" (list . "tlsSecret="))) }}
{{- else if and .Release.IsInstall (kindIs "invalid" .Values.newCluster) (not $claims) }}
{{- fail (printf "is this the first installation? If no number was ever issued, %s, this one time. If the volumes or the namespace were lost, %s, and restore a backup: see docs/operating/kubernetes.md#recovery-and-restore" $addNew $addNotNew) }}
{{- else if and $previous .Values.newCluster (not $claims) }}
{{- fail (printf "%s was installed before, and its volumes are gone. To restore a backup, %s. To start at 1 again, first run: kubectl delete configmap --namespace %s %s" $name $addNotNew $namespace $name) }}
{{- else if and $claims (ne $previous $replicas) (or .Values.maintenance (not $isRunning)) }}
{{- fail (printf "only running nodes can change their number. For now, %s. Change replicas when the nodes run" (include "ticketd.addToCommand" (list . (printf "replicas=%d" $previous)))) }}
{{- else if $removedClaims }}
{{- fail (printf "new nodes need empty volumes. Delete those of the removed members, and try again: kubectl delete pvc --namespace %s %s" $namespace (join " " $removedClaims)) }}
{{- end }}
# Removes members before their pods end, so that they do not stay voters.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-remove-unlisted
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-rollback{{ if gt $previous $replicas }},pre-upgrade{{ end }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    {{- include "ticketd.jobPod" (dict "root" . "command" (list "ticketd" "remove" "--unlisted")) | nindent 4 }}
---
# What the chart remembers. As a hook it outlives `helm uninstall`, and changes only after the Job
# above has succeeded.
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "1"
data:
  replicas: "{{ $replicas }}"
  {{- if $founds }}
  founders: {{ include "ticketd.peers" . }}
  {{- end }}
{{- if $founds }}
---
# The nodes never start a new cluster by themselves. This is no hook, because `helm install --wait`
# runs hooks only when the nodes are ready. That also waits for the volume of the backups, which many
# storage classes create only for a pod. Its list comes from the ConfigMap, so that a rollback to the
# first revision cannot start a cluster again.
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-found
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
spec:
  template:
    {{- $env := printf "- {name: TICKETD_CLUSTER, valueFrom: {configMapKeyRef: {name: %s, key: founders}}}\n- {name: TICKETD_CLUSTER_KEY, value: /etc/ticketd/cluster.key}" $name }}
    {{- include "ticketd.jobPod" (dict "root" . "command" (list "ticketd" "found") "env" $env "backups" .Values.backup.schedule) | nindent 4 }}
{{- end }}
{{- end }}
