{{/*
An empty (null) value selects the default. Helm drops such a value together with its default, and templates cannot read values.yaml, so files/defaults.yaml
repeats it. Every template begins with "vault.defaults", which puts the defaults back into .Values once.
The upgrade checks must tell a dropped value from an explicit one, so defaultsRestored keeps the values as they were given.
*/}}
{{- define "vault.defaults" -}}
{{- if not .Values.defaultsRestored -}}
{{- $given := toJson .Values | fromJson -}}
{{- $_ := unset .Values "confirmRevision" -}}{{- /* The recovery kit must not repeat it. */ -}}
{{- include "vault.defaults.restore" (dict "values" .Values "defaults" (.Files.Get "files/defaults.yaml" | fromYaml) "path" "") -}}
{{- $_ := set .Values "defaultsRestored" (dict "given" $given) -}}
{{- if .Values.recommended }}{{ include "vault.recommended.apply" . }}{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.defaults.restore" -}}
{{- $removable := include "vault.defaults.removable" . | splitList " " -}}
{{- range $name, $default := .defaults -}}
  {{- $path := print $.path $name -}}
  {{- $value := index $.values $name -}}
  {{- if kindIs "invalid" $value -}}
    {{- if not (has $path $removable) }}{{ $_ := set $.values $name $default }}{{ end -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" $default) -}}
    {{- include "vault.defaults.restore" (dict "values" $value "defaults" $default "path" (print $path ".")) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Where null means "none", as in the values files of HashiCorp's chart. */}}
{{- define "vault.defaults.removable" -}}
{{- print "server.affinity injector.affinity server.networkPolicy.ingress " -}}
injector.agentDefaults.cpuLimit injector.agentDefaults.cpuRequest injector.agentDefaults.memLimit injector.agentDefaults.memRequest
{{- end -}}
