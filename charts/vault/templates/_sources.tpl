{{/*
The Secrets and ConfigMaps that the server's container needs in order to start, for "vault operator doctor".

Variables and required volumes keep their content when their source is deleted. So each source gets a second, optional volume,
which the kubelet keeps current. It has only keys that the container already receives. Reading the Secrets through the API
would instead reveal them to anyone with the service account's token.
*/}}

{{/* A JSON list. internal/cluster/checkup/podsources.go reads it. */}}
{{- define "vault.sources" -}}
{{- $sources := list -}}
{{- if ne (include "vault.mode" .) "dev" -}}
  {{- $sources = concat (include "vault.sources.mounted" . | fromJsonArray) (include "vault.sources.variables" . | fromJsonArray) -}}
{{- end -}}
{{- range $i, $source := $sources -}}
  {{- $_ := set $source "dir" (printf "/vault/sources/%d" $i) -}}
{{- end -}}
{{- toJson ($sources | default list) -}}
{{- end -}}

{{- define "vault.sources.mounted" -}}
{{- $volumes := dict -}}
{{- range include "vault.volumes" . | fromYamlArray }}{{ $_ := set $volumes (toString .name) . }}{{ end -}}

{{- $sources := list -}}
{{- range $mount := include "vault.volumeMounts" . | fromYamlArray -}}
  {{- $name := toString $mount.name -}}
  {{- $volume := get $volumes $name | default dict -}}
  {{- $spec := $volume.secret | default $volume.configMap | default dict -}}

  {{- $keys := list -}}
  {{- range $spec.items -}}
    {{- if not $mount.subPath -}}
      {{- $keys = append $keys (dict "name" .key) -}}
    {{- else if eq .path $mount.subPath -}}
      {{- $keys = append $keys (dict "name" .key "file" $mount.mountPath) -}}
    {{- end -}}
  {{- end -}}
  {{- if and (not $spec.items) (regexMatch "^\\.?[\\w-][\\w.-]*$" ($mount.subPath | default "")) -}}
    {{- $keys = list (dict "name" $mount.subPath "file" $mount.mountPath) -}}
  {{- end -}}

  {{- $hasUnknownKeys := and $mount.subPath (not $keys) -}}
  {{- if and $spec (not $spec.optional) (not $mount.subPathExpr) (not $hasUnknownKeys) -}}
    {{- $source := dict "kind" (empty $volume.secret | ternary "ConfigMap" "Secret") "name" ($spec.secretName | default $spec.name) -}}
    {{- if eq $name "config" -}}
      {{- $keys = list (dict "name" "extraconfig-from-values.hcl") -}}
      {{- $_ := set $source "from_chart" true -}}
    {{- else if and (eq $name "tls") (include "vault.tls.generated" $) -}}
      {{- $_ := set $source "cron_job" (include "vault.tls.cronJob" $) -}}
    {{- end -}}
    {{- if $keys }}{{ $_ := set $source "keys" $keys }}{{ else }}{{ $_ := set $source "mount" $mount.mountPath }}{{ end -}}
    {{- $sources = append $sources $source -}}
  {{- end -}}
{{- end -}}
{{- toJson $sources -}}
{{- end -}}

{{- define "vault.sources.variables" -}}
{{- /* Of two variables with one name, the last takes precedence. */ -}}
{{- $refs := dict -}}
{{- range include "vault.env" . | fromYamlArray }}{{ $_ := set $refs (toString .name) (dig "valueFrom" "secretKeyRef" dict .) }}{{ end -}}

{{- $secrets := dict -}}
{{- range $variable, $ref := $refs -}}
  {{- if $ref -}}
    {{- $key := dict "name" $ref.key "env" $variable -}}
    {{- if $ref.optional }}{{ $_ := set $key "optional" true }}{{ end -}}
    {{- $name := toString $ref.name -}}
    {{- $_ := set $secrets $name (append (get $secrets $name | default list) $key) -}}
  {{- end -}}
{{- end -}}

{{- $sources := list -}}
{{- range $name, $keys := $secrets -}}
  {{- $source := dict "kind" "Secret" "name" $name "keys" $keys -}}
  {{- range include "vault.seals" $ | fromJsonArray -}}
    {{- $secret := contains "file:///vault/recovery/" (toJson .config) | ternary (include "vault.recommended.secretName" $) (.secretName | default "") -}}
    {{- if and (eq .type "static") (eq $secret $name) -}}
      {{- $_ := set $source "seals" (append ($source.seals | default list) .name) -}}
    {{- end -}}
  {{- end -}}
  {{- $sources = append $sources $source -}}
{{- end -}}
{{- toJson $sources -}}
{{- end -}}

{{/* It takes the list. */}}
{{- define "vault.sources.volumes" -}}
{{- range $i, $source := . }}
- name: doctor-source-{{ $i }}
  {{- if eq .kind "Secret" }}
  secret:
    secretName: {{ quote .name }}
  {{- else }}
  configMap:
    name: {{ quote .name }}
  {{- end }}
    defaultMode: 0440
    optional: true
    {{- with .keys }}
    {{- $names := list }}
    {{- range . }}{{ $names = append $names .name }}{{ end }}
    items:
      {{- range uniq $names }}
      - {key: {{ quote . }}, path: {{ quote . }}}
      {{- end }}
    {{- end }}
{{- end }}
{{- end -}}
