{{/* The enabled groups of built-in rules, separated by spaces. Each has a template below. */}}
{{- define "vault.alerts.groups" -}}
{{- $rules := .Values.serverTelemetry.prometheusRules -}}
{{- if and $rules.enabled (include "vault.runs" .) (ne (include "vault.mode" .) "dev") -}}
{{- if $rules.healthAlerts }}report {{ end -}}
{{- if $rules.backupAlerts }}backup {{ end -}}
{{- if $rules.sealAlerts }}seal {{ end -}}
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
{{- /* The second ServiceMonitor omits vault_core_active, which users sum, and an active server's report may be missing. */ -}}
{{- $leader := printf "(max_over_time(vault_core_active{%s}[5m]) == 1 or max_over_time(vault_doctor_status{%s}[5m]))" .pods .pods -}}
# One series for each code, with its highest severity.
- record: strongroom:findings:recent
  labels: {{ toJson $labels }}
  expr: |-
    max by (code, severity) (last_over_time(vault_doctor_findings{ {{- $findings }},severity="critical"}[5m]))
    or on (code) label_replace(
      max by (code) (last_over_time(vault_doctor_findings{ {{- $findings }}}[5m]))
      {{- /* The report does not know a sealed pod that has never joined, and calls one that has lost its volume unreachable. */}}
      or label_replace(
        count(max by (pod) (vault_core_unsealed{ {{- .pods }}}) == 0)
        and on () {{ $leader }}
        unless on () last_over_time(vault_doctor_findings{ {{- .pods }},code="node_unreachable"}[5m]),
        "code", "node_sealed", "", ""),
      "severity", "warning", "", "")
# The codes that have lasted 15 minutes, or 8 for a lost backup. With "for", an alert would resolve and wait again when its finding becomes critical.
- record: strongroom:findings:lasting
  expr: |-
    strongroom:findings:recent{ {{- $own }}}
    and on (code) count_over_time((max by (code) (strongroom:findings:recent{ {{- $own }}}))[16m:1m]) >= 15
    {{- /* A lost backup can take five minutes to show in the report, and the owner must hear of it within 15. */}}
    or strongroom:findings:recent{ {{- $own }},code="backup_unrestorable"}
    and on (code) count_over_time((max by (code) (strongroom:findings:recent{ {{- $own }}}))[9m:1m]) >= 8
- alert: StrongroomNoLeader
  expr: absent(vault_core_active{ {{- .pods }}} == 1 or vault_doctor_status{ {{- .pods }}})
  for: 3m
  labels: {{ merge (dict "severity" "critical") $labels | toJson }}
  annotations:
    summary: {{ .release }} has no active server, or Prometheus cannot scrape it
    description: "The servers may be sealed, down or without a quorum. Run: vault operator doctor. If a server is active, check Prometheus' targets."
- alert: StrongroomReportMissing
  expr: absent_over_time(vault_doctor_status{ {{- .pods }}}[5m]) and on () {{ $leader }}
  for: 10m
  labels: {{ $warning }}
  annotations:
    summary: Prometheus gets no report from {{ .release }}, so its findings cannot alert
    description: Check that a server is active, runs this chart's release, and does not filter the doctor metrics.
- alert: StrongroomNodeSealed
  expr: strongroom:findings:lasting{ {{- $own }},code="node_sealed"}
  annotations:
    summary: {{ .release }} has a sealed server
    description: "Run: vault operator doctor. If it names no sealed node, a pod has not joined the cluster."
- alert: StrongroomDataMismatch
  expr: max(max_over_time(vault_raft_data_mismatch{ {{- .pods }}}[5m])) > 0
  labels: {{ merge (dict "severity" "critical") $labels | toJson }}
  annotations:
    summary: The servers of {{ .release }} hold different data
    description: "Delete no volume: it may have the only copy of a write. For the server's name and the fix, run: vault operator doctor"
{{- /* A finding does not alert while its likely cause does, or an alert of the next three groups, which names the schedule, seal or mount. */}}
- alert: StrongroomFinding
  expr: |-
    strongroom:findings:lasting{ {{- $own }},code!="node_sealed"}
    {{- range $code, $cause := dict "node_not_checked" "data_mismatch|node_sealed|node_unreachable|version_mismatch" "node_not_ready" "audit_failing|data_damaged|storage_missing" "too_few_nodes" "node_sealed" }}
    unless (strongroom:findings:lasting{code="{{ $code }}"} and on () strongroom:findings:lasting{ {{- $own }},code=~"{{ $cause }}"})
    {{- end }}
    {{- range $alert, $codes := dict "DataMismatch" "data_mismatch" "BackupMissing" "backup_missing" "BackupFailing" "backup_failing|backup_not_rehearsed" "BackupStale" "backup_stale" "SealUnhealthy" "seal_unhealthy|seal_own_cluster" "SealChangePending" "seal_change_pending|seals_apply_in_progress" "SecretsDue" "secret_expired|secret_expiring" }}
    unless (strongroom:findings:lasting{code=~"{{ $codes }}"} and on (namespace) last_over_time(ALERTS{alertname="Strongroom{{ $alert }}"}[12m]))
    {{- end }}
  annotations:
    summary: {{ .release }} reports {{ "{{ $labels.code }}" }}
    description: "For the cause and the fix, run: vault operator doctor"
{{- end -}}

{{/* The alerts about backups, as a YAML list of Prometheus rules. Only the active server reports these metrics. */}}
{{- define "vault.alerts.backup" -}}
- alert: StrongroomBackupMissing
  expr: absent(vault_autosnapshots_last_success_age_seconds{ {{- .pods }},storage_type!="local"})
  for: 1h
  labels: {severity: warning}
  annotations:
    summary: {{ .release }} writes no snapshots to a bucket
    description: No snapshot schedule writes to a bucket, or the cluster has no active server, or Prometheus gets no metrics from the cluster. See docs/operations/backup.md.
- alert: StrongroomBackupFailing
  expr: max by (namespace, name) (vault_autosnapshots_consecutive_errors{ {{- .pods }}}) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: Snapshots of {{ .release }} are failing
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
- alert: StrongroomBackupStale
  expr: >-
    max by (namespace, name) (vault_autosnapshots_last_success_age_seconds{ {{- .pods }}})
    > 2 * max by (namespace, name) (vault_autosnapshots_interval_seconds{ {{- .pods }}})
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: The last good snapshot of {{ .release }} is older than twice the snapshot interval
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
{{- end -}}

{{/* The alerts about seals. Each server reports its own seals, so the chart adds a ServiceMonitor for the standbys. */}}
{{- define "vault.alerts.seal" -}}
- alert: StrongroomSealUnhealthy
  expr: min by (namespace, pod, name, type) (vault_seal_healthy{ {{- .pods }}}) == 0
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: "The seal {{ "{{ $labels.name }}" }} of {{ .release }} fails on {{ "{{ $labels.pod }}" }}"
    description: "This seal would not unseal the server after a restart. For the cause, run: kubectl -n {{ .namespace }} exec {{ "{{ $labels.pod }}" }} -- vault status"
- alert: StrongroomSealChangePending
  expr: max by (namespace) (vault_seal_pending_changes{ {{- .pods }}}) > 0
  for: 1h
  labels: {severity: warning}
  annotations:
    summary: The configured seals of {{ .release }} differ from the enrolled seals
    description: "To list the changes, run: vault status. If the changes are intended, the key holders must run: vault operator seals apply"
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
