# The responses of a Vault for `operator import -from`: every path of its OpenAPI document that can be read and written, and every list.
# Whatever is named held* has a restriction that cannot be copied.
exec 3>&1 >&2
write() { vault write -f "$@" >/dev/null; }
accessor() { vault read -field=accessor "sys/auth/$1"; }

for type in approle cert jwt kubernetes ldap userpass; do vault auth enable $type; done
for type in cert ldap userpass; do vault auth enable -path=held-$type $type; done
for type in database kubernetes ldap ssh totp transit; do vault secrets enable $type; done
vault secrets enable -max-lease-ttl=87600h -allowed-response-headers={Location,Replay-Nonce,Link} pki
vault secrets enable -path=kv kv-v2
vault auth tune -user-lockout-threshold=3 -user-lockout-duration=1h userpass
vault auth tune -max-lease-ttl=100h -default-lease-ttl=2h token

echo 'path "kv/*" { capabilities = ["read"] }' | vault policy write reader -
echo 'path "kv/data/top" { capabilities = ["read"], mfa_methods = ["code"] }' | vault policy write held -
echo "path \"kv/data/{{identity.entity.aliases.$(accessor userpass).name}}\" { capabilities = [\"deny\"] }" | vault policy write templated -
printf 'length = 20\nrule "charset" { charset = "abcdef" }' | write sys/policies/password/short policy=-
write sys/quotas/config enable_rate_limit_response_headers=true rate_limit_exempt_paths=sys/health
write sys/quotas/rate-limit/all rate=10000
write sys/config/cors allowed_origins=https://example.com
write sys/config/auditing/request-headers/x-trace hmac=true
write sys/config/ui/headers/X-Banner values=test

write pki/root/generate/internal common_name=Root key_type=ec ttl=87000h
write pki/roles/web allowed_domains=example.com allow_subdomains=true key_type=ec max_ttl=80000h
write pki/revoke serial_number="$(vault write -field=serial_number pki/issue/web common_name=a.example.com)"
write pki/config/urls issuing_certificates=http://ca.example.com/ca
write pki/config/cluster path=https://vault.example.com/v1/pki
write pki/config/acme enabled=true allowed_roles=web default_directory_policy=role:web eab_policy=always-required
write pki/config/auto-tidy enabled=true tidy_cert_store=true interval_duration=24h
write pki/acme/new-eab
vault read -field=certificate pki/cert/ca >ca.pem
vault read -field=certificate pki/cert/crl >crl.pem
write transit/config/keys disable_upsert=true
write transit/cache-config size=50
write transit/keys/shut
write ssh/config/ca key_type=ssh-ed25519
write ssh/roles/otp key_type=otp default_user=ann cidr_list=10.0.0.0/8
write ssh/roles/user key_type=ca allow_user_certificates=true allowed_users=ann
write ssh/config/zeroaddress roles=otp
write totp/keys/app generate=true issuer=Example account_name=ann
write kv/config cas_required=true
vault kv put -cas=0 kv/app a=1
for plugin in postgresql mysql; do
  write database/config/$plugin plugin_name=$plugin-database-plugin connection_url='postgresql://{{username}}:{{password}}@127.0.0.1:1/app' username=u password=p \
    allowed_roles=$plugin root_rotation_statements='SELECT 1' verify_connection=false
  write database/roles/$plugin db_name=$plugin creation_statements='CREATE ROLE "{{name}}"'
done

write auth/approle/role/app token_policies=reader secret_id_bound_cidrs=10.0.0.0/8
write auth/approle/role/held token_policies=reader,held
write auth/token/roles/app allowed_policies=reader token_period=1h
write auth/token/roles/held allowed_policies_glob='hel*'
for mount in cert held-cert; do write auth/$mount/certs/app certificate=@ca.pem token_policies=reader allowed_common_names=a.example.com; done
write auth/cert/crls/root crl=@crl.pem
write auth/held-cert/crls/held url="$VAULT_ADDR/v1/pki/crl/pem"
write auth/jwt/config jwt_validation_pubkeys="$(openssl x509 -in ca.pem -pubkey -noout)"
write auth/jwt/role/app role_type=jwt user_claim=sub bound_subject=app token_policies=reader
echo '{"role_type":"jwt","user_claim":"sub","bound_subject":"app","alias_metadata":{"team":"a"}}' | write auth/jwt/role/held -
write auth/kubernetes/config kubernetes_host=https://kubernetes.invalid kubernetes_ca_cert=@ca.pem disable_local_ca_jwt=true
write auth/kubernetes/role/app bound_service_account_names=app bound_service_account_namespaces=app
for mount in ldap held-ldap; do write auth/$mount/config url=ldaps://directory.invalid userdn=dc=example token_policies=reader; done
write auth/ldap/groups/ops policies=reader
write auth/held-ldap/groups/held policies=held
for mount in userpass held-userpass; do write auth/$mount/users/ann password=pw token_policies=reader token_bound_cidrs=127.0.0.1; done

entity() { vault write -field=id identity/entity name="$1" policies="${2:-reader}"; }
ann=$(entity ann)
write identity/entity-alias name=ann canonical_id="$ann" mount_accessor="$(accessor userpass)"
entity held-by-policy held
inner=$(vault write -field=id identity/group name=inner member_entity_ids="$(entity held-by-group)")
outer=$(vault write -field=id identity/group name=outer member_group_ids="$inner")
method=$(vault write -field=method_id identity/mfa/method/totp issuer=Example)
write identity/mfa/login-enforcement/held mfa_method_ids="$method" auth_method_accessors="$(accessor held-userpass)" identity_group_ids="$outer" identity_entity_ids="$(entity held-by-id)"
write identity/oidc/config issuer=https://vault.example.com
write identity/oidc/key/app allowed_client_ids='*' algorithm=ES256
write identity/oidc/role/app key=app ttl=1h
write identity/oidc/scope/team template='{"team":{{identity.entity.metadata.team}}}'
write identity/oidc/assignment/ann entity_ids="$ann"
write identity/oidc/client/app key=app assignments=ann redirect_uris=https://app.example.com/ id_token_ttl=1h
write identity/oidc/provider/main issuer=https://vault.example.com allowed_client_ids='*' scopes_supported=team

python3 - >&3 <<'END'
import json, os, re, urllib.error, urllib.request

def get(path):
    request = urllib.request.Request(f"{os.environ['VAULT_ADDR']}/v1/{path}", headers={"X-Vault-Token": os.environ["VAULT_TOKEN"]})
    try:
        return json.load(urllib.request.urlopen(request))
    except (urllib.error.HTTPError, ValueError):
        return {}

responses = {"auth/token/lookup-self": {}}

def record(path):
    if data := get(path).get("data"):
        data.pop("key_info", None)
        responses[path] = data
    return data or {}

def expand(template):
    if not (match := re.search(r"/\{\w+\}", template)):
        return [template]
    folder, rest = template[:match.start()], template[match.end():]
    listed = {"kv/data": "kv/metadata", "pki/issuer": "pki/issuers", "pki/key": "pki/keys"}.get(folder, folder)
    return [path for name in record(listed + "?list=true").get("keys", []) for path in expand(f"{folder}/{name}{rest}")]

skipped = re.compile(r"sys/(raw|init|generate|rekey|internal|storage|wrapping|loggers|plugins|policy/|replication|sealwrap)|auth/token/(lookup|accessors)|identity/(persona|alias)|"
                     r".*/(callback|authorize|userinfo)$|.*approle/role/.*\}/(?!role-id|secret-id/$)|totp/code|(kubernetes|ldap)/|pki/(.*/)?acme/(?!mgmt)")
for template, operations in get("sys/internal/specs/openapi")["paths"].items():
    if skipped.match(template := template[1:]) or "get" not in operations:
        continue
    if template.endswith("/"):
        for path in expand(template[:-1]):
            record(path + "?list=true")
    elif "post" in operations or "delete" in operations:
        for path in expand(template):
            record(path)
for path in ["sys/auth", "sys/mounts", "sys/auth/userpass/tune", "sys/auth/token/tune", "sys/config/auditing/request-headers", "sys/auth/approle/tune", "sys/auth/ldap/tune"]:
    record(path)
print(json.dumps(responses))
END
