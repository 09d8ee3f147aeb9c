# A cluster that initializes itself has no root token. This file creates the user admin, with a generated password, so that people can log in.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConfig
metadata:
  name: alphanumeric
  namespace: vault
spec:
  vaultAuthRef: platform
  path: sys/policies/password/alphanumeric
  data:
    policy: |
      length = 32
      rule "charset" {
        charset = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
      }
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultSecret
metadata:
  name: admin
  namespace: vault
spec:
  vaultAuthRef: platform
  source:
    kv:
      path: secret/platform/admin
    generate:
      - key: password
        passwordPolicy: alphanumeric
  target:
    name: vault-admin
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConfig
metadata:
  name: userpass
  namespace: vault
spec:
  vaultAuthRef: platform
  path: sys/auth/userpass
  data:
    type: userpass
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuthRole
metadata:
  name: admin
  namespace: vault
spec:
  vaultAuthRef: platform
  method: userpass
  policies: [platform]
  ttl: 1h
  secretData:
    - field: password
      secretKeyRef: {name: vault-admin, key: password}
      createOnly: true
