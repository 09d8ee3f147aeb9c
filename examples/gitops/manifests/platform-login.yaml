# The service account and the VaultAuth for the role platform, which "vault operator setup -platform-role" creates.
# Anyone who can create resources or pods in the namespace vault has full access to the server.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: vault-config
  namespace: vault
automountServiceAccountToken: false
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultConnection
metadata:
  name: vault
  namespace: vault
spec:
  address: http://vault.vault:8200 # with recommended=true, the operator uses TLS anyway
---
apiVersion: secrets.hashicorp.com/v1beta1
kind: VaultAuth
metadata:
  name: platform
  namespace: vault
spec:
  vaultConnectionRef: vault
  kubernetes:
    role: platform
    serviceAccount: vault-config
    audiences: [strongroom]
