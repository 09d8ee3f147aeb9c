# The manifests of the production guide, verbatim.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: vault-connection
  namespace: longhorn-system
spec:
  address: http://vault.vault:8200
  skipTLSVerify: true
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: vault-auth-kubernetes
  namespace: longhorn-system
spec:
  vaultConnectionRef: vault-connection
  method: kubernetes
  mount: kubernetes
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
  vault:
    address: http://vault.vault:8200
    auth:
      kubernetes:
        role: 'longhorn-role'
        mountPath: 'kubernetes'
  target:
    name: r2-longhorn-secret
    template:
      type: Opaque
      stringData:
        AWS_ACCESS_KEY_ID: '{{ .AWS_ACCESS_KEY_ID }}'
        AWS_SECRET_ACCESS_KEY: '{{ .AWS_SECRET_ACCESS_KEY }}'
        AWS_ENDPOINTS: '{{ .AWS_ENDPOINTS }}'
  source:
    kv:
      path: 'secret/longhorn-r2'
      version: '2'
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: myapp-auth
  namespace: myapp
spec:
  vaultConnectionRef: vault-connection
  method: kubernetes
  mount: kubernetes
  kubernetes:
    role: myapp-role
    serviceAccount: myapp-sa
