# A cluster with a little of everything that an import must stage: secrets, policies, tokens, an identity and overdue work.
{
  vault secrets enable -path=secret kv-v2
  until vault kv put secret/app password=imported; do sleep 1; done # the mount upgrades itself first
  vault policy write app - <<<'path "secret/data/app" { capabilities = ["read"] }'
  vault write sys/policies/password/long policy='length = 20 rule "charset" { charset = "abcdef" }'
  vault write auth/token/roles/app allowed_policies=app
  vault auth enable userpass
  vault write auth/userpass/users/ann password=tr0ub4dor token_policies=app
  vault auth tune -max-lease-ttl=876000h token
} >/dev/null
jq -n --arg app "$(vault token create -policy=app -ttl=876000h -field=token)" \
  --arg login "$(vault login -no-store -field=token -method=userpass username=ann password=tr0ub4dor)" '{$app, $login}'
