server:
  tls:
    enabled: true
    dnsNames: [vault.example.com]
    ipAddresses: [192.0.2.1]
  ha:
    enabled: true
    raft:
      enabled: true
