# A values file as it is written for the well-known chart: TLS from a Secret, the user's own configuration, a transit seal.
global:
  tlsDisable: false
  imagePullSecrets: [registry]
injector:
  enabled: false
server:
  image:
    repository: strongroom
    pullPolicy: Always
  resources:
    requests:
      memory: 256Mi
      cpu: 250m
  logFormat: json
  extraEnvironmentVars:
    VAULT_CACERT: /vault/userconfig/vault-server-tls/ca.crt
  extraSecretEnvironmentVars:
    - envName: VAULT_TOKEN
      secretName: transit
      secretKey: token
  extraVolumes:
    - type: secret
      name: vault-server-tls
  readinessProbe:
    path: /v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204
  livenessProbe:
    enabled: true
    path: /v1/sys/health?standbyok=true&sealedcode=204&uninitcode=204
  auditStorage:
    enabled: true
  standalone:
    enabled: false
  ha:
    enabled: true
    replicas: 3
    raft:
      enabled: true
      setNodeId: true
      config: |
        ui = true
        listener "tcp" {
          address = "[::]:8200"
          cluster_address = "[::]:8201"
          tls_cert_file = "/vault/userconfig/vault-server-tls/tls.crt"
          tls_key_file = "/vault/userconfig/vault-server-tls/tls.key"
        }
        storage "raft" {
          path = "/vault/data"
          retry_join {
            leader_api_addr = "https://{{ .Release.Name }}-0.{{ .Release.Name }}-internal:8200"
            leader_ca_cert_file = "/vault/userconfig/vault-server-tls/ca.crt"
          }
        }
        seal "transit" {
          address = "https://transit.example.com:8200"
          key_name = "autounseal"
          mount_path = "transit/"
        }
        service_registration "kubernetes" {}
ui:
  enabled: true
  serviceType: LoadBalancer
