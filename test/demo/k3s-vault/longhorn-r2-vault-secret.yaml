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
