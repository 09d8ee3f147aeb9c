{{/* The enabled groups of built-in rules, separated by spaces. Each has a template below. */}}
{{- define "vault.alerts.groups" -}}
{{- $rules := .Values.serverTelemetry.prometheusRules -}}
{{- if and $rules.enabled (include "vault.runs" .) (ne (include "vault.mode" .) "dev") -}}
{{- if or $rules.healthAlerts $rules.backupAlerts $rules.sealAlerts }}report {{ end -}}
{{- if $rules.secretAlerts }}secrets{{ end -}}
{{- end -}}
{{- end -}}

{{/*
The alerts on the report of "vault operator doctor". Only the active server exports it, so no rule keeps the label pod,
and ranges of five minutes bridge a failover. A failed scrape or a deleted pod has no series, so outages are detected by absence.
*/}}
{{- define "vault.alerts.report" -}}
{{- $own := printf "namespace=%q,statefulset=%q" .namespace .name -}}
{{- $labels := dict "namespace" .namespace "statefulset" .name -}}
{{- $warning := merge (dict "severity" "warning") $labels | toJson -}}
{{- $checks := list -}}
{{- range $value, $check := dict "healthAlerts" "nodes|access|audit|resources" "backupAlerts" "backup" "sealAlerts" "power" -}}
{{- if get $.rules $value }}{{ $checks = append $checks $check }}{{ end -}}
{{- end -}}
{{- $findings := printf "%s,check=~%q" .pods (join "|" $checks) -}}
{{- /* The second ServiceMonitor omits vault_core_active, which users sum, and earlier releases have no report. */ -}}
{{- $leader := printf "(max_over_time(vault_core_active{%s}[5m]) == 1 or max_over_time(vault_doctor_status{%s}[5m]))" .pods .pods -}}
# One series for each code, with its highest severity.
- record: strongroom:findings:recent
  labels: {{ toJson $labels }}
  expr: |-
    max by (code, severity) (last_over_time(vault_doctor_findings{ {{- $findings }},severity="critical"}[5m]))
    or on (code) label_replace(
      max by (code) (last_over_time(vault_doctor_findings{ {{- $findings }}}[5m]))
      {{- if .rules.healthAlerts }}
      {{- /* The report does not know a sealed pod that has never joined, and calls one that has lost its volume unreachable. */}}
      or label_replace(
        count(max by (pod) (vault_core_unsealed{ {{- .pods }}}) == 0)
        and on () {{ $leader }}
        unless on () last_over_time(vault_doctor_findings{ {{- .pods }},code="node_unreachable"}[5m]),
        "code", "node_sealed", "", "")
      {{- end }},
      "severity", "warning", "", "")
# The codes that have lasted 15 minutes. With "for", an alert would resolve and wait again when its finding becomes critical.
- record: strongroom:findings:lasting
  expr: |-
    strongroom:findings:recent{ {{- $own }}}
    and on (code) count_over_time((max by (code) (strongroom:findings:recent{ {{- $own }}}))[16m:1m]) >= 15
{{- if .rules.healthAlerts }}
- alert: StrongroomNoLeader
  expr: absent(vault_core_active{ {{- .pods }}} == 1 or vault_doctor_status{ {{- .pods }}})
  for: 3m
  labels: {{ merge (dict "severity" "critical") $labels | toJson }}
  annotations:
    summary: {{ .release }} has no active server, or Prometheus cannot scrape it
    description: "The servers may be sealed, down or without a quorum. Run: vault operator doctor. If a server is active, check Prometheus' targets."
{{- end }}
- alert: StrongroomReportMissing
  expr: absent_over_time(vault_doctor_status{ {{- .pods }}}[5m]){{ if .rules.healthAlerts }} and on () {{ $leader }}{{ end }}
  for: 10m
  labels: {{ $warning }}
  annotations:
    summary: Prometheus gets no report from {{ .release }}, so its findings cannot alert
    description: Check that a server is active, runs this chart's release, and does not filter the doctor metrics.
{{- $named := list }}
{{- $alerts := list }}
{{- range include "vault.alerts.named" . | fromYamlArray }}
{{- $named = append $named .code }}
{{- if get $.rules .value }}{{ $alerts = append $alerts (set . "match" (printf "code=%q" .code)) }}{{ end }}
{{- end }}
{{- /* A finding does not alert while its likely cause does. */}}
{{- $causes := dict "node_not_checked" "node_sealed|node_unreachable|version_mismatch" "too_few_nodes" "node_sealed" "backup_not_rehearsed|backup_behind" "backup_failing|backup_stale" }}
{{- range append $alerts (dict "name" "Finding" "match" (printf "code!~%q" (join "|" $named)) "summary" "reports {{ $labels.code }}" "causes" $causes) }}
- alert: Strongroom{{ .name }}
  expr: |-
    strongroom:findings:lasting{ {{- $own }},{{ .match }}}
    {{- range $effect, $cause := .causes }}
    unless (strongroom:findings:lasting{code=~"{{ $effect }}"} and on () strongroom:findings:lasting{ {{- $own }},code=~"{{ $cause }}"})
    {{- end }}
  {{- with .for }}
  for: {{ . }}
  {{- end }}
  annotations:
    summary: {{ $.release }} {{ .summary }}
    description: "For the cause and the fix, run: vault operator doctor{{ .hint }}"
{{- end }}
{{- end -}}

{{/* The findings that have their own alert. Users route on these names. */}}
{{- define "vault.alerts.named" -}}
- {name: NodeSealed, code: node_sealed, value: healthAlerts, summary: has a sealed server, hint: ". If it names no sealed node, a pod has not joined the cluster."}
- {name: BackupMissing, code: backup_missing, value: backupAlerts, summary: has no off-site backup, for: 45m}
- {name: BackupFailing, code: backup_failing, value: backupAlerts, summary: fails to store snapshots, causes: {backup_failing: backup_stale}}
- {name: BackupStale, code: backup_stale, value: backupAlerts, summary: has a schedule without a recent snapshot}
- {name: SealUnhealthy, code: seal_unhealthy, value: sealAlerts, summary: has a failing seal}
- {name: SealChangePending, code: seal_change_pending, value: sealAlerts, summary: has a change of seals that awaits the key holders, for: 45m}
{{- end -}}

{{/* The alert about KV secrets. The range bridges a failover: a new active server reports after its first check. */}}
{{- define "vault.alerts.secrets" -}}
- alert: StrongroomSecretsDue
  expr: max by (namespace, exported_namespace, mount_point, reason) (last_over_time(vault_kv_stale_secrets{ {{- .pods }},reason!="unread"}[5m])) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "Secrets in {{ "{{ $labels.mount_point }}" }} of {{ .release }} need attention: {{ "{{ $value }} flagged as {{ $labels.reason }}" }}"
    description: "To list them, run this in the Vault namespace {{ "{{ $labels.exported_namespace }}: vault kv stale {{ $labels.mount_point }}" }}"
{{- end -}}
