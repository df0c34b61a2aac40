{{/* All advice to change a value comes from here. An upgrade with --set forgets every other value,
     such as the image and tlsSecret, unless it has --reset-then-reuse-values. Both templates take
     a list of the root context and NAME=VALUE. */}}

{{/* For an error: how to correct the refused command. `helm install` has no values to reuse. */}}
{{- define "ticketd.addToCommand" -}}
add {{ if not (first .).Release.IsInstall }}--reset-then-reuse-values {{ end }}--set {{ last . }} to your command
{{- end }}

{{/* For the notes: a whole command. A chart does not know the path that it was installed from.
     An upgrade would refuse a stored newCluster=true, so each command resets that value. */}}
{{- define "ticketd.upgradeCommand" -}}
{{- $release := (first .).Release }}
{{- $settings := rest . }}
{{- if (first .).Values.newCluster }}{{ $settings = append $settings "newCluster=false" | uniq }}{{ end -}}
helm upgrade {{ $release.Name }} CHART --namespace {{ $release.Namespace }} --reset-then-reuse-values --wait --set {{ join "," $settings }}
{{- end }}
