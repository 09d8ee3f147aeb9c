# Part 5 of the production guide: stores the Secret longhorn-r2 on the server.
# Omit this file to enter the credentials in the web UI instead.
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultPushSecret
metadata:
  name: longhorn-r2
  namespace: vault
spec:
  vaultAuthRef: platform
  secretRef:
    name: longhorn-r2
  mount: secret
  path: longhorn-r2
