# Roles instead of ClusterRoles, with the default connection and login among the namespaces served.
watchNamespaces: [default, vault-secrets-operator]
defaultVaultConnection:
  enabled: true
  address: http://vault.vault.svc.cluster.local:8200
