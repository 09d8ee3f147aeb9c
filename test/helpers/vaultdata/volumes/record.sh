#!/bin/bash
# Records the data directories in this directory with a real Vault, on loopback: record.sh PATH_OF_VAULT
#
# crashed-0, -1, -2   Three Raft nodes. Node 2 stopped before kv/late was written. The other two were killed as soon as
#                     node 0 had acknowledged kv/last, so node 1 has that write in its Raft log only.
# restarted-0, -1, -2 The same nodes after Vault ran again and wrote kv/again.
# other               The only node of another cluster.
# transit             The only node of a cluster with a transit seal. transit-key is a backup of the seal's key.
# file, file-again    storage "file", before and after kv/again was written.
# empty               A Raft node that was never initialized.
# NAME.json           The output of "operator init".
set -eu
VAULT=$(readlink -f "$1") OUT=$(dirname "$(readlink -f "$0")") WORK=$(mktemp -d)
export HOME=$WORK
cd "$WORK"
declare -A PID PORT
trap 'kill -9 "${PID[@]}" 2>/dev/null || true; rm -rf "$WORK"' EXIT

port() { python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])'; }
at() { local name=$1; shift; VAULT_ADDR=http://127.0.0.1:${PORT[$name]} "$VAULT" "$@"; }
retry() { for _ in $(seq 200); do "$@" >/dev/null 2>&1 && return; sleep 0.3; done; echo "failed: $*" >&2; exit 1; }
configure() { # NAME STORAGE [MORE]
  local cluster; cluster=$(port); PORT[$1]=$(port); mkdir "$1"
  cat >"$1.hcl" <<END
api_addr = "http://127.0.0.1:${PORT[$1]}"
cluster_addr = "https://127.0.0.1:$cluster"
disable_mlock = true
listener "tcp" {
  address = "127.0.0.1:${PORT[$1]}"
  cluster_address = "127.0.0.1:$cluster"
  tls_disable = true
}
storage "$2" { path = "$WORK/$1" }
${3-}
END
}
start() { "$VAULT" server -config="$1.hcl" >>"$1.log" 2>&1 & PID[$1]=$!; retry curl -s "http://127.0.0.1:${PORT[$1]}/v1/sys/health"; }
stop() { for n; do kill "${PID[$n]}" 2>/dev/null || true; done; for n; do wait "${PID[$n]}" || true; unset "PID[$n]"; done; }
unseal() { for key in $(jq -r '.unseal_keys_b64[:3][]' "$OUT/$2.json"); do at "$1" operator unseal "$key" >/dev/null; done; }
found() { # NODE NAME
  start "$1"; at "$1" operator init -format=json >"$OUT/$2.json"; unseal "$1" "$2"
  VAULT_TOKEN=$(jq -r .root_token "$OUT/$2.json"); export VAULT_TOKEN
  retry at "$1" secrets enable kv
  at "$1" write kv/early value=early
  at "$1" write kv/deleted value=deleted
  at "$1" status -format=json | jq '{cluster_name, cluster_id}' | jq -s add "$OUT/$2.json" - >status.json
  mv status.json "$OUT/$2.json"
}
save() { tar -C "$1" --owner=0 --group=0 --sort=name -c . | gzip -9n >"$OUT/$2.tar.gz"; }
voters() { [ "$(at n0 operator raft list-peers | grep -c true)" = 3 ]; }

for n in n0 n1 n2; do configure $n raft; done
found n0 raft
for n in n1 n2; do start $n; at $n operator raft join "http://127.0.0.1:${PORT[n0]}"; unseal $n raft; done
retry voters
sleep 2
stop n2
at n0 write kv/late value=late
at n0 delete kv/deleted
sleep 1
python3 - "${PORT[n0]}" "${PID[n0]}" "${PID[n1]}" <<'END'
import os, sys, urllib.request as r
r.urlopen(r.Request(f"http://127.0.0.1:{sys.argv[1]}/v1/kv/last", b'{"value":"last"}', {"X-Vault-Token": os.environ["VAULT_TOKEN"]}))
for pid in sys.argv[2:]:
    os.kill(int(pid), 9)
END
stop n0 n1
for i in 0 1 2; do save n$i crashed-$i; done
for n in n0 n1 n2; do start $n; unseal $n raft; done
retry at n0 write kv/again value=again
sleep 8
kill -9 "${PID[@]}"
stop n0 n1 n2
for i in 0 1 2; do save n$i restarted-$i; done

configure empty raft; start empty; stop empty; save empty empty

configure file file; found file file; stop file; save file file
start file; unseal file file; retry at file write kv/again value=again; stop file; save file file-again

configure other raft; found other other
at other secrets enable transit
at other write transit/keys/seal exportable=true allow_plaintext_backup=true >/dev/null
at other read -field=backup transit/backup/seal >"$OUT/transit-key"
configure transit raft "seal \"transit\" {
  address = \"http://127.0.0.1:${PORT[other]}\"
  token = \"$VAULT_TOKEN\"
  mount_path = \"transit\"
  key_name = \"seal\"
}"
found transit transit
stop transit; save transit transit
stop other; save other other
