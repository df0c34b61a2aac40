{{- if not .Values.existingSecret }}
{{- /* An upgrade keeps the key, the tokens and the certificate that exist. */}}
{{- $known := lookup "v1" "Secret" .Release.Namespace .Release.Name | dig "data" dict }}
{{- $files := dict }}
{{- $prefixes := dict "cluster.key" "ck_" }}
{{- $users := dict }}
{{- /* Helm may drop a setting that is null. The defaults are not in values.yaml, so that the chart
       notices when one would take the place of other permissions. */}}
{{- range $user, $default := dict "app" "take read lock" "auditor" "read" "monitoring" "observe" }}
{{- if and (kindIs "map" $.Values.users) (not (hasKey $.Values.users $user)) }}
{{- $line := get $known "access" | b64dec | regexFind (printf "(?m)^%s .*" $user) }}
{{- $permissions := (splitn " " 3 $line)._2 | default $default }}
{{- /* In a Secret from 1.3.0, `app` lacks `lock`. An upgrade gives no token more permissions. */}}
{{- if not (has $permissions (list $default (trimSuffix " lock" $default))) }}
{{- fail (printf "users.%s is no longer set, so its token would get the permissions %q. Set it to the permissions that you want. To remove the user, %s" $user $default (include "ticketd.addToCommand" (list $ (printf "users.%s=" $user)))) }}
{{- end }}
{{- $_ := set $users $user $permissions }}
{{- end }}
{{- end }}
{{- range $user, $permissions := .Values.users }}
{{- if $permissions }}{{ $_ := set $users $user $permissions }}{{ end }}
{{- end }}
{{- range keys $users }}
{{- $_ := set $prefixes (print "token-" .) "tkt_" }}
{{- end }}
{{- range $file, $prefix := $prefixes }}
{{- $new := randBytes 32 | replace "+" "-" | replace "/" "_" | trimSuffix "=" | print $prefix }}
{{- $_ := set $files $file (get $known $file | b64dec | default $new) }}
{{- end }}
{{- /* Commands send a token only over TLS, so the nodes need a certificate even without tlsSecret. */}}
{{- $tls := dict "Cert" (get $known "tls.crt" | b64dec) "Key" (get $known "tls.key" | b64dec) }}
{{- if not $tls.Cert }}
{{- $service := printf "%s.%s" .Release.Name .Release.Namespace }}
{{- $hosts := list .Release.Name $service (print $service ".svc") (print $service ".svc.cluster.local") }}
{{- range until 7 }}
{{- $hosts = append $hosts (printf "%s-%d.%s-peers" $.Release.Name . $.Release.Name) }}
{{- end }}
{{- $tls = genSelfSignedCert .Release.Name nil $hosts 3650 }}
{{- end }}
{{- $_ := merge $files (dict "tls.crt" $tls.Cert "tls.key" $tls.Key) }}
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
