apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: vault-connection
  namespace: longhorn-system
spec:
  address: http://vault.vault:8200
  skipTLSVerify: true
