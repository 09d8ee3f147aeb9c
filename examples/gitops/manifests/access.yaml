# Part 4 of the production guide: the KV mount, the policies and the roles.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConfig
metadata:
  name: secret
  namespace: vault
spec:
  vaultAuthRef: platform
  path: sys/mounts/secret
  data:
    type: kv-v2
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPolicy
metadata:
  name: longhorn-r2-policy
  namespace: vault
spec:
  vaultAuthRef: platform
  rules:
    - path: secret/data/longhorn-r2
      capabilities: [read]
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthRole
metadata:
  name: longhorn-role
  namespace: vault
spec:
  vaultAuthRef: platform
  serviceAccounts: [default]
  serviceAccountNamespaces: [longhorn-system]
  policies: [longhorn-r2-policy]
  ttl: 24h
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPolicy
metadata:
  name: argocd-secrets-reader
  namespace: vault
spec:
  vaultAuthRef: platform
  hcl: |
    path "secret/data/argocd/*" {
      capabilities = ["read"]
    }
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthRole
metadata:
  name: argocd
  namespace: vault
spec:
  vaultAuthRef: platform
  serviceAccounts: [argocd-repo-server]
  serviceAccountNamespaces: [argocd]
  policies: [argocd-secrets-reader]
  ttl: 24h
