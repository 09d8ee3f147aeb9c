# The server reads every .hcl and .json file in this folder. After a change, restart the service and unseal the server.
# docs/guides/production-guide.md shows a cluster of three machines.

ui = true

# How other machines reach this one.
api_addr     = "https://127.0.0.1:8200"
cluster_addr = "https://127.0.0.1:8201"

# Only this machine reaches the server. To serve others, initialize it first, and then write "0.0.0.0:8200".
listener "tcp" {
  address       = "127.0.0.1:8200"
  tls_cert_file = "/etc/strongroom/tls/cert.pem" # made by the installation; put your own in its place
  tls_key_file  = "/etc/strongroom/tls/key.pem"
}

storage "raft" {
  path = "/var/lib/strongroom"
}

disable_mlock = true # systemd keeps the server out of swap; elsewhere turn swap off or encrypt it
