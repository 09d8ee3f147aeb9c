#!/usr/bin/env bash
# Records data directories and sealed snapshots of real Vault servers on loopback: VAULT=FILE OLD_VAULT=FILE ./record.sh
# VAULT is a current version, OLD_VAULT is 1.1.3. keys.json gets the keys. The clusters hold nobody's data.
set -euo pipefail
out=$(dirname "$(readlink -f "$0")")
new=$(readlink -f "${VAULT:?}") old=$(readlink -f "${OLD_VAULT:?}")
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$work"' EXIT
cd "$work"
export HOME=$work
read -r port cluster kms < <(python3 -c 'import socket
all = [socket.create_server(("127.0.0.1", 0)) for _ in range(3)]
print(*(s.getsockname()[1] for s in all))')

vault() { "$new" "$@"; }
await() { curl -fs -o /dev/null --retry 120 --retry-delay 1 --retry-all-errors "$VAULT_ADDR/v1/$1"; }
start() { # PROGRAM BACKEND DIRECTORY [SEALS]
  mkdir -p "$3"
  cat >server.hcl <<END
api_addr      = "http://127.0.0.1:$port"
cluster_addr  = "https://127.0.0.1:$cluster"
disable_mlock = true
listener "tcp" {
  address         = "127.0.0.1:$port"
  cluster_address = "127.0.0.1:$cluster"
  tls_disable     = true
}
storage "$2" {
  path                   = "$work/$3"
  performance_multiplier = "1"
}
${4-}
END
  "$1" server -config=server.hcl >>server.log 2>&1 &
  server=$!
  await sys/seal-status
}
stop() { kill "$server" && wait "$server"; }
transit() { printf 'seal "transit" {\naddress="http://127.0.0.1:%s"\ntoken="root"\nmount_path="transit/"\nkey_name="%s"\ndisabled="%s"\n}\n' "$kms" "$1" "${2-false}"; }
init() {
  curl -fs -X PUT -d '{"secret_shares":3,"secret_threshold":2}' "$VAULT_ADDR/v1/sys/init" >init.json
  VAULT_TOKEN=$(jq -r .root_token init.json)
  keys=$(jq -c .keys_base64 init.json)
}
unseal() { for key in $(jq -r '.[:2][]' <<<"$keys"); do vault operator unseal "$@" "$key"; done; await sys/health; }
rekey() { # rekey|rekey-recovery-key
  api() { curl -fs -X PUT -H "X-Vault-Token: $VAULT_TOKEN" -d "$2" "$VAULT_ADDR/v1/sys/$1"; }
  nonce=$(api "$1/init" '{"secret_shares":4,"secret_threshold":2}' | jq -r .nonce)
  for key in $(jq -r '.[:2][]' <<<"$keys"); do api "$1/update" "{\"key\":\"$key\",\"nonce\":\"$nonce\"}" >rekey.json; done
  keys=$(jq -c .keys_base64 rekey.json)
}
fill() { vault secrets enable kv && vault write kv/a v=1; }
note() { jq -n --arg name "$1" --argjson keys "$keys" --arg root "$VAULT_TOKEN" '{($name): ({$keys, $root} + $ARGS.named | del(.name))}' "${@:2}" >>notes.json; }
pack() { tar -C "$1" --owner=0 --group=0 --sparse -c . | gzip -9n >"$out/$2.tgz" && note "${@:2}"; }
snap() { vault operator raft snapshot save "$1.snap" && cp "$1.snap" "$out/" && note "$1"; }

"$new" server -dev -dev-no-store-token -dev-root-token-id=root -dev-listen-address="127.0.0.1:$kms" >kms.log 2>&1 &
export VAULT_ADDR=http://127.0.0.1:$kms VAULT_TOKEN=root
await sys/health
vault secrets enable transit
for name in first second; do
  vault write transit/keys/$name exportable=true allow_plaintext_backup=true
  vault read -format=json transit/backup/$name | jq "{\"transit-key-$name\": .data}" >>notes.json
done
VAULT_ADDR=http://127.0.0.1:$port

# Raft. behind.tgz has the same log with a vault.db from before the last writes, as a follower can have.
start "$new" raft raft; init; unseal; fill
vault write kv/deleted v=1
stop
cp -a raft behind
start "$new" raft raft; unseal
vault write kv/a v=2
vault delete kv/deleted
vault write kv/z v=3
stop
pack raft raft
cp raft/raft/raft.db behind/raft/
pack behind behind

# One cluster through every seal migration.
start "$new" raft raft "$(transit first)"; unseal -migrate
rekey rekey-recovery-key
snap transit
stop
start "$new" raft raft "$(transit first true && transit second)" && unseal -migrate
snap transit-again
stop
start "$new" raft raft "$(transit second true)"; unseal -migrate
snap shamir-again
stop

# The file backend, with names whose order as files is not their order as keys.
start "$new" file file; init; unseal; fill
for name in a/b a-b a0 _u _d/e Z x x1 x.temp 'sp ace%2f' ü; do vault write "kv/$name" v=1; done
stop
pack file file

# Vault 1.1.3, which has no stored root key, and the same data after an upgrade and a rekey.
start "$old" file old; init; unseal; fill
vault secrets enable -path=secret -version=2 kv
vault auth enable userpass
vault auth enable approle
vault secrets enable transit
vault secrets enable pki
vault policy write reader - <<<'path "secret/data/*" { capabilities = ["read"] }
path "kv/*" { policy = "read" }'
vault write auth/userpass/users/ann password=pw policies=reader ttl=1h bound_cidrs=127.0.0.1/32
vault write auth/userpass/users/far password=pw policies=reader bound_cidrs=192.0.2.0/24
vault write auth/approle/role/app policies=reader period=2h
vault write -f transit/keys/k
vault write pki/root/generate/internal common_name=old ttl=700h key_type=ec key_bits=256
vault write pki/roles/web allowed_domains=example.com allow_subdomains=true max_ttl=1h key_type=ec key_bits=256
vault auth tune -max-lease-ttl=876000h token
for v in 1 2; do vault write secret/data/app - <<<"{\"data\":{\"v\":\"$v\"}}"; done
vault write -field=token auth/userpass/login/ann password=pw
values=(--arg token "$(vault token create -field=token -policy=reader -ttl=800000h)"
  --arg role_id "$(vault read -field=role_id auth/approle/role/app/role-id)"
  --arg secret_id "$(vault write -f -field=secret_id auth/approle/role/app/secret-id)"
  --arg ciphertext "$(vault write -field=ciphertext transit/encrypt/k plaintext=aGk=)")
stop
pack old 1.1.3 "${values[@]}"
start "$new" file old; unseal
rekey rekey
stop
pack old 1.1.3-upgraded "${values[@]}"

# Vault 1.1.3 under a transit seal, and after it migrated to unseal keys.
start "$old" file sealed "$(transit first)"
curl -fs -X PUT -d '{"secret_shares":1,"secret_threshold":1,"stored_shares":1,"recovery_shares":3,"recovery_threshold":2}' "$VAULT_ADDR/v1/sys/init" >init.json
VAULT_TOKEN=$(jq -r .root_token init.json) keys=$(jq -c .recovery_keys_base64 init.json)
await sys/health; fill
stop
pack sealed 1.1.3-transit
start "$old" file sealed "$(transit first true)"; unseal -migrate
stop
pack sealed 1.1.3-shamir-again

jq -S -s add notes.json >"$out/keys.json"
