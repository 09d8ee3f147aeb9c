{{/* server.trial becomes a flag, so that it works with every configuration. */}}
{{- define "vault.trial.flag" -}}
{{- if kindIs "bool" .Values.server.trial }} -trial={{ .Values.server.trial }}{{ end -}}
{{- end -}}

{{/* "true" if a rolling update can replace all pods of a trial. */}}
{{- define "vault.trial.rollsOut" -}}
{{- if and (eq (include "vault.updateStrategy" .) "RollingUpdate") (not .Values.server.readinessProbe.path) }}true{{ end -}}
{{- end -}}

{{/* Otherwise the pods stay until their owner deletes them. So the ConfigMap gets the key trial-ended, which stops their servers. */}}
{{- define "vault.trial.mustStop" -}}
{{- if and (eq (toString .Values.server.trial) "false") (not (include "vault.trial.rollsOut" .)) }}true{{ end -}}
{{- end -}}

{{/* Kubernetes turns $$$$ into $$, the process that becomes the server. */}}
{{- define "vault.trial.script" -}}
{{- if .Values.server.trial -}}
if [ -e /vault/config/trial-ended ]; then
  echo "The trial has ended. To start production, delete the trial's pods, highest number first." >&2
  exit 1
fi
(until [ -e /vault/config/trial-ended ]; do sleep 2; done; kill $$$$) &
{{ end -}}
{{- end -}}

{{/*
A readiness command for the rolling update that ends a trial, or "". The update replaces the first server last, and waits until each
new pod is ready. But new pods have no data until the first server has restored it. So they count as ready while that one is a trial.
It takes dict "command" (the usual one, if any) "root" $.
*/}}
{{- define "vault.trial.readiness" -}}
{{- $root := .root -}}
{{- $ends := eq (toString $root.Values.server.trial) "false" -}}
{{- if and $ends (include "vault.raft" $root) (include "vault.trial.rollsOut" $root) -}}
  {{- $name := include "vault.fullname" $root -}}
  {{- $first := printf "%s://%s-0.%s-internal:8200" (include "vault.scheme" $root) $name $name -}}
  {{- .command | default "vault status -tls-skip-verify" }} || vault status -tls-skip-verify -format=table -address={{ $first }} | grep -q '^Mode  *trial'
{{- end -}}
{{- end -}}

{{/* "true" if this upgrade replaces the template of a trial. */}}
{{- define "vault.trial.isEnding" -}}
{{- if and .Release.IsUpgrade (include "vault.runs" .) (eq (toString .Values.server.trial) "false") -}}
  {{- $pod := lookup "apps/v1" "StatefulSet" (include "vault.namespace" .) (include "vault.fullname" .) | dig "spec" "template" dict -}}
  {{- if contains " -trial=true" (toJson $pod) }}true{{ end -}}
{{- end -}}
{{- end -}}

{{- define "vault.trial.checks" -}}
{{- if .Values.server.trial -}}
  {{- if not (has (include "vault.mode" .) (list "ha" "standalone")) -}}
    {{- fail "server.trial needs servers that can restore data. Remove server.dev.enabled, server.enabled and global.externalVaultAddr from your values" -}}
  {{- end -}}
  {{- if regexMatch "(^|\\s)--?trial\\b" (toString .Values.server.extraArgs) -}}
    {{- fail "server.trial sets the flag -trial, so remove that flag from server.extraArgs" -}}
  {{- end -}}
  {{- if and .Release.IsInstall (include "vault.trial.replacesProduction" .) -}}
    {{- fail "server.trial would replace servers that may be production. Install the trial on another Kubernetes cluster. If the change is intended, install without server.trial, and set it with helm upgrade" -}}
  {{- end -}}
{{- end -}}
{{- end -}}

{{/* "true" if a trial would start on the volumes of other servers. Users delete the StatefulSet to enlarge its claims, but keep the ConfigMap. */}}
{{- define "vault.trial.replacesProduction" -}}
{{- if .Values.server.trial -}}
  {{- $namespace := include "vault.namespace" . -}}
  {{- $name := include "vault.fullname" . -}}
  {{- with lookup "apps/v1" "StatefulSet" $namespace $name -}}
    {{- $script := (first .spec.template.spec.containers).args | default list | join " " -}}
    {{- if not (contains " -trial=true" $script) }}true{{ end -}}
  {{- else -}}
    {{- with lookup "v1" "ConfigMap" $namespace (printf "%s-config" $name) -}}
      {{- if not (contains "trial mode" (dig "metadata" "annotations" "strongroom/protected" "" .)) }}true{{ end -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
