#!/bin/bash
# Records a real Vault with an awskms seal: record-awskms.sh PATH_OF_VAULT PATH_OF_MOTO_SERVER
# Both run in a new network namespace that has only loopback, so nothing can reach AWS. That needs root.
#
# awskms.tar.gz      The only node's directory.
# awskms.snap        Its snapshot.
# awskms.json        The output of "operator init".
# awskms-keys.json   The plaintext of each data key that moto encrypted, by its ciphertext. moto's own key is lost when it exits.
set -eu
[ -n "${ISOLATED-}" ] || exec unshare --net env -i ISOLATED=1 PATH="$PATH" "$0" "$@"
VAULT=$(readlink -f "$1") MOTO=$(readlink -f "$2") OUT=$(dirname "$(readlink -f "$0")") WORK=$(mktemp -d)
export HOME=$WORK AWS_EC2_METADATA_DISABLED=true VAULT_ADDR=http://127.0.0.1:18200
cd "$WORK"
trap 'kill $(jobs -p) 2>/dev/null || true; wait; rm -rf "$WORK"' EXIT
ip link set lo up

retry() { for _ in $(seq 400); do "$@" >/dev/null 2>&1 && return; sleep 0.3; done; echo "failed: $*" >&2; exit 1; }
kms() { # OPERATION JSON
  curl -sf http://127.0.0.1:5000 -d "$2" -H "X-Amz-Target: TrentService.$1" -H 'Content-Type: application/x-amz-json-1.1' \
    -H 'Authorization: AWS4-HMAC-SHA256 Credential=test/20000101/eu-west-1/kms/aws4_request, SignedHeaders=host, Signature=0'
}

"$MOTO" -H 127.0.0.1 -p 5000 >moto.log 2>&1 &
retry kms ListKeys '{}'
key=$(kms CreateKey '{"Description":"unseal"}' | jq -r .KeyMetadata.KeyId)
kms CreateAlias "{\"AliasName\":\"alias/unseal\",\"TargetKeyId\":\"$key\"}" >/dev/null
mkdir data
cat >vault.hcl <<END
api_addr = "$VAULT_ADDR"
cluster_addr = "https://127.0.0.1:18201"
disable_mlock = true
listener "tcp" {
  address = "127.0.0.1:18200"
  tls_disable = true
}
storage "raft" { path = "$WORK/data" }
seal "awskms" {
  endpoint = "http://127.0.0.1:5000"
  region = "eu-west-1"
  kms_key_id = "alias/unseal"
  access_key = "test"
  secret_key = "test"
}
END
"$VAULT" server -config=vault.hcl >vault.log 2>&1 &
server=$!
retry curl -s "$VAULT_ADDR/v1/sys/health"
"$VAULT" operator init -format=json >"$OUT/awskms.json"
VAULT_TOKEN=$(jq -r .root_token "$OUT/awskms.json")
export VAULT_TOKEN
retry "$VAULT" secrets enable kv
"$VAULT" write kv/early value=early
"$VAULT" operator raft snapshot save "$OUT/awskms.snap"
kill $server
wait $server || true
tar -C data --owner=0 --group=0 --sort=name -c . | gzip -9n >"$OUT/awskms.tar.gz"

# moto's ciphertext of a data key has 96 bytes, and starts with the ID of the KMS key.
python3 -c '
import base64, re, sys
for blob in set(re.findall(b"(?=(" + sys.argv[1].encode() + b".{60}))", open("data/vault.db", "rb").read(), re.S)):
    print(base64.b64encode(blob).decode())' "$key" | while read -r blob; do
  kms Decrypt "{\"CiphertextBlob\":\"$blob\"}" | jq --arg blob "$blob" '{($blob): .Plaintext}'
done | jq -sS add >"$OUT/awskms-keys.json"
