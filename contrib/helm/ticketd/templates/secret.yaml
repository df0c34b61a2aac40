{{- if not .Values.existingSecret }}
{{- /* An upgrade keeps the key and the tokens that exist. */}}
{{- $known := lookup "v1" "Secret" .Release.Namespace .Release.Name | dig "data" dict }}
{{- $files := dict }}
{{- $prefixes := dict "cluster.key" "ck_" }}
{{- $users := dict }}
{{- range $user, $permissions := .Values.users }}
{{- if $permissions }}
{{- $_ := set $users $user $permissions }}
{{- $_ = set $prefixes (print "token-" $user) "tkt_" }}
{{- end }}
{{- end }}
{{- range $file, $prefix := $prefixes }}
{{- $new := randBytes 32 | replace "+" "-" | replace "/" "_" | trimSuffix "=" | print $prefix }}
{{- $_ := set $files $file (get $known $file | b64dec | default $new) }}
{{- end }}
{{- $access := "" }}
{{- range $user, $permissions := $users }}
{{- $hash := get $files (print "token-" $user) | sha256sum }}
{{- $access = printf "%s%s sha256:%s %s\n" $access $user $hash $permissions }}
{{- end }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ .Release.Name }}
  labels:
    {{- include "ticketd.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  access: {{ b64enc $access | quote }}
  {{- range $file, $content := $files }}
  {{ $file }}: {{ b64enc $content }}
  {{- end }}
{{- end }}
