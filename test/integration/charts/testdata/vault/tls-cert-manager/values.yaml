server:
  tls:
    enabled: true
    source: certManager
  ha:
    enabled: true
    raft:
      enabled: true
