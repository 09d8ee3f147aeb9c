# Secrets engines. Mounts named lossy-* hold what Strongroom does not import; the others must import without a loss.
# Needs lego, PostgreSQL's programs in PG_BIN, the user nobody, and root for port 80 on loopback.
exec 3>&1 >&2
: >responses.jsonl
keep() { for p in "$@"; do vault read -format=json "$p" | jq -c --arg p "$p" '{($p): .data}' >>responses.jsonl; done; }

# KV: an upgraded mount, and secrets that several clients have changed.
vault secrets enable -path=upgraded kv
vault kv put upgraded/one a=1
vault kv enable-versioning upgraded
vault secrets enable -path=kv kv-v2
vault auth enable userpass
echo 'path "kv/*" { capabilities = ["create", "read", "update", "patch", "delete"] }' | vault policy write writer -
vault write auth/userpass/users/ann password=pw token_policies=writer
ann=$(vault write -field=token auth/userpass/login/ann password=pw)
sleep 2
vault kv put upgraded/one a=2
VAULT_TOKEN=$ann vault kv put kv/app a=1
vault kv patch kv/app b=2
vault kv put kv/app a=3
VAULT_TOKEN=$ann vault kv delete -versions=2 kv/app
vault kv metadata put -max-versions=2 -cas-required -delete-version-after=80000h kv/short
for n in 0 1 2 3; do vault kv put -cas=$n kv/short n=$n; done
VAULT_TOKEN=$ann vault kv delete kv/short
vault write kv/config cas_required=true delete_version_after=87000h max_versions=5
keep upgraded/metadata/one kv/metadata/app kv/metadata/short kv/config

# PKI: a root that was issued twice, an intermediate below it, delta CRLs and auto-tidy.
ec="key_type=ec ttl=87000h"
vault secrets enable -max-lease-ttl=87600h -allowed-response-headers={Last-Modified,Location,Replay-Nonce,Link} pki
vault write pki/root/generate/internal common_name=Root issuer_name=root key_name=root $ec
vault write pki/root/generate/existing common_name=Root issuer_name=again key_ref=root ttl=87100h
vault write -field=csr pki/intermediate/generate/internal common_name=Mid key_type=ec key_name=mid >mid.csr
vault write -field=certificate pki/root/sign-intermediate csr=@mid.csr ttl=80000h >mid.pem
mid=$(vault write -format=json pki/intermediate/set-signed certificate=@mid.pem | jq -r '.data.imported_issuers[0]')
vault patch "pki/issuer/$mid" issuer_name=mid
vault write pki/roles/web allow_any_name=true key_type=ec issuer_ref=mid max_ttl=70000h policy_identifiers=1.2.3
vault write pki/config/crl auto_rebuild=true enable_delta=true
vault write pki/config/auto-tidy enabled=true tidy_cert_store=true tidy_acme=true interval_duration=24h safety_buffer=100h
revoked=$(vault write -field=serial_number pki/issue/web common_name=gone.example.com ttl=60000h)
vault write pki/revoke serial_number="$revoked"
vault secrets enable -path=pki-acme-tidy pki
vault write pki-acme-tidy/config/auto-tidy enabled=true tidy_acme=true maintain_stored_certificate_counts=true

# ACME: an account with a binding and a certificate, a revoked account, and an unused EAB key.
vault write pki/config/cluster path="$VAULT_ADDR/v1/pki"
vault write pki/config/acme enabled=true eab_policy=always-required allowed_roles=web allowed_issuers=mid default_directory_policy=role:web max_ttl=1000h \
  challenge_permitted_ip_ranges=127.0.0.1
for name in ann bob; do
  vault write -f -format=json pki/roles/web/acme/new-eab >eab.json
  lego --path lego -s "$VAULT_ADDR/v1/pki/roles/web/acme/directory" -a -m $name@example.com -d localhost --filename $name --http --http.port 127.0.0.1:80 \
    --eab --kid "$(jq -r .data.id eab.json)" --hmac "$(jq -r .data.key eab.json)" run
done
account() { jq -r .registration.uri lego/accounts/*/"$1"@example.com/account.json; }
vault write "pki/acme/mgmt/account/keyid/$(basename "$(account bob)")" status=revoked
vault write -f -format=json pki/acme/new-eab >eab.json
vault read -format=json "pki/acme/mgmt/account/keyid/$(basename "$(account ann)")" >account.json
keep pki/issuer/{root,again,mid} pki/key/mid pki/roles/web pki/config/{acme,auto-tidy,crl} "pki/cert/$revoked"

# Database: the rotations of "pending" and of the connection "root" fail, so their write-ahead logs stay.
pg=$(mktemp -d)
chown nobody "$pg"
postgres() { (cd / && setpriv --reuid=nobody --clear-groups "${PG_BIN:-/usr/lib/postgresql/15/bin}/$1" -D "$pg/data" "${@:2}"); }
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
postgres initdb -U postgres -A trust
postgres pg_ctl -o "-p $port -h 127.0.0.1 -k $pg" -l "$pg/log" -w start
trap 'postgres pg_ctl -m immediate stop; rm -rf "$pg"' EXIT
sql() { psql -h 127.0.0.1 -p "$port" -U postgres -c "$1"; }
sql 'CREATE ROLE admin LOGIN SUPERUSER; CREATE ROLE pending LOGIN; CREATE ROLE cron LOGIN; CREATE ROLE late LOGIN'
connection="plugin_name=postgresql-database-plugin connection_url=postgresql://{{username}}:{{password}}@127.0.0.1:$port/postgres username=admin password=first"
vault secrets enable database
vault write database/config/pg $connection allowed_roles='app,pending,cron,late'
vault write database/config/root $connection root_rotation_statements='SELECT 1/0'
vault write -f database/rotate-root/root || true
vault write database/roles/app db_name=pg creation_statements='CREATE ROLE "{{name}}"'
vault write database/static-roles/pending db_name=pg username=pending rotation_period=80000h
vault write database/static-roles/cron db_name=pg username=cron rotation_schedule='0 3 * * *'
vault write database/static-roles/late db_name=pg username=late rotation_period=40s
sql 'DROP ROLE pending'
vault write -f database/rotate-role/pending || true
keep database/config/pg database/roles/app
vault secrets enable -path=lossy-database database
vault write lossy-database/config/my plugin_name=mysql-database-plugin connection_url='{{username}}:{{password}}@tcp(127.0.0.1:1)/' allowed_roles='*' verify_connection=false
vault write lossy-database/roles/app db_name=my creation_statements='CREATE USER x'

# Transit, SSH and TOTP.
vault secrets enable transit
vault write transit/config/keys disable_upsert=true
vault write transit/keys/app auto_rotate_period=80000h
for _ in 1 2 3; do vault write -f transit/keys/app/rotate; done
vault write transit/keys/app/config min_decryption_version=3 min_encryption_version=4 deletion_allowed=true
vault write transit/keys/app/trim min_available_version=2
vault secrets enable ssh
vault write ssh/config/ca key_type=ssh-ed25519
vault write ssh/roles/user key_type=ca allow_user_certificates=true allowed_users=ann allowed_extensions=permit-pty max_ttl=1h not_before_duration=0
vault write ssh/roles/otp key_type=otp default_user=ann cidr_list=10.0.0.0/8 exclude_cidr_list=10.9.0.0/16
vault secrets enable totp
vault write totp/keys/app generate=true issuer=Example account_name=ann skew=0 exported=false
keep transit/keys/app transit/config/keys ssh/roles/{user,otp} totp/keys/app

jq -n --slurpfile responses responses.jsonl --slurpfile eab eab.json --slurpfile account account.json --arg address "$VAULT_ADDR" \
  --arg ann "$(account ann)" --rawfile ann_key lego/accounts/*/ann@example.com/keys/*.key --rawfile ann_cert lego/certificates/ann.crt \
  --rawfile bob_key lego/accounts/*/bob@example.com/keys/*.key \
  --arg pending "$(vault read -field=password database/static-creds/pending)" \
  '{responses: ($responses | add), $address, $ann, $ann_key, $ann_cert, $bob_key, $pending, eab_id: $eab[0].data.id, eab_key: $eab[0].data.key, account: $account[0].data}' >&3
