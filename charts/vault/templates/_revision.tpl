{{/*
A server that waits for a restore compares this revision with the one that it started with: see internal/server/podsettings.go.
It exits to apply a new configuration, but cannot replace its pod. The right to delete pods would let its token undo "operator seal".
*/}}
{{- define "vault.revision" -}}
{{- if include "vault.restore.on" . -}}
{{- $trial := eq (toString .Values.server.trial) "true" -}}
{{- toJson (dict "config" (include "vault.config" . | sha256sum) "pod" (include "vault.revision.pod" .) "trial" $trial) -}}
{{- end -}}
{{- end -}}

{{/* The parts of a pod that can affect a restore. Scheduling, resources and probes can wait for the rollout that follows it. */}}
{{- define "vault.revision.pod" -}}
{{- $parts := list -}}
{{- range list "image" "env" "volumes" "volumeMounts" "trial.flag" "serviceAccount.name" "securityContext.pod" "securityContext.server" -}}
  {{- $parts = append $parts (include (print "vault." .) $) -}}
{{- end -}}
{{- range list "extraArgs" "extraContainers" "extraInitContainers" "extraLabels" "annotations" "hostAliases" "hostNetwork" -}}
  {{- $parts = append $parts (get $.Values.server . | default "") -}}
{{- end -}}
{{- toJson $parts | sha256sum -}}
{{- end -}}

{{/* It annotates the StatefulSet and not its pods, so that it starts no rollout. */}}
{{- define "vault.revision.annotation" -}}
{{- with include "vault.revision" . }}vault.hashicorp.com/settings-revision: {{ quote . }}{{ end -}}
{{- end -}}

{{/* This runs before the configuration is copied, so an update in between causes a restart instead of being missed. */}}
{{- define "vault.revision.script" -}}
{{- if include "vault.restore.on" . -}}
export VAULT_K8S_CONFIG_DIR=/vault/config VAULT_K8S_REVISION="$(cat /vault/config/revision)"
export VAULT_K8S_POD_CHECKSUM={{ include "vault.revision.pod" . }}
{{ end -}}
{{- end -}}
