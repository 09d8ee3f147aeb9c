# The servers are elsewhere: the service account with which they check this cluster's logins.
global:
  externalVaultAddr: https://vault.example.com:8200
server:
  serviceAccount:
    createSecret: true
