# Tokens and logins of every kind, with Vault's own responses to them. Needs slapd, openssl and Python.
key() { openssl req -new -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$1.key" "${@:2}" 2>/dev/null; }
key ca -x509 -subj /CN=ca -days 3650 -out ca.pem
for name in web other revoked; do
  key $name -subj /CN=web/O=Ours | openssl x509 -req -CA ca.pem -CAkey ca.key -days 3650 -out $name.pem \
    -extfile <(echo 'extendedKeyUsage=clientAuth') 2>/dev/null
done
printf '[ca]\ndefault_ca=c\n[c]\ndatabase=index\ndefault_md=sha256\ndefault_crl_days=3650\n' >ca.conf
: >index
openssl ca -config ca.conf -cert ca.pem -keyfile ca.key -revoke revoked.pem 2>/dev/null
openssl ca -config ca.conf -cert ca.pem -keyfile ca.key -gencrl -out crl.pem 2>/dev/null
openssl genrsa -out jwt.key 2048 2>/dev/null
openssl rsa -in jwt.key -pubout -out jwt.pub 2>/dev/null

# The same people as in test/helpers/ldaptest.
mkdir ldap
cat >slapd.conf <<END
include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/inetorgperson.schema
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
directory $PWD/ldap
suffix dc=example,dc=com
END
entry() { printf '%s\n' "dn: $1dc=example,dc=com" "${@:2}" ''; }
{
  entry '' 'objectClass: dcObject' 'objectClass: organization' 'dc: example' 'o: Example'
  for unit in people groups; do entry ou=$unit, 'objectClass: organizationalUnit' "ou: $unit"; done
  entry cn=reader, 'objectClass: person' 'cn: reader' 'sn: reader' 'userPassword: Secret-1-reader'
  entry uid=ada,ou=people, 'objectClass: inetOrgPerson' 'uid: ada' 'cn: Ada' 'sn: Lovelace' 'userPassword: Secret-1-ada'
  entry cn=Engineers,ou=groups, 'objectClass: groupOfNames' 'cn: Engineers' 'member: uid=ada,ou=people,dc=example,dc=com'
} | /usr/sbin/slapadd -f slapd.conf
LDAP_URL=ldap://127.0.0.1:$(python3 -c 'import socket; print(socket.create_server(("127.0.0.1", 0)).getsockname()[1])')
/usr/sbin/slapd -f slapd.conf -h "$LDAP_URL" -d none >slapd.log 2>&1 &
trap "kill $!" EXIT
LDAP_URL=$LDAP_URL python3 "$(dirname "${BASH_SOURCE[0]}")/fill.py"
