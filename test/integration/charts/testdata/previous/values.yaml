global:
  tlsDisable: true
injector:
  enabled: "-"
  image: {repository: hashicorp/vault-k8s, tag: 1.7.0}
  agentImage: {repository: hashicorp/vault, tag: 1.20.1}
csi:
  image: {repository: hashicorp/vault-csi-provider, tag: 1.5.1}
server:
  image: {repository: hashicorp/vault, tag: 1.20.1}
  podManagementPolicy: Parallel
  updateStrategyType: OnDelete
  service: {}
  serviceAccount: {}
  dataStorage: {enabled: true, size: 10Gi, mountPath: /vault/data}
  auditStorage: {enabled: false, size: 10Gi, mountPath: /vault/audit}
  standalone:
    config: |
      listener "tcp" {
        address         = "[::]:8200"
        cluster_address = "[::]:8201"
        tls_disable     = 1
      }
      storage "file" { path = "/vault/data" }
  ha:
    enabled: false
    replicas: 3
    config: |
      storage "consul" { address = "HOST_IP:8500" }
    raft:
      enabled: false
      config: |
        listener "tcp" {
          address         = "[::]:8200"
          cluster_address = "[::]:8201"
          tls_disable     = 1
        }
        storage "raft" { path = "/vault/data" }
        service_registration "kubernetes" {}
