"""Fills Vault for fill.sh, and prints what Vault responded."""
import base64, http.server, json, os, ssl, subprocess, threading, urllib.error, urllib.request

ROOT, YEAR = os.environ["VAULT_TOKEN"], 365 * 86400
out = {"tokens": {}, "reads": {}, "wrapped": {}, "leases": {}, "logins": {}}


def call(method, path, body=None, token=ROOT, wrap=False, cert=None, may_fail=False):
    address, tls = os.environ["VAULT_ADDR"], None
    if cert:
        address, tls = os.environ["VAULT_TLS_ADDR"], ssl.create_default_context(cafile=os.environ["VAULT_TLS_CERT"])
        tls.load_cert_chain(cert + ".pem", cert + ".key")
    headers = {"X-Vault-Token": token, **({"X-Vault-Wrap-TTL": "1h"} if wrap else {})}
    request = urllib.request.Request(f"{address}/v1/{path}", json.dumps(body).encode() if body else None, headers, method=method)
    try:
        response = urllib.request.urlopen(request, context=tls)
        text, kind = response.read().decode(), response.headers["Content-Type"]
        return json.loads(text or "{}") if kind == "application/json" else {"content_type": kind, "body": text}
    except urllib.error.HTTPError as e:
        if not may_fail:
            raise SystemExit(f"{path}: {e.read()}")


def post(path, /, **body):
    return call("POST", path, body)


def stored(path, /, **body):
    """Writes an object that the test reads back."""
    post(path, **body)
    out["reads"][path] = call("GET", path)["data"]


def enable(path, kind, **config):
    post("sys/auth/" + path, type=kind, config=config)


def create(path="create", parent=ROOT, **body):
    return call("POST", "auth/token/" + path, {"policies": ["app"], **body}, parent)["auth"]["client_token"]


def login(path, cert=None, **body):
    return call("POST", f"auth/{path}", body, "", cert=cert)["auth"]["client_token"]


def token(name, make, then=lambda: None, cert=None):
    """Keeps one token untouched, and records how Vault renews its twin after then() has run."""
    kept, twin = make(), make()
    then()
    renewal = call("POST", "auth/token/renew", {"token": twin, "increment": YEAR}, cert=cert, may_fail=True)
    lookup = call("POST", "auth/token/lookup", {"token": kept}, may_fail=True)
    out["tokens"][name] = {"token": kept, "lookup": lookup and lookup["data"], "renewal": renewal["auth"]["lease_duration"] if renewal else 0, "cert": cert}
    return kept


def raw(prefix, matches):
    """Finds a stored record, to put it into a state that otherwise lasts only a moment."""
    for name in call("LIST", "sys/raw/" + prefix)["data"]["keys"]:
        record = json.loads(call("GET", f"sys/raw/{prefix}{name}")["data"]["value"])
        if matches(record):
            return f"sys/raw/{prefix}{name}", record


def token_record(client_token):
    accessor = post("auth/token/lookup", token=client_token)["data"]["accessor"]
    return raw("sys/token/id/", lambda t: t["accessor"] == accessor)


def edit(found, **changes):
    post(found[0], value=json.dumps({**found[1], **changes}))


def jwt(**claims):
    def encode(b): return base64.urlsafe_b64encode(b).rstrip(b"=")
    text = encode(b'{"alg":"RS256"}') + b"." + encode(json.dumps({"aud": ["vault"], "nbf": 1500000000, "exp": 4000000000, **claims}).encode())
    return (text + b"." + encode(subprocess.check_output(["openssl", "dgst", "-sha256", "-sign", "jwt.key"], input=text))).decode()


class Mock(http.server.BaseHTTPRequestHandler):
    """Kubernetes' TokenReview, and a CRL distribution point."""
    def respond(self, body):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.respond(json.dumps({"status": {"authenticated": True, "audiences": ["vault"], "user": {"username": "system:serviceaccount:ns:app", "uid": "u1"}}}).encode())

    def do_GET(self):
        self.respond(subprocess.check_output(["openssl", "crl", "-in", "crl.pem", "-outform", "DER"]))

    def log_message(self, *_):
        pass


mock = http.server.HTTPServer(("127.0.0.1", 0), Mock)
threading.Thread(target=mock.serve_forever, daemon=True).start()
MOCK = f"http://127.0.0.1:{mock.server_port}"
post("sys/policies/acl/app", policy='path "pki/issue/*" { capabilities = ["update"] }\npath "auth/token/create" { capabilities = ["update"] }')

# The token store.
post("sys/auth/token/tune", max_lease_ttl="20000h")
token("plain", lambda: create(ttl="1h", meta={"a": "ü"}))
token("explicit maximum", lambda: create(ttl="1h", explicit_max_ttl="5h"))
token("not renewable", lambda: create(ttl="1h", renewable=False))
token("periodic", lambda: create("create-orphan", period="3h"))
token("period above the maximum", lambda: create(period="30000h"))
token("limited uses", lambda: create(ttl="1h", num_uses=3))
token("batch", lambda: create(ttl="1h", type="batch", meta={"a": "b"}))
stored("auth/token/roles/periodic", period="4h", bound_cidrs=["127.0.0.1/32"])
token("periodic role", lambda: create("create/periodic"))
stored("auth/token/roles/capped", token_explicit_max_ttl="6h", path_suffix="v1-suffix", token_num_uses=9, orphan=True, allowed_policies_glob=["a*"])
token("role with an explicit maximum", lambda: create("create/capped", ttl="1h"))
token("own maximum below the role's", lambda: create("create/capped", ttl="1h", explicit_max_ttl="2h"))
post("auth/token/roles/changed", token_period="4h")
token("role whose period changed", lambda: create("create/changed"), lambda: post("auth/token/roles/changed", token_period="2h"))
post("auth/token/roles/bare", renewable=True)
token("own period, with a role", lambda: create("create/bare", period="2h"))
post("auth/token/roles/gone", token_period="4h")
token("deleted token role", lambda: create("create/gone"), lambda: call("DELETE", "auth/token/roles/gone"))
parent = create(ttl="1h")
token("parent's record missing", lambda: create(parent=parent, ttl="1h"), lambda: call("DELETE", token_record(parent)[0]))
out["cubbyholes"] = [create(id="chosen-id", ttl="1h"), create(ttl="1h")]
for t in out["cubbyholes"]:
    call("POST", "cubbyhole/deep/note", {"a": "b"}, t)

# AppRole.
enable("approle", "approle", max_lease_ttl="10000h")
def approle(role, **secret):
    return {"role_id": call("GET", f"auth/approle/role/{role}/role-id")["data"]["role_id"], "secret_id": post(f"auth/approle/role/{role}/secret-id", **secret)["data"]["secret_id"]}
stored("auth/approle/role/app", token_policies="app", token_ttl="1h")
stored("auth/approle/role/legacy", policies="app", period="2h", bound_cidr_list="127.0.0.0/8")
stored("auth/approle/role/local", local_secret_ids=True, secret_id_num_uses=2, secret_id_ttl="1h", token_max_ttl="3h", token_ttl="1h")
token("approle", lambda: login("approle/login", **approle("app", metadata='{"k":"v"}')))
token("approle, periodic", lambda: login("approle/login", **approle("legacy")))
token("approle, with a maximum", lambda: login("approle/login", **approle("local")))
post("auth/approle/role/gone", token_ttl="1h")
token("approle, deleted role", lambda: login("approle/login", **approle("gone")), lambda: call("DELETE", "auth/approle/role/gone"))
out["logins"] = {"local": approle("local"), "far": approle("app", cidr_list="10.0.0.0/8"), "bound": approle("app", token_bound_cidrs="127.0.0.1/32")}
login("approle/login", **out["logins"]["local"])

# Userpass.
enable("userpass", "userpass")
stored("auth/userpass/users/ann", password="pw", policies="app", ttl="1h", max_ttl="7h", bound_cidrs="127.0.0.1/32")
token("userpass", lambda: login("userpass/login/Ann", password="pw"))
post("auth/userpass/users/bob", password="pw", token_policies="app")
token("userpass, changed policies", lambda: login("userpass/login/bob", password="pw"), lambda: post("auth/userpass/users/bob", token_policies="other"))

# JWT, with an external group.
enable("jwt", "jwt")
stored("auth/jwt/config", jwt_validation_pubkeys=[open("jwt.pub").read()])
jwt_role = dict(role_type="jwt", bound_audiences="vault", user_claim="sub", groups_claim="groups", claim_mappings={"ref": "ref"})
stored("auth/jwt/role/ci", **jwt_role, policies="app", ttl="1h", max_ttl="8h", num_uses=50, bound_cidrs="127.0.0.1/32", clock_skew_leeway=-1)
post("auth/jwt/role/gone", **jwt_role)
def external_group(mount, name):
    group = post("identity/group", name=mount, type="external", policies="from-group")["data"]["id"]
    post("identity/group-alias", name=name, canonical_id=group, mount_accessor=call("GET", "sys/auth/" + mount)["data"]["accessor"])
external_group("jwt", "builders")
job = jwt(sub="job", groups=["builders"], ref="main")
token("jwt", lambda: login("jwt/login", role="ci", jwt=job))
token("jwt, deleted role", lambda: login("jwt/login", role="gone", jwt=job), lambda: call("DELETE", "auth/jwt/role/gone"))

# Kubernetes.
enable("kubernetes", "kubernetes")
stored("auth/kubernetes/config", kubernetes_host=MOCK, kubernetes_ca_cert=open("ca.pem").read(), disable_local_ca_jwt=True)
pod_role = dict(bound_service_account_names="app", bound_service_account_namespaces="ns", audience="vault")
stored("auth/kubernetes/role/app", **pod_role, policies="app", ttl="1h", max_ttl="9h", bound_cidrs="127.0.0.1/32")
pod = jwt(sub="system:serviceaccount:ns:app", **{"kubernetes.io": {"namespace": "ns", "serviceaccount": {"name": "app", "uid": "u1"}}})
token("kubernetes", lambda: login("kubernetes/login", role="app", jwt=pod))
for name in "gone", "changed":
    post("auth/kubernetes/role/" + name, **pod_role, token_ttl="1h")
token("kubernetes, deleted role", lambda: login("kubernetes/login", role="gone", jwt=pod), lambda: call("DELETE", "auth/kubernetes/role/gone"))
token("kubernetes, changed role", lambda: login("kubernetes/login", role="changed", jwt=pod), lambda: post("auth/kubernetes/role/changed", token_period="2h", token_policies="other"))

# Certificates.
out["certs"] = {name: open(name + ".pem").read() for name in ("web", "other", "revoked")}
enable("cert", "cert")
stored("auth/cert/config", enable_identity_alias_metadata=True, ocsp_cache_size=50)
stored("auth/cert/certs/web", certificate=open("ca.pem").read(), allowed_organizations="Ours", policies="app", ttl="1h", max_ttl="10h", bound_cidrs="127.0.0.1/32")
stored("auth/cert/certs/ocsp", certificate=open("ca.pem").read(), allowed_common_names="none", ocsp_enabled=True, ocsp_max_retries=2, ocsp_this_update_max_age="1h", ocsp_servers_override=MOCK)
stored("auth/cert/crls/list", crl=open("crl.pem").read())
token("cert", lambda: login("cert/login", "web", name="web"), cert="web")

# LDAP, with and without an account that searches.
people = dict(url=os.environ["LDAP_URL"], userdn="ou=people,dc=example,dc=com", userattr="uid", groupdn="ou=groups,dc=example,dc=com", token_ttl="1h", token_max_ttl="11h")
for mount, account in {"ldap": dict(binddn="cn=reader,dc=example,dc=com", bindpass="Secret-1-reader"), "ldap-direct": dict(enable_samaccountname_login=True)}.items():
    enable(mount, "ldap")
    stored(f"auth/{mount}/config", **people, **account)
    stored(f"auth/{mount}/groups/engineers", policies="app")
    stored(f"auth/{mount}/users/ada", policies="own", groups="local")
    external_group(mount, "Engineers")
    token(mount, lambda: login(f"{mount}/login/Ada", password="Secret-1-ada"))

# What this server cannot import, below auth/lossy-.
enable("lossy-cert", "cert")
post("auth/lossy-cert/certs/web", certificate=open("ca.pem").read())
post("auth/lossy-cert/crls/fetched", url=MOCK)
enable("lossy-ldap", "ldap")
post("auth/lossy-ldap/config", **people)
post("auth/lossy-ldap/groups/two%20%20spaces", policies="deny")
enable("lossy-rotation", "ldap")
post("auth/lossy-rotation/config", **people, schema="ad", password_policy="long")
enable("lossy-approle", "approle")
post("auth/lossy-approle/role/tagged", alias_metadata={"team": "a"})
post("auth/lossy-approle/role/tagged/secret-id")

# Wrapped responses.
post("sys/mounts/kv", type="kv")
post("kv/a", b="c", ttl="1h")
post("sys/mounts/pki", type="pki")
post("pki/root/generate/internal", common_name="ca", key_type="ec", ttl="700h")
post("pki/roles/leased", allow_any_name=True, generate_lease=True, key_type="ec", ttl="5h")
def wrapped(name, method, path, body=None, rewrap=False):
    kept, twin = (call(method, path, body, wrap=True)["wrap_info"]["token"] for _ in range(2))
    if rewrap:
        kept, twin = (post("sys/wrapping/rewrap", token=t)["wrap_info"]["token"] for t in (kept, twin))
    out["wrapped"][name] = {"token": kept, "lookup": post("sys/wrapping/lookup", token=kept)["data"], "response": post("sys/wrapping/unwrap", token=twin)}
wrapped("secret", "GET", "kv/a")
wrapped("rewrapped", "GET", "kv/a", rewrap=True)
wrapped("list", "LIST", "kv/")
wrapped("data", "POST", "sys/wrapping/wrap", {"a": 1})
wrapped("role ID", "GET", "auth/approle/role/app/role-id")
wrapped("token", "POST", "auth/token/create", {"policies": ["app"], "ttl": "1h"})
wrapped("login", "POST", "auth/userpass/login/ann", {"password": "pw"})
wrapped("policy", "GET", "sys/policy/app")
wrapped("raw", "GET", "pki/ca/pem")

# Leases of certificates, whose revocation the test can see without a database. It imports a minute after the recording.
def lease(name, owner):
    issued = call("POST", "pki/issue/leased", {"common_name": "a"}, owner)
    out["leases"][name] = {"id": issued["lease_id"], "serial": issued["data"]["serial_number"], "token": owner}
    return raw("sys/expire/id/pki/issue/leased/", lambda l: l["lease_id"] == issued["lease_id"])
lease("live", create(ttl="2h"))
out["batch_parent"] = create(ttl="2h")
lease("batch", create(parent=out["batch_parent"], type="batch", ttl="1h"))
edit(lease("irrevocable", ROOT), expire_time="2020-01-01T00:00:00Z", revokeErr="unreachable")
owner = create(ttl="2h")
lease("token not imported", owner)
lease("parent not imported", create(parent=owner, ttl="3h"))
edit(token_record(owner), inline_policy='path "x" { capabilities = ["deny"] }')
owner = create(ttl="2h")
lease("token being revoked", owner)
lease("parent being revoked", create(parent=owner, ttl="2h"))
edit(token_record(owner), num_uses=-1)
owner = create(ttl="50s")
lease("token expired", owner)
lease("parent expired", create(parent=owner, ttl="2h"))
print(json.dumps(out))
