# Names with capitals and slashes, and rules that restrict in less obvious ways. It prints what Vault responds to each of its clients.
{
  vault secrets enable -path=s kv
  vault secrets enable -path=rootca kv
  for path in prod/app/x prod/other/x t/x wrapped; do vault kv put "s/$path" a=1; done
  vault write sys/quotas/config enable_rate_limit_response_headers=true
  vault write sys/quotas/rate-limit/ca path=rootca/ rate=2 interval=1h
  vault write sys/policies/password/Capital policy='length = 21 rule "charset" { charset = "ab" }'
  vault write auth/token/roles/Ops period=5m
  vault write auth/token/roles/ops period=700h
  vault write auth/token/roles/alias allowed_entity_aliases='*'
  name="{{identity.entity.aliases.$(vault auth list -format=json | jq -r '."token/".accessor').name}}"
  rules() { # NAME, then paths and capabilities in turns
    local policy=$1; shift
    printf 'path "%s" { capabilities = [%s] }\n' "$@" | vault policy write "$policy" -
  }
  rules deny 's/prod/*' '"read"' "s/$name/*" '"deny"'
  rules narrow 's/*' '"read", "update"' "s/$name/*" '"read"'
  rules empty 's/*' '"read"' 's/{{identity.entity.metadata.empty}}t/*' '"deny"'
  vault policy write wrap - <<<'path "s/wrapped" { capabilities = ["read"], max_wrapping_ttl = "5m" }'
  for policy in deny narrow empty wrap; do
    declare "$policy=$(vault token create -role=alias -entity-alias=prod/app -policy=$policy -field=token)"
  done
  vault write "identity/entity/id/$(vault token lookup -format=json "$deny" | jq -r .data.entity_id)" metadata=empty=
} >/dev/null
send() { curl -s -H "X-Vault-Token: $1" -X "$2" -d '{"a":2}' "$VAULT_ADDR/v1/$3" "${@:4}"; }
for policy in deny narrow empty wrap; do
  for method in GET POST; do
    for path in s/prod/app/x s/prod/other/x s/t/x s/wrapped; do
      jq -n --arg policy $policy --arg token "${!policy}" --arg method $method --arg path $path \
        --argjson status "$(send "${!policy}" $method $path -o /dev/null -w '%{http_code}')" '{$policy, $token, $method, $path, $status}'
    done
  done
done | jq -s --arg ops "$(vault token create -role=Ops -policy=default -field=token)" \
  --arg jwt "$(send "$VAULT_TOKEN" POST sys/wrapping/wrap -H 'X-Vault-Wrap-TTL: 1h' -H 'X-Vault-Wrap-Format: jwt' | jq -r .wrap_info.token)" '{requests: ., $ops, $jwt}'
