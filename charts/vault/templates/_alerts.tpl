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
    description: It has no schedule for a bucket, no active server, or no metrics. See docs/backup.md.
- alert: StrongroomBackupFailing
  expr: max by (namespace, name) (vault_autosnapshots_consecutive_errors{ {{- $pods }}}) > 0
  for: 15m
  labels: {severity: warning}
  annotations:
    summary: The snapshots of {{ $release }} fail
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
- alert: StrongroomBackupStale
  expr: >-
    max by (namespace, name) (vault_autosnapshots_last_success_age_seconds{ {{- $pods }}})
    > 2 * max by (namespace, name) (vault_autosnapshots_interval_seconds{ {{- $pods }}})
  for: 15m
  labels: {severity: critical}
  annotations:
    summary: The last good snapshot of {{ $release }} is older than two intervals
    description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/{{ "{{ $labels.name }}" }}"
{{- end -}}
