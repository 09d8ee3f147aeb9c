# Input for "promtool test rules". Prometheus renames the server's label namespace to exported_namespace.
rule_files: [rules.yaml]
tests:
  - name: two secrets are due across a failover, and are then rotated
    interval: 1m
    input_series:
      - series: vault_kv_stale_secrets{namespace="vault",pod="vault-0",exported_namespace="root",mount_point="secret/",reason="rotation_due"}
        values: 2+0x30 stale
      - series: vault_kv_stale_secrets{namespace="vault",pod="vault-1",exported_namespace="root",mount_point="secret/",reason="rotation_due"}
        values: _x34 2+0x20 stale
      - series: vault_kv_stale_secrets{namespace="vault",pod="vault-1",exported_namespace="root",mount_point="secret/",reason="unread"}
        values: 5+0x70
      - series: vault_kv_stale_secrets{namespace="vault",pod="vault-test-0",exported_namespace="root",mount_point="secret/",reason="expired"}
        values: 1+0x70
    alert_rule_test:
      - alertname: StrongroomSecretsDue
        eval_time: 35m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: vault, exported_namespace: root, mount_point: secret/, reason: rotation_due}
            exp_annotations:
              summary: "Secrets in secret/ of vault/vault need attention: 2 flagged as rotation_due"
              description: "To list them, run this in the Vault namespace root: vault kv stale secret/"
      - {alertname: StrongroomSecretsDue, eval_time: 65m, exp_alerts: []}
