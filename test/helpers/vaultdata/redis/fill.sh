# A connection to Redis with a rotated root password, a static role and a live lease. Needs Debian's redis-tools.
# Prints the server's users with their password hashes, so that a test can start a server in the same state.
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
printf '%s\n' 'user vault on >first +@admin' 'user app on >first ~app:* +get' >users.acl
(exec -a redis-server redis-check-rdb --bind 127.0.0.1 --port "$port" --aclfile "$PWD/users.acl" --save '' >redis.log) &
trap 'kill $!' EXIT
for _ in $(seq 100); do redis-cli -p "$port" ping >/dev/null 2>&1 && break; sleep 0.1; done
{
  vault secrets enable database
  vault write database/config/cache plugin_name=redis-database-plugin host=127.0.0.1 port="$port" tls=false username=vault password=first allowed_roles='*'
  vault write -f database/rotate-root/cache
  vault write database/roles/reader db_name=cache creation_statements='["~cache:*","+get"]' default_ttl=1h
  vault write database/roles/default db_name=cache
  vault write database/static-roles/app db_name=cache username=app rotation_period=24h
} >&2
creds=$(vault read -format=json database/creds/reader)
jq -n --argjson creds "$creds" --arg static "$(vault read -field=password database/static-creds/app)" --arg users "$(redis-cli -p "$port" acl list | grep -v '^user default ')" \
  '{lease: $creds.lease_id, username: $creds.data.username, password: $creds.data.password, $static, $users}'
