# Input for "promtool test rules". Each series has one sample a minute.
rule_files: [rules.yaml]
tests:
  - name: one replica takes over all shards, and later loses them too
    interval: 1m
    input_series:
      - series: strongroom_operator_shards_held{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",pod="a"}
        values: 2+0x10 0+0x30
      - series: strongroom_operator_shards_held{namespace="vault-secrets-operator",job="vault-secrets-operator-metrics-service",pod="b"}
        values: 2+0x10 4+0x10 0+0x19
    promql_expr_test:
      - {expr: 'count(ALERTS{alertstate="firing",alertname="StrongroomOperatorNobodyWorks"})', eval_time: 20m, exp_samples: []}
      - {expr: 'count(ALERTS{alertstate="firing",alertname="StrongroomOperatorNobodyWorks"})', eval_time: 30m, exp_samples: [{labels: '{}', value: 1}]}
