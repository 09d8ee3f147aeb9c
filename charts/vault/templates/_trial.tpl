{{/*
server.trial becomes a flag, so that it works with every configuration. An earlier release exits on an unknown flag,
but would ignore an unknown setting and run as production.
*/}}
{{- define "vault.trial.flag" -}}
{{- if kindIs "bool" .Values.server.trial }} -trial={{ .Values.server.trial }}{{ end -}}
{{- end -}}

{{- define "vault.trial.checks" -}}
{{- if .Values.server.trial -}}
  {{- if not (has (include "vault.mode" .) (list "ha" "standalone")) -}}
    {{- fail "server.trial needs servers that can restore data. Remove server.dev.enabled, server.enabled and global.externalVaultAddr from your values" -}}
  {{- end -}}
  {{- if regexMatch "(^|\\s)--?trial\\b" (toString .Values.server.extraArgs) -}}
    {{- fail "server.trial sets the flag -trial, so remove that flag from server.extraArgs" -}}
  {{- end -}}
  {{- with lookup "apps/v1" "StatefulSet" (include "vault.namespace" .) (include "vault.fullname" .) -}}
    {{- $script := (first .spec.template.spec.containers).args | default list | join " " -}}
    {{- if not (contains " -trial=true" $script) -}}
      {{- fail "server.trial would replace servers that may be production. Install the trial on another Kubernetes cluster. If this release is only a test copy, uninstall it first" -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
