{{/* The alerts about backups, as a YAML list of Prometheus rules. Only the active server reports these metrics. */}}
{{- define "vault.alerts.backup" -}}
{{- $release := printf "%s/%s" (include "vault.namespace" .) (include "vault.fullname" .) -}}
{{- $pods := printf "namespace=%q,pod=~\"%s-[0-9]+\"" (include "vault.namespace" .) (include "vault.fullname" .) -}}
- alert: StrongroomBackupMissing
  expr: absent(vault_autosnapshots_last_success_age_seconds{ {{- $pods }},storage_type!="local"})
  for: 1h
  labels: {severity: warning}
  annotations:
    summary: {{ $release }} writes no snapshots to a bucket
    description: No snapshot schedule writes to a bucket, or the cluster has no active server, or Prometheus gets no metrics from the cluster. See docs/operations/backup.md.
- alert: StrongroomBackupFailing
  expr: max by (namespace, name) (vault_autosnapshots_consecutive_errors{ {{- $pods }}}) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: Snapshots of {{ $release }} are failing
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
- alert: StrongroomBackupStale
  expr: >-
    max by (namespace, name) (vault_autosnapshots_last_success_age_seconds{ {{- $pods }}})
    > 2 * max by (namespace, name) (vault_autosnapshots_interval_seconds{ {{- $pods }}})
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: The last good snapshot of {{ $release }} is older than twice the snapshot interval
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
{{- end -}}

{{/* The alerts about seals. Each server reports its own seals, so the chart adds a ServiceMonitor for the standbys. */}}
{{- define "vault.alerts.seal" -}}
{{- $release := printf "%s/%s" (include "vault.namespace" .) (include "vault.fullname" .) -}}
{{- $pods := printf "namespace=%q,pod=~\"%s-[0-9]+\"" (include "vault.namespace" .) (include "vault.fullname" .) -}}
- alert: StrongroomSealUnhealthy
  expr: min by (namespace, pod, name, type) (vault_seal_healthy{ {{- $pods }}}) == 0
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: "The seal {{ "{{ $labels.name }}" }} of {{ $release }} fails on {{ "{{ $labels.pod }}" }}"
    description: "This seal would not unseal the server after a restart. For the cause, run: kubectl -n {{ include "vault.namespace" . }} exec {{ "{{ $labels.pod }}" }} -- vault status"
- alert: StrongroomSealChangePending
  expr: max by (namespace) (vault_seal_pending_changes{ {{- $pods }}}) > 0
  for: 1h
  labels: {severity: warning}
  annotations:
    summary: The configured seals of {{ $release }} differ from the enrolled seals
    description: "To list the changes, run: vault status. If the changes are intended, the key holders must run: vault operator seals apply"
{{- end -}}

{{/* The alert about KV secrets. The range bridges a failover: a new active server reports after its first check. */}}
{{- define "vault.alerts.secrets" -}}
{{- $release := printf "%s/%s" (include "vault.namespace" .) (include "vault.fullname" .) -}}
{{- $pods := printf "namespace=%q,pod=~\"%s-[0-9]+\"" (include "vault.namespace" .) (include "vault.fullname" .) -}}
- alert: StrongroomSecretsDue
  expr: max by (namespace, exported_namespace, mount_point, reason) (last_over_time(vault_kv_stale_secrets{ {{- $pods }},reason!="unread"}[5m])) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: "Secrets in {{ "{{ $labels.mount_point }}" }} of {{ $release }} need attention: {{ "{{ $value }} flagged as {{ $labels.reason }}" }}"
    description: "To list them, run this in the Vault namespace {{ "{{ $labels.exported_namespace }}: vault kv stale {{ $labels.mount_point }}" }}"
{{- end -}}
