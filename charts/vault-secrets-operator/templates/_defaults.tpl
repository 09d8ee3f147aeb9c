{{/*
An empty (null) value selects the default. Helm drops such a value together with its default, and templates cannot read values.yaml, so files/defaults.yaml
repeats it. Every template begins with "vso.defaults", which puts the defaults back into .Values once.
The upgrade checks must tell a dropped value from an explicit one, so defaultsRestored keeps the values as they were given.
*/}}
{{- define "vso.defaults" -}}
{{- if not .Values.defaultsRestored -}}
{{- $given := toJson .Values | fromJson -}}
{{- include "vso.defaults.restore" (dict "values" .Values "defaults" (.Files.Get "files/defaults.yaml" | fromYaml) "path" "") -}}
{{- $_ := set .Values "defaultsRestored" (dict "given" $given) -}}
{{- end -}}
{{- end -}}

{{- define "vso.defaults.restore" -}}
{{- $verbatim := include "vso.defaults.verbatim" . | splitList " " -}}
{{- range $name, $default := .defaults -}}
  {{- $path := print $.path $name -}}
  {{- $value := index $.values $name -}}
  {{- if kindIs "invalid" $value -}}
    {{- $_ := set $.values $name $default -}}
  {{- else if and (kindIs "map" $value) (kindIs "map" $default) (not (has $path $verbatim)) -}}
    {{- include "vso.defaults.restore" (dict "values" $value "defaults" $default "path" (print $path ".")) -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* Maps that go into an object as they are. Helm merges them with their defaults, so null is the only way to remove one of their keys. */}}
{{- define "vso.defaults.verbatim" -}}
controller.podSecurityContext controller.securityContext controller.manager.resources hooks.resources telemetry.dashboard.labels
{{- end -}}
