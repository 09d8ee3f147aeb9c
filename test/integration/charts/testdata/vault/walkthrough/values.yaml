# What the guide sets: --set server.ha.enabled=true --set server.ha.raft.enabled=true
server:
  ha:
    enabled: true
    raft:
      enabled: true
