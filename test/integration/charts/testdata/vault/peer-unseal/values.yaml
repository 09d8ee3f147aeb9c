server:
  peerUnseal:
    enabled: true
  ha:
    enabled: true
    replicas: 5
    raft:
      enabled: true
