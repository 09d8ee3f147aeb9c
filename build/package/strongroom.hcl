# The server reads every .hcl and .json file in this directory. After a change, restart the service and unseal the server.
# docs/guides/production-guide.md shows a cluster of three machines.

ui = true

# The addresses that other machines use to reach this server.
api_addr     = "https://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"

# The server listens only on localhost. To serve other machines, initialize it first, then set address to "0.0.0.0:8200".
listener "tcp" {
  address       = "127.0.0.1:8200"
  tls_cert_file = "/etc/strongroom/tls/cert.pem" # generated during installation; replace it with your own
  tls_key_file  = "/etc/strongroom/tls/key.pem"
}

storage "raft" {
  path = "/var/lib/strongroom"
}

disable_mlock = true # systemd keeps the server out of swap; without systemd, turn swap off or encrypt it
