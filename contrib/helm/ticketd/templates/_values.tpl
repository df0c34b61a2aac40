{{/* Prints the names of the values that the chart ignores, each after a space. Fails if one is a
     likely misspelling, because ignoring `tlssecret` would leave clients without TLS. */}}
{{- define "ticketd.ignoredValues" -}}
{{- $known := dict
      "" (list "replicas" "image" "newCluster" "maintenance" "users" "existingSecret" "tlsSecret"
               "redis" "zookeeper" "options" "dbSize" "storage" "backup" "resources" "nodeSelector"
               "tolerations" "podAnnotations" "jobAnnotations" "openShift")
      "image." (list "repository" "tag" "pullSecrets")
      "storage." (list "size" "className")
      "backup." (list "schedule" "size" "className")
      "resources." (list "requests" "limits" "claims") }}
{{- range $prefix, $names := $known }}
  {{- /* These two are for Helm itself, if the chart is a dependency of another. */}}
  {{- $values := omit $.Values "global" "enabled" }}
  {{- if $prefix }}{{ $values = get $values (trimSuffix "." $prefix) | default dict }}{{ end }}
  {{- range $given, $value := $values }}
    {{- $isAnchor := regexMatch "^(x-|[._])" $given }}
    {{- if not (or (has $given $names) $isAnchor (kindIs "invalid" $value)) }}
      {{- $letters := regexReplaceAll "[-_]" (lower $given) "" }}
      {{- range $names }}
        {{- if regexMatch (include "ticketd.misspellings" (lower .)) $letters }}
          {{- fail (printf "the chart has no value %[1]s%[2]s. Did you mean %[1]s%[3]s? If Helm has stored the wrong name, %[4]s" $prefix $given . (include "ticketd.addToCommand" (list $ (print $prefix $given "=null")))) }}
        {{- end }}
      {{- end }}
      {{- print " " $prefix $given }}
    {{- end }}
  {{- end }}
{{- end }}
{{- end }}

{{/* A regular expression for a name with other vowels, or with one letter added, missing, wrong or
     swapped with the next. Two wrong letters would match other charts' values, such as
     pvcAnnotations. */}}
{{- define "ticketd.misspellings" -}}
{{- $forms := list (regexReplaceAll "[aeiou]+" . "[aeiou]+") (print . ".") }}
{{- range until (len .) }}
  {{- $head := trunc . $ }}
  {{- $tail := trimPrefix $head $ }}
  {{- range list (print "." $tail) (regexReplaceAll "^." $tail ".?") (regexReplaceAll "^(.)(.)" $tail "$2$1") }}
    {{- $forms = append $forms (print $head .) }}
  {{- end }}
{{- end }}
{{- printf "^(%s)$" (join "|" $forms) }}
{{- end }}
