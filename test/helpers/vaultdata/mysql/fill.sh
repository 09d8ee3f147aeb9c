# The database engine with MariaDB: a live lease, a static role, a rotated root password, and a connection with TLS settings.
# Needs Debian's mariadb-server-core.
exec 3>&1 >&2
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
mkdir data
options=(--no-defaults "--datadir=$PWD/data" "--user=$(id -un)" --skip-name-resolve --innodb-log-file-size=4M)
printf 'CREATE DATABASE mysql;\nUSE mysql;\nSET @auth_root_socket=NULL;\n' | cat - /usr/share/m*/m*_system_tables{,_data}.sql | mariadbd "${options[@]}" --bootstrap
printf '%s;\n' "CREATE USER keeper IDENTIFIED BY 'first'" 'GRANT ALL ON *.* TO keeper WITH GRANT OPTION' 'CREATE USER app' >setup.sql
mariadbd "${options[@]}" --bind-address=127.0.0.1 "--port=$port" "--socket=$PWD/socket" "--init-file=$PWD/setup.sql" &
trap "kill $!; wait" EXIT

url="{{username}}:{{password}}@tcp(127.0.0.1:$port)/"
vault secrets enable database
for _ in $(seq 60); do
  vault write database/config/my plugin_name=mysql-database-plugin connection_url="$url?parseTime=true" username=keeper password=first allowed_roles='*' && break
  sleep 1
done
vault write -f database/rotate-root/my
vault write database/roles/reader db_name=my default_ttl=1h \
  creation_statements="CREATE USER '{{name}}'@'127.0.0.%' IDENTIFIED BY '{{password}}'; GRANT SELECT ON *.* TO '{{name}}'@'127.0.0.%';"
vault write database/static-roles/app db_name=my username=app rotation_period=24h
vault read -format=json database/creds/reader >lease.json

openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key.pem -out cert.pem -subj /CN=db
vault write database/config/tls plugin_name=mysql-aurora-database-plugin connection_url="$url" username=keeper password=first verify_connection=false \
  tls_ca=@cert.pem tls_certificate_key="$(cat cert.pem key.pem)" tls_server_name=db tls_skip_verify=true max_open_connections=2

mount=$(vault read -field=uuid sys/mounts/database)
jq --arg static "$(vault read -field=password database/static-creds/app)" \
  --arg root "$(vault read -field=value "sys/raw/logical/$mount/config/my" | jq -r .connection_details.password)" \
  '{lease: .lease_id, user: .data.username, $static, $root}' lease.json >&3
