# Input for "promtool test rules". Each series has one sample a minute.
rule_files: [rules.yaml]
tests:
  - name: hourly snapshots, with a failover and one short failure
    interval: 1m
    input_series:
      - series: vault_autosnapshots_last_success_age_seconds{namespace="vault",pod="vault-0",name="r2",storage_type="aws-s3"}
        values: 0+60x59 stale
      - series: vault_autosnapshots_last_success_age_seconds{namespace="vault",pod="vault-1",name="r2",storage_type="aws-s3"}
        values: _x62 0+60x60
      - series: vault_autosnapshots_interval_seconds{namespace="vault",pod="vault-1",name="r2",storage_type="aws-s3"}
        values: _x62 3600+0x60
      - series: vault_autosnapshots_consecutive_errors{namespace="vault",pod="vault-1",name="r2",storage_type="aws-s3"}
        values: _x62 0+0x50 1+1x9
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 61m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing"}', eval_time: 120m, exp_samples: []}

  - name: only a local schedule, and the bucket of another release
    interval: 1m
    input_series:
      - series: vault_autosnapshots_last_success_age_seconds{namespace="vault",pod="vault-0",name="daily",storage_type="local"}
        values: 0+60x70
      - series: vault_autosnapshots_last_success_age_seconds{namespace="vault",pod="vault-test-0",name="r2",storage_type="aws-s3"}
        values: 0+60x70
    alert_rule_test:
      - alertname: StrongroomBackupMissing
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: vault}
            exp_annotations:
              summary: vault/vault writes no snapshots to a bucket
              description: No snapshot schedule writes to a bucket, or the cluster has no active server, or Prometheus gets no metrics from the cluster. See docs/operations/backup.md.

  - name: the bucket refuses the key
    interval: 1m
    input_series:
      - series: vault_autosnapshots_last_success_age_seconds{namespace="vault",pod="vault-0",name="r2",storage_type="aws-s3"}
        values: 0+60x150
      - series: vault_autosnapshots_interval_seconds{namespace="vault",pod="vault-0",name="r2",storage_type="aws-s3"}
        values: 3600+0x150
      - series: vault_autosnapshots_consecutive_errors{namespace="vault",pod="vault-0",name="r2",storage_type="aws-s3"}
        values: 0+0x59 1+1x90
    alert_rule_test:
      - alertname: StrongroomBackupFailing
        eval_time: 80m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: vault, name: r2}
            exp_annotations:
              summary: Snapshots of vault/vault are failing
              description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/r2"
      - {alertname: StrongroomBackupStale, eval_time: 130m, exp_alerts: []}
      - alertname: StrongroomBackupStale
        eval_time: 140m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: vault, name: r2}
            exp_annotations:
              summary: The last good snapshot of vault/vault is older than twice the snapshot interval
              description: "For the cause, run: vault read sys/storage/raft/snapshot-auto/status/r2"
