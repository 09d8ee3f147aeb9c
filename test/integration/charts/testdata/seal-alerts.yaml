# Input for "promtool test rules". Each series has one sample a minute.
rule_files: [rules.yaml]
tests:
  - name: a short outage, a change that is applied soon, and another release's dead seal
    interval: 1m
    input_series:
      - series: vault_seal_healthy{namespace="vault",pod="vault-0",name="kms",type="awskms"}
        values: 1+0x10 0+0x10 1+0x70
      - series: vault_seal_pending_changes{namespace="vault",pod="vault-0"}
        values: 1+0x30 0+0x60
      - series: vault_seal_healthy{namespace="vault",pod="vault-test-0",name="kms",type="awskms"}
        values: 0+0x90
    promql_expr_test:
      - {expr: 'ALERTS{alertstate="firing",alertname=~"StrongroomSeal.*"}', eval_time: 21m, exp_samples: []}
      - {expr: 'ALERTS{alertstate="firing",alertname=~"StrongroomSeal.*"}', eval_time: 80m, exp_samples: []}

  - name: one node's TPM is dead, and two Services lead to that node
    interval: 1m
    input_series:
      - series: vault_seal_healthy{namespace="vault",pod="vault-0",name="board",type="tpm"}
        values: 1+0x30
      - series: vault_seal_healthy{namespace="vault",pod="vault-1",name="board",type="tpm",service="vault"}
        values: 0+0x30
      - series: vault_seal_healthy{namespace="vault",pod="vault-1",name="board",type="tpm",service="vault-internal"}
        values: 0+0x30
      - series: vault_seal_healthy{namespace="vault",pod="vault-1",name="shamir",type="shamir"}
        values: 1+0x30
    alert_rule_test:
      - alertname: StrongroomSealUnhealthy
        eval_time: 16m
        exp_alerts:
          - exp_labels: {severity: critical, namespace: vault, pod: vault-1, name: board, type: tpm}
            exp_annotations:
              summary: The seal board of vault/vault fails on vault-1
              description: "This seal would not unseal the server after a restart. For the cause, run: kubectl -n vault exec vault-1 -- vault status"

  - name: nobody applies a change, across a failover
    interval: 1m
    input_series:
      - series: vault_seal_pending_changes{namespace="vault",pod="vault-0"}
        values: 1+0x30 stale
      - series: vault_seal_pending_changes{namespace="vault",pod="vault-1"}
        values: _x30 1+0x40
    alert_rule_test:
      - alertname: StrongroomSealChangePending
        eval_time: 65m
        exp_alerts:
          - exp_labels: {severity: warning, namespace: vault}
            exp_annotations:
              summary: The configured seals of vault/vault differ from the enrolled seals
              description: "To list the changes, run: vault status. If the changes are intended, the key holders must run: vault operator seals apply"
