# An ordinary cluster, with the bookkeeping that daily use leaves. Its import must report no loss.
exec 3>&1 >&2
vault audit enable file file_path=stdout
vault secrets enable -path=secret kv-v2
vault secrets enable -path=gone kv
vault auth enable userpass
vault write sys/internal/counters/config enabled=enable
vault policy write app - <<<'path "secret/*" { capabilities = ["read"] }'
vault write auth/userpass/users/ann password=pw token_policies=app
token=$(vault write -field=token auth/userpass/login/ann password=pw)
vault write auth/userpass/login/ann password=wrong || true
vault kv put secret/app a=b
vault kv put gone/app a=b
vault secrets disable gone
VAULT_TOKEN=$token vault kv get secret/app
VAULT_TOKEN=$token vault write cubbyhole/note a=b
vault token revoke "$(vault token create -field=token)"
for path in internal/ui/mounts internal/ui/resultant-acl internal/ui/feature-flags internal/ui/authenticated-messages ${ACTIVITY-internal/counters/activity} \
  internal/counters/activity/monthly internal/counters/tokens version-history activation-flags billing/overview locked-users quotas/config; do
  VAULT_FORMAT=json vault read "sys/$path" >/dev/null || true
done
vault read identity/oidc/.well-known/keys
vault write -f auth/token/tidy
vault operator rotate
vault write sys/rotate/config interval=720h
vault operator raft autopilot set-config -min-quorum=3
vault operator raft snapshot save earlier.snap
vault operator seal
vault operator unseal "$(jq -r '.unseal_keys_b64[0]' ../init.json)"
curl -fs -o /dev/null --retry 60 --retry-delay 1 --retry-all-errors "$VAULT_ADDR/v1/sys/health"
sleep 70 # periodic jobs run once a minute
jq -n --arg hash "$(vault write -field=hash sys/audit-hash/file input=hello)" '{$hash}' >&3
