# The server's own restrictions and settings. It prints what Vault allowed.
exec 3>&1 >&2
out() { jq -n --arg k "$1" --arg v "$2" '{($k): $v}' >>values; }
accessor() { vault read -field=accessor "sys/auth/$1"; }
user() { # MOUNT NAME [ENTITY PARAMETERS]: creates a user with an entity, and prints the entity's ID
  local id; id=$(vault write -field=id identity/entity name="$2" "${@:3}")
  vault write "auth/$1/users/$2" password=pw token_policies=wide >&2
  vault write identity/entity-alias name="$2" canonical_id="$id" mount_accessor="$(accessor "$1")" >&2
  echo "$id"
}
vault secrets enable -path=kv kv
for key in open closed coded deep/closed 'star/*/x' star/a/x; do vault write "kv/$key" a=b; done
vault auth enable userpass
vault auth enable approle
vault auth enable -path=site -local userpass
vault auth enable -path=strict userpass
vault auth tune -user-lockout-threshold=2 -user-lockout-duration=1h userpass
vault secrets enable ldap
vault secrets enable -path=k8s kubernetes
vault secrets enable -path=generic generic

# Policies that Vault accepts and Strongroom's API does not.
vault policy write wide - <<<'path "kv/*" { capabilities = ["read"] }
path "kv/closed" { capabilities = ["read"] }'
vault policy write odd - <<<'path "kv/coded" {
  capabilities = ["read"]
  mfa_methods  = ["phone"]
}
path "kv/closed" { capabilities = ["deny"] }
path "kv/deep/*" { capabilities = ["deny"] }
path "kv/star/*/x" { capabilities = ["deny"] }'
vault policy write starred - <<<'path "kv/star/*/x" { capabilities = ["read"] }
path "kv/open" { capabilities = ["read"] }'
out service "$(vault token create -field=token -policy=wide -policy=odd)"
out batch "$(vault token create -field=token -policy=wide -policy=odd -type=batch)"
out starred "$(vault token create -field=token -policy=starred)"
inner=$(vault write -field=id identity/group name=inner member_entity_ids="$(user userpass nested)")
vault write identity/group name=/org/outer policies=odd member_group_ids="$inner"
for token in $(jq -r '.[]' values) "$(vault write -field=token auth/userpass/login/nested password=pw)"; do
  for key in open closed coded deep/closed 'star/*/x' star/a/x; do
    if VAULT_TOKEN=$token vault read "kv/$key" >/dev/null 2>&1; then printf '%s ' "$key"; fi
  done >>readable
  echo >>readable
done
out readable "$(cat readable)"

# Names of policies that do not exist.
vault token create -policy=of-token
vault write auth/userpass/users/dangling password=pw token_policies=of-user
vault write auth/token/roles/globbed allowed_policies_glob='of-role-*'
vault write identity/entity name=dangling policies=of-entity
vault write identity/group name=dangling policies=of-group

user userpass off disabled=true
user userpass locked
vault write auth/userpass/users/slashed password=pw
vault write identity/entity-alias name=slashed mount_accessor="$(accessor userpass)" canonical_id="$(vault write -field=id identity/entity name=a/b)"
out local_entity "$(user site eve)"
for _ in 1 2 3; do vault write auth/userpass/login/locked password=wrong || true; done

# Login MFA. Ada's secret is older than the method's settings, and Bob's was destroyed.
method=$(vault write -field=method_id identity/mfa/method/totp method_name=phone issuer=Example algorithm=SHA256 digits=8 period=45 skew=0 key_size=10 qr_size=0 max_validation_attempts=3)
ada=$(user strict ada)
bob=$(user userpass bob)
out ada_url "$(vault write -field=url identity/mfa/method/totp/admin-generate method_id="$method" entity_id="$ada")"
out bob_url "$(vault write -field=url identity/mfa/method/totp/admin-generate method_id="$method" entity_id="$bob")"
vault write identity/mfa/method/totp/admin-destroy method_id="$method" entity_id="$bob"
vault write "identity/mfa/method/totp/$method" method_name=phone issuer=Example algorithm=SHA512 period=60 max_validation_attempts=4
vault write identity/mfa/login-enforcement/by-mount mfa_method_ids="$method" auth_method_accessors="$(accessor strict)"
vault write identity/mfa/login-enforcement/by-others mfa_method_ids="$method" auth_method_types=approle identity_entity_ids="$bob" \
  identity_group_ids="$(vault write -field=id identity/group name=guarded member_entity_ids="$(user userpass cy)")"
out method "$method"

vault write sys/config/cors allowed_origins=https://app.example.com allowed_headers=X-Mine
vault write sys/config/ui/headers/X-Frame-Options values=DENY
vault write sys/config/auditing/request-headers/X-Trace hmac=true
vault write sys/config/auditing/request-headers/Authorization hmac=false
vault write sys/quotas/config absolute_rate_limit_exempt_paths=sys/leader rate_limit_exempt_paths=sys/health
vault write identity/oidc/provider/main issuer=https://vault.example.com
vault audit enable -path=plain -description="it's ours" file file_path=discard hmac_accessor=false
vault audit enable -path=xml -local file file_path=stdout format=jsonx
out hash "$(vault write -field=hash sys/audit-hash/plain input=hello)"
for path in "identity/mfa/method/totp/$method" identity/mfa/login-enforcement/by-{mount,others} identity/oidc/provider/main sys/config/cors \
  sys/config/auditing/request-headers/X-Trace sys/config/ui/headers/X-Frame-Options sys/policies/acl/odd identity/entity/name/eve; do
  vault read -format=json "$path" | jq --arg path "$path" '{($path): .data}'
done | jq -s '{responses: add}' >>values
jq -s add values >&3
