# The rule of "vault operator setup -apps-role", for Git: each Kubernetes namespace may read secret/apps/NAMESPACE/.
# These resources overwrite a policy and a role of the same names. See docs/guides/config-resources.md.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPolicy
metadata: {name: strongroom-apps, namespace: vault}
spec:
  vaultAuthRef: platform
  adopt: true
  hcl: |
    path "secret/data/apps/{{identity.entity.aliases.{{accessor:kubernetes}}.metadata.service_account_namespace}}/*" {
      capabilities = ["read"]
    }

    path "secret/metadata/apps/{{identity.entity.aliases.{{accessor:kubernetes}}.metadata.service_account_namespace}}/*" {
      capabilities = ["read", "list"]
    }

    path "auth/token/lookup-self" { capabilities = ["read"] }
    path "auth/token/renew-self" { capabilities = ["update"] }
    path "auth/token/revoke-self" { capabilities = ["update"] }
    path "sys/capabilities-self" { capabilities = ["update"] }
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthRole
metadata: {name: apps, namespace: vault}
spec:
  vaultAuthRef: platform
  adopt: true
  serviceAccounts: ["*"]
  serviceAccountNamespaces: ["*"]
  policies: [strongroom-apps]
  ttl: 1h
  data: {audience: strongroom-apps, token_no_default_policy: true, token_max_ttl: 4h}
