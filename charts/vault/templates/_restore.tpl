{{/* server.restore: the bucket from which an empty cluster restores itself. See docs/operations/backup.md. */}}

{{/* "true" if the servers get a restore block. */}}
{{- define "vault.restore.on" -}}
{{- if and .Values.server.restore.url (has (include "vault.mode" .) (list "ha" "standalone")) }}true{{ end -}}
{{- end -}}

{{/* The settings of the block, as JSON. The first server restores only if "nodes" servers are empty. */}}
{{- define "vault.restore.settings" -}}
{{- $restore := .Values.server.restore -}}
{{- $settings := dict "url" $restore.url "nodes" (max 1 (include "vault.replicas" .)) -}}
{{- with $restore.at }}{{ $_ := set $settings "at" . }}{{ end -}}
{{- with $restore.clusterId }}{{ $_ := set $settings "cluster_id" . }}{{ end -}}
{{- toJson $settings -}}
{{- end -}}

{{- define "vault.restore.hcl" -}}
restore "aws-s3" {
  {{- range $key, $value := include "vault.restore.settings" . | fromJson }}
  {{ $key }} = {{ kindIs "string" $value | ternary (quote $value) $value }}
  {{- end }}
}
{{- end -}}

{{/* The address and credentials are variables, so that schedules and the command line in the pod use them too. */}}
{{- define "vault.restore.env" -}}
{{- $restore := .Values.server.restore -}}
{{- $given := dict "AWS_ENDPOINT_URL" $restore.endpoint "AWS_REGION" $restore.region -}}
{{- $required := list "AWS_ACCESS_KEY_ID" "AWS_SECRET_ACCESS_KEY" -}}
{{- if .Values.recommended }}{{ $required = append $required "BACKUP_URL" }}{{ end -}}
{{- $taken := list -}}
{{- range .Values.server.extraSecretEnvironmentVars }}{{ $taken = append $taken .envName }}{{ end -}}
{{- range $name := concat $required (list "AWS_ENDPOINT_URL" "AWS_REGION") }}
{{- if has $name $taken }}
{{- else if get $given $name }}
- name: {{ $name }}
  value: {{ get $given $name | quote }}
{{- else if $restore.secretName }}
- name: {{ $name }}
  valueFrom: {secretKeyRef: {name: {{ quote $restore.secretName }}, key: {{ $name }}, optional: {{ not (has $name $required) }}}}
{{- end }}
{{- end }}
{{- end -}}

{{- define "vault.restore.checks" -}}
{{- $server := .Values.server -}}
{{- if and (not $server.restore.url) (or $server.restore.at $server.restore.clusterId) -}}
  {{- fail "server.restore.at and server.restore.clusterId need server.restore.url, such as s3://BUCKET/PREFIX" -}}
{{- end -}}
{{- if and (include "vault.restore.on" .) (gt (int (include "vault.replicas" .)) 1) (ne $server.podManagementPolicy "Parallel") -}}
  {{- fail "server.restore.url needs server.podManagementPolicy=Parallel: the first server restores only after the others have reported that they are empty" -}}
{{- end -}}
{{- end -}}
