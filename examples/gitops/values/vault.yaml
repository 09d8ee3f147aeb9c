# Three servers that initialize and unseal themselves. At first, only the service account vault-config can log in.
server:
  extraSecretEnvironmentVars:
    - {envName: UNSEAL_KEY, secretName: vault-unseal, secretKey: key}
  ha:
    enabled: true
    raft:
      enabled: true
      config: |
        ui = true

        listener "tcp" {
          tls_disable     = 1
          address         = "[::]:8200"
          cluster_address = "[::]:8201"
        }

        storage "raft" {
          path = "/vault/data"
        }

        seal "static" {
          current_key_id = "1"
          current_key    = "env://UNSEAL_KEY"
        }

        service_registration "kubernetes" {}
  # Runs once, in a new cluster. All other configuration is in ../manifests, where you can change it later.
  initialize: |
    initialize "platform" {
      request "kubernetes" {
        operation = "update"
        path      = "sys/auth/kubernetes"
        data      = { type = "kubernetes" }
      }
      request "kubernetes-config" {
        operation = "update"
        path      = "auth/kubernetes/config"
        data      = { kubernetes_host = "https://kubernetes.default.svc" }
      }
      request "policy" {
        operation = "update"
        path      = "sys/policies/acl/platform"
        data = {
          policy = <<EOT
    path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }
    EOT
        }
      }
      request "role" {
        operation = "update"
        path      = "auth/kubernetes/role/platform"
        data = {
          bound_service_account_names      = ["vault-config"]
          bound_service_account_namespaces = ["vault"]
          audience                         = "strongroom"
          token_policies                   = ["platform"]
          token_ttl                        = "1h"
        }
      }
    }
