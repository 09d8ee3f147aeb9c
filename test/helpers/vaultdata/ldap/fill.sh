# The ldap secrets engine, against Debian's slapd. The entries are those of test/helpers/ldaptest.
port=$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
base=dc=example,dc=com people=ou=people,dc=example,dc=com
mkdir db
cat >conf <<END
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
directory $PWD/db
suffix $base
access to attrs=userPassword by anonymous auth by dn.exact=cn=manager,$base write
access to * by dn.exact=cn=manager,$base write
END
{
  printf 'dn: %s\nobjectClass: dcObject\nobjectClass: organization\ndc: example\no: Example\n\n' $base
  printf 'dn: %s\nobjectClass: organizationalUnit\nou: people\n\n' $people
  printf 'dn: cn=manager,%s\nobjectClass: person\ncn: manager\nsn: manager\nuserPassword: first\n\n' $base
  for uid in ada bob pending shared; do printf 'dn: uid=%s,%s\nobjectClass: inetOrgPerson\nuid: %s\ncn: x\nsn: x\n\n' $uid $people $uid; done
} | /usr/sbin/slapadd -f conf
/usr/sbin/slapd -f conf -h ldap://127.0.0.1:$port -d none >slapd.log 2>&1 &
slapd=$!
trap 'kill $slapd 2>/dev/null || true' EXIT
until (: </dev/tcp/127.0.0.1/$port) 2>/dev/null; do sleep 0.1; done
raw() { vault read -field=value "sys/raw/logical/$(vault read -field=uuid sys/mounts/ldap)/$1"; }
{
  vault write sys/policies/password/digits policy='length = 30
rule "charset" { charset = "0123456789" }'
  vault secrets enable ldap
  # That the roles below are created shows that Vault does not use userfilter.
  vault write ldap/config url=ldap://127.0.0.1:$port binddn=cn=manager,$base bindpass=first userdn=$people userattr=uid \
    userfilter='(&({{.UserAttr}}={{.Username}})(cn=nobody))' password_policy=digits request_timeout=20s
  vault write -f ldap/rotate-root
  vault write ldap/static-role/ada username=ada rotation_period=876000h
  vault write -f ldap/rotate-role/ada
  vault write ldap/static-role/team/bob username=robert dn=uid=bob,$people rotation_period=876000h skip_import_rotation=true
  vault write ldap/static-role/pending username=pending rotation_period=876000h
  vault write ldap/library/pool service_account_names=shared
  vault write -f ldap/library/pool/check-out
  vault write ldap/role/temporary deletion_ldif="dn: cn={{.Username}},$people
changetype: delete" creation_ldif="dn: cn={{.Username}},$people
objectClass: person
cn: {{.Username}}
sn: x"
  vault read ldap/creds/temporary
  vault secrets enable openldap
  vault write openldap/config url=ldaps://127.0.0.1:$port binddn=manager bindpass=first upndomain=example.com userdn=$people schema=ad length=20
  vault secrets enable -path=mainframe ldap
  vault write mainframe/config url=ldap://127.0.0.1:$port binddn=cn=manager,$base bindpass=first userdn=$people schema=racf
  kill $slapd
  wait $slapd || true
  vault write -f ldap/rotate-role/pending || true # leaves a password in the write-ahead log
} >&2
wal=$(vault list -format=json "sys/raw/logical/$(vault read -field=uuid sys/mounts/ldap)/wal" | jq -r '.[0]')
jq -n --arg bindpass "$(raw config | jq -r .LDAP.bindpass)" --arg pending "$(raw "wal/$wal" | jq -r .data.new_password)" \
  --arg password "$(vault read -field=password ldap/static-cred/ada)" --arg last_password "$(vault read -field=last_password ldap/static-cred/ada)" '$ARGS.named'
