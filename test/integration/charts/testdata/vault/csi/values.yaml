# Volumes of secrets, beside a server with TLS.
server:
  tls:
    enabled: true
csi:
  enabled: true
  driver:
    enabled: true
    audience: vault
  hmacSecretName: versions
  resources:
    limits:
      memory: 64Mi
  daemonSet:
    updateStrategy:
      maxUnavailable: 2
    annotations: |
      team: secrets
    extraLabels:
      team: secrets
  pod:
    tolerations:
      - operator: Exists
    annotations:
      team: secrets
  serviceAccount:
    extraLabels:
      team: secrets
  agent:
    enabled: true
  priorityClassName: system-node-critical
  extraArgs:
    - -cache-size=50
