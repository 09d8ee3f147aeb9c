#!/usr/bin/env bash
# Records what a real Vault stores: VAULT=FILE test/helpers/vaultdata/record.sh AREA
#
# Starts a new Vault on loopback and runs AREA/fill.sh in an empty folder, with `vault` on the PATH, VAULT_ADDR and a root VAULT_TOKEN.
# VAULT_TLS_ADDR is a second listener, whose certificate is in VAULT_TLS_CERT. fill.sh prints one JSON object: the values that tests need.
# Writes AREA/vault.snap, and AREA/data.json with the keys and these values.
set -euo pipefail
area=$(dirname "$(readlink -f "$0")")/${1:?name a folder that has a fill.sh}
program=$(readlink -f "${VAULT:?set VAULT to the program of a real Vault}")
work=$(mktemp -d)
trap 'kill "$server"; wait "$server" || true; rm -rf "$work"' EXIT
cd "$work"
mkdir bin data fill
ln -s "$program" bin/vault
read -r port cluster tls < <(python3 -c 'import socket
all = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(s.getsockname()[1] for s in all))')
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout tls.key -out tls.pem -subj /CN=vault -addext subjectAltName=IP:127.0.0.1 2>/dev/null
cat >server.hcl <<END
api_addr      = "http://127.0.0.1:$port"
cluster_addr  = "https://127.0.0.1:$cluster"
disable_mlock = true
raw_storage_endpoint = true
listener "tcp" {
  address         = "127.0.0.1:$port"
  cluster_address = "127.0.0.1:$cluster"
  tls_disable     = true
}
listener "tcp" {
  address         = "127.0.0.1:$tls"
  cluster_address = "127.0.0.1:0"
  tls_cert_file   = "$work/tls.pem"
  tls_key_file    = "$work/tls.key"
}
storage "raft" {
  path                   = "$work/data"
  node_id                = "one"
  performance_multiplier = 1
}
END
export HOME=$work PATH=$work/bin:$PATH VAULT_ADDR=http://127.0.0.1:$port VAULT_TLS_ADDR=https://127.0.0.1:$tls VAULT_TLS_CERT=$work/tls.pem
vault server -config=server.hcl >server.log 2>&1 &
server=$!
await() { curl -fs -o /dev/null --retry 120 --retry-delay 1 --retry-all-errors "$VAULT_ADDR/v1/$1"; }
await sys/seal-status
vault operator init -key-shares=1 -key-threshold=1 -format=json >init.json
vault operator unseal "$(jq -r '.unseal_keys_b64[0]' init.json)" >/dev/null
await sys/health
VAULT_TOKEN=$(jq -r .root_token init.json)
export VAULT_TOKEN
(cd fill && bash -euo pipefail "$area/fill.sh") >values.json
vault operator raft snapshot save vault.snap
cp vault.snap "$area/vault.snap"
jq -S --slurpfile values values.json --arg version "$(vault status -format=json | jq -r .version)" \
  '{unseal_keys_b64, root_token, $version, recorded: (now | todate), values: ($values[0] // {})}' init.json >"$area/data.json"
