global:
  openshift: true
server:
  serviceCA:
    enabled: true
  route:
    enabled: true
    host: vault.example.com
  ha:
    enabled: true
    raft:
      enabled: true
