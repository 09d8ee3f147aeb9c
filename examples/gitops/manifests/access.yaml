# The production guide's policies and roles. After a rebuild, the restored server already has them, so each has adopt: true.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPolicy
metadata:
  name: longhorn-r2-policy
  namespace: vault
spec:
  vaultAuthRef: platform
  adopt: true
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
  adopt: true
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
  adopt: true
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
  adopt: true
  serviceAccounts: [argocd-repo-server]
  serviceAccountNamespaces: [argocd]
  policies: [argocd-secrets-reader]
  ttl: 24h
