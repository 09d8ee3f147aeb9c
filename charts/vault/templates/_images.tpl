{{/* The images of the chart. _shared.tpl tells Strongroom's from those of other products. */}}

{{- define "vault.image" -}}
{{- include "vault.image.of" (dict "value" "server.image" "root" .) -}}
{{- end -}}

{{/* The image that a value names: dict "value" (such as csi.image) "root" $. */}}
{{- define "vault.image.of" -}}
{{- include "strongroom.image" (include "vault.image.resolve" . | fromJson) -}}
{{- end -}}

{{/* The same as JSON, with the value that it comes from. Without a repository, an image has the server's repository and, by default, its tag. */}}
{{- define "vault.image.resolve" -}}
{{- $server := .root.Values.server.image -}}
{{- $path := splitList "." .value -}}
{{- $own := index .root.Values (first $path) (last $path) -}}
{{- $serverTag := $server.tag | default "latest" -}}
{{- $tag := $own.tag | default (and (eq (first $path) "injector") (not (empty $own.repository)) | ternary "latest" $serverTag) -}}
{{- $value := or $own.repository (ne $tag $serverTag) | empty | ternary "server.image" .value -}}
{{- $defaults := list "strongroom" (include "strongroom.repository" (dict "name" "strongroom" "root" .root)) -}}
{{- $inherited := eq $value "server.image" | ternary (has $server.repository $defaults) (has ($own.repository | default "strongroom") $defaults) -}}
{{- $since := has $value (list "server.image" "injector.agentImage") | ternary "1.0" "0.3" -}}
{{- dict "value" $value "repository" ($own.repository | default $server.repository) "tag" $tag "inherited" $inherited "since" $since | toJson -}}
{{- end -}}

{{/* The images that this release runs, as YAML, by the value that names them. */}}
{{- define "vault.images" -}}
{{- $values := list -}}
{{- $images := dict -}}
{{- if include "vault.runs" . }}{{ $values = append $values "server.image" }}{{ end -}}
{{- if or (include "vault.csi.on" .) (include "vault.on" (dict "switch" .Values.csi.driver.enabled "root" .)) }}{{ $values = append $values "csi.image" }}{{ end -}}
{{- if include "vault.injector.on" . -}}
  {{- $values = append $values "injector.image" -}}
  {{- with get (.Values.injector.extraEnvironmentVars | default dict) "AGENT_INJECT_VAULT_IMAGE" | toString -}}
    {{- $tag := regexFind "(:[^/@]*)?(@.*)?$" . -}}
    {{- $image := dict "repository" (trimSuffix $tag .) "tag" (trimPrefix ":" $tag | default "latest") "inherited" false "since" "1.0" -}}
    {{- $_ := set $images "injector.extraEnvironmentVars.AGENT_INJECT_VAULT_IMAGE" $image -}}
  {{- else -}}
    {{- $values = append $values "injector.agentImage" -}}
  {{- end -}}
{{- end -}}
{{- range $values -}}
  {{- $image := include "vault.image.resolve" (dict "value" . "root" $) | fromJson -}}
  {{- $_ := set $images $image.value $image -}}
{{- end -}}
{{- toYaml $images -}}
{{- end -}}
