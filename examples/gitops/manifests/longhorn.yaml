# Part 6 of the production guide: Longhorn's login, and the Secret that the operator syncs for Longhorn.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: vault-connection
  namespace: longhorn-system
spec:
  address: https://vault.vault:8200
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: vault-auth-kubernetes
  namespace: longhorn-system
spec:
  vaultConnectionRef: vault-connection
  kubernetes:
    role: longhorn-role
    serviceAccount: default
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata:
  name: longhorn-r2-secret-from-vault
  namespace: longhorn-system
spec:
  vaultAuthRef: vault-auth-kubernetes
  source:
    kv:
      path: secret/longhorn-r2
  target:
    name: r2-longhorn-secret
