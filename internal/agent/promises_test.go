package agent_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"
	"github.com/pquerna/otp"
	"github.com/pquerna/otp/totp"

	"github.com/strongroom/strongroom/internal/agent"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// TestPromisesHoldThroughACache sends the threat model's promises about tokens and logins through a caching proxy and agent.
func TestPromisesHoldThroughACache(t *testing.T) {
	for name, main := range map[string]program{"proxy": agent.Proxy, "agent": agent.Main} {
		t.Run(name, func(t *testing.T) {
			p := startCachingProxy(t, main)
			for _, part := range []struct {
				name string
				run  func(*testing.T, *cachingProxy)
			}{
				{"a repeated login keeps its token and leases", testRepeatedLogin},
				{"a second cache does not revoke the first one's token", testChainedCaches},
				{"a rate limit does not cost a login its token", testRateLimitedLogin},
				{"a password alone does not satisfy MFA, and codes work once", testSecondFactor},
				{"a lockout stops the right password", testLockout},
				{"credentials that the server refuses get no token", testRefusedCredentials},
				{"a login gets the role's current limits", testNarrowedRole},
				{"a response unwraps once", testUnwrapOnce},
				{"a one-time password is issued once", testOneTimePassword},
				{"a token that the server refuses gets nothing", testRefusedToken},
				{"the auto-auth token is checked too", testRefusedAutoAuthToken},
				{"a revoked token or certificate is not served", testRevokedResponse},
				{"use limits count", testUseLimit},
				{"what is not served is still renewed", testRenewedButNotServed},
				{"an outage serves only what the server accepted", testCacheInAnOutage}, // seals the server
			} {
				t.Run(part.name, func(t *testing.T) { part.run(t, p) })
			}
		})
	}
}

type object = map[string]any

// cachingProxy is a proxy or agent that adds no token. The server trusts its X-Forwarded-For header.
type cachingProxy struct {
	*testEnv
	address string
}

func startCachingProxy(t *testing.T, main program) *cachingProxy {
	c := cluster.NewWith(t, cluster.Options{Patience: 3, Listener: `x_forwarded_for_authorized_addrs = "127.0.0.1/32"
		x_forwarded_for_reject_not_present = false`})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}

	p := &cachingProxy{fillTestEnv(t, c), freeport.Addr(t)}
	p.write(t, "sys/auth/userpass", object{"type": "userpass"})
	p.write(t, "sys/policies/acl/wide", object{"policy": `
		path "pki/*" { capabilities = ["update"] }
		path "ssh/*" { capabilities = ["update"] }
		path "team/pki/*" { capabilities = ["update"] }
		path "auth/token/create*" { capabilities = ["update", "sudo"] }`})

	t.Setenv("VAULT_MAX_RETRIES", "1") // for a quick error from the sealed server
	p.listen(t, main, p.configure(t, "}"))
	return p
}

// listen starts a proxy or agent with a cache on p's address.
func (p *cachingProxy) listen(t *testing.T, main program, config string) {
	listener := filepath.Join(t.TempDir(), "listener.hcl")
	writeFile(t, listener, fmt.Sprintf("cache {}\nlistener \"tcp\" {\naddress = %q\ntls_disable = true\n}", p.address))
	startProgram(t, main, "-config="+config, "-config="+listener)

	poll.Within(t, poll.Timeout, func() error {
		conn, err := net.Dial("tcp", p.address)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}

// another starts a second proxy for the same server. config is HCL.
func (p *cachingProxy) another(t *testing.T, config string) *cachingProxy {
	file := filepath.Join(t.TempDir(), "proxy.hcl")
	writeFile(t, file, config)

	second := &cachingProxy{p.testEnv, freeport.Addr(t)}
	second.listen(t, agent.Proxy, file)
	return second
}

// withAutoAuth starts a second proxy, which adds a token of this test's role to each request.
func (p *cachingProxy) withAutoAuth(t *testing.T, settings object) *cachingProxy {
	dir := t.TempDir()
	for name, value := range p.role(t, settings).body {
		writeFile(t, filepath.Join(dir, name), value.(string))
	}

	return p.another(t, fmt.Sprintf(`vault { address = %q }
		api_proxy { use_auto_auth_token = true }
		auto_auth {
			method "approle" {
				config = { role_id_file_path = "%[2]s/role_id", secret_id_file_path = "%[2]s/secret_id" }
			}
		}`, p.Nodes[0].Addr, dir))
}

// request is a write through the proxy.
type request struct {
	path, token string
	body        object
	header      map[string]string
	from        net.IP // nil means 127.0.0.1
}

type reply struct {
	api.Secret
	status int
	isHit  bool
}

func (r reply) token() string {
	if r.Auth == nil {
		return ""
	}
	return r.Auth.ClientToken
}

func (p *cachingProxy) send(t *testing.T, r request) reply {
	t.Helper()
	body, err := json.Marshal(r.body)
	if err != nil {
		t.Fatal(err)
	}
	out, err := http.NewRequestWithContext(t.Context(), http.MethodPut, "http://"+p.address+"/v1/"+r.path, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	out.Header.Set("X-Vault-Token", r.token)
	for name, value := range r.header {
		out.Header.Set(name, value)
	}

	dialer := &net.Dialer{LocalAddr: &net.TCPAddr{IP: r.from}}
	response, err := (&http.Transport{DialContext: dialer.DialContext, DisableKeepAlives: true}).RoundTrip(out)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()

	got := reply{status: response.StatusCode, isHit: response.Header.Get("X-Cache") == "HIT"}
	if got.status == http.StatusOK {
		if err := json.NewDecoder(response.Body).Decode(&got.Secret); err != nil {
			t.Fatal(err)
		}
	}
	return got
}

// miss expects a new token or secret.
func (p *cachingProxy) miss(t *testing.T, r request) reply {
	t.Helper()
	got := p.send(t, r)
	if got.status >= 300 || got.isHit {
		t.Fatalf("%s: want a success from the server, got status %d, hit %t", r.path, got.status, got.isHit)
	}
	return got
}

// cached sends r twice, and expects the same response.
func (p *cachingProxy) cached(t *testing.T, r request) reply {
	t.Helper()
	first := p.miss(t, r)
	if second := p.send(t, r); !second.isHit || second.RequestID != first.RequestID {
		t.Fatalf("%s is not cached: status %d", r.path, second.status)
	}
	return first
}

func (p *cachingProxy) refused(t *testing.T, r request) {
	t.Helper()
	if got := p.send(t, r); got.status < 400 {
		t.Errorf("%s: want an error, got status %d, hit %t", r.path, got.status, got.isHit)
	}
}

func uniqueName(t *testing.T) string {
	return strings.ToLower(strings.NewReplacer("/", "-", ",", "").Replace(t.Name()[max(0, len(t.Name())-40):]))
}

// user creates a user for this test, and returns her login.
func (p *cachingProxy) user(t *testing.T, mount string) request {
	t.Helper()
	password := object{"password": "correct horse"}
	p.write(t, "auth/"+mount+"/users/"+uniqueName(t), object{"password": "correct horse", "token_policies": "wide"})
	return request{path: "auth/" + mount + "/login/" + uniqueName(t), body: password}
}

// role creates or changes this test's role, and returns a login with a new secret ID.
func (p *cachingProxy) role(t *testing.T, settings object) request {
	t.Helper()
	role := "auth/approle/role/" + uniqueName(t)
	p.write(t, role, object{"role_id": uniqueName(t), "token_policies": "wide"})
	if settings != nil {
		p.write(t, role, settings)
	}

	secretID := p.write(t, role+"/secret-id", nil).Data["secret_id"]
	return request{path: "auth/approle/login", body: object{"role_id": uniqueName(t), "secret_id": secretID}}
}

func certificate(token string) request {
	return request{path: "pki/issue/web", token: token, body: object{"common_name": "proxy.test"}}
}

func (p *cachingProxy) countTokens(t *testing.T) int {
	t.Helper()
	list, err := p.root.Logical().List("auth/token/accessors")
	if err != nil {
		t.Fatal(err)
	}
	return len(list.Data["keys"].([]any))
}

func testRepeatedLogin(t *testing.T, p *cachingProxy) {
	poll.Until(t, "the auto-auth login", func() bool { return p.countTokens(t) == 2 })
	for _, login := range []request{p.user(t, "userpass"), p.role(t, nil)} {
		before := p.countTokens(t)
		p.cached(t, certificate(p.cached(t, login).token()))
		if added := p.countTokens(t) - before; added != 1 {
			t.Errorf("%s: two logins left %d tokens, want 1", login.path, added)
		}
	}

	t.Run("without the default policy", func(t *testing.T) {
		p.cached(t, certificate(p.cached(t, p.role(t, object{"token_no_default_policy": true})).token()))
	})
	t.Run("with a policy that denies lookups", func(t *testing.T) {
		p.write(t, "sys/policies/acl/blind", object{"policy": `path "auth/token/lookup-self" { capabilities = ["deny"] }`})
		issue := certificate(p.cached(t, p.role(t, object{"token_policies": "wide,blind"})).token())
		p.miss(t, issue)
		p.cached(t, issue)
	})
	t.Run("batch token", func(t *testing.T) {
		p.cached(t, certificate(p.cached(t, p.role(t, object{"token_type": "batch"})).token()))
	})
	t.Run("in a namespace", func(t *testing.T) {
		p.write(t, "sys/namespaces/team", nil)
		p.write(t, "team/sys/mounts/pki", object{"type": "pki"})
		p.write(t, "team/pki/root/generate/internal", object{"common_name": "Team", "key_type": "ec"})
		p.write(t, "team/pki/roles/web", object{"allow_any_name": true, "generate_lease": true, "max_ttl": "1h", "key_type": "ec"})
		p.write(t, "team/sys/policies/acl/wide", object{"policy": `path "pki/*" { capabilities = ["update"] }`})
		p.write(t, "team/sys/auth/userpass", object{"type": "userpass"})
		p.write(t, "team/auth/userpass/users/ada", object{"password": "correct horse", "token_policies": "wide"})

		login := request{path: "team/auth/userpass/login/ada", body: object{"password": "correct horse"}}
		for _, token := range []string{p.cached(t, login).token(), p.miss(t, p.role(t, nil)).token()} {
			inPath, inHeader := certificate(token), certificate(token)
			inPath.path = "team/" + inPath.path
			inHeader.header = map[string]string{"X-Vault-Namespace": "team"}
			p.cached(t, inPath)
			p.cached(t, inHeader)

			p.write(t, "auth/token/revoke", object{"token": token})
			p.refused(t, inPath)
			p.refused(t, inHeader)
		}

		issue := certificate(p.miss(t, login).token())
		issue.path = "team/" + issue.path
		p.cached(t, issue)
		if _, err := p.root.Logical().Delete("sys/namespaces/team"); err != nil {
			t.Fatal(err)
		}
		p.refused(t, issue)
		p.refused(t, login)
	})
}

func testChainedCaches(t *testing.T, p *cachingProxy) {
	front := p.another(t, fmt.Sprintf(`vault { address = "http://%s" }`, p.address))
	front.cached(t, certificate(front.cached(t, p.role(t, nil)).token()))
}

func testRateLimitedLogin(t *testing.T, p *cachingProxy) {
	login := p.role(t, nil)
	token := p.miss(t, login).token()

	p.write(t, "sys/quotas/rate-limit/logins", object{"path": "auth/approle/", "rate": 1, "interval": "1h"})
	poll.Until(t, "the rate limit", func() bool { return p.send(t, login).status == http.StatusTooManyRequests })
	if _, err := p.root.Logical().Delete("sys/quotas/rate-limit/logins"); err != nil {
		t.Fatal(err)
	}

	if got := p.send(t, login); got.token() != token {
		t.Errorf("the login got status %d, and not its earlier token", got.status)
	}
}

func testSecondFactor(t *testing.T, p *cachingProxy) {
	p.write(t, "sys/auth/people", object{"type": "userpass"})
	login := p.user(t, "people")
	entity := p.cached(t, login).Auth.EntityID

	method := p.write(t, "identity/mfa/method/totp", object{"issuer": "Test"}).Data["method_id"].(string)
	enrolled := p.write(t, "identity/mfa/method/totp/admin-generate", object{"method_id": method, "entity_id": entity})
	p.write(t, "identity/mfa/login-enforcement/people", object{"mfa_method_ids": method, "identity_entity_ids": entity})
	key, err := otp.NewKeyFromURL(enrolled.Data["url"].(string))
	if err != nil {
		t.Fatal(err)
	}
	code := func(at time.Time) string {
		code, err := totp.GenerateCode(key.Secret(), at)
		if err != nil {
			t.Fatal(err)
		}
		return code
	}
	passwordAlone := func() (requestID string) {
		t.Helper()
		got := p.miss(t, login)
		if got.token() != "" {
			t.Fatal("the password alone got a token")
		}
		return got.Auth.MFARequirement.MFARequestID
	}
	passwordAlone()

	withCode, withWrongCode := login, login
	withCode.header = map[string]string{"X-Vault-MFA": method + ":" + code(time.Now())}
	withWrongCode.header = map[string]string{"X-Vault-MFA": method + ":wrong"}
	p.miss(t, withCode)
	p.refused(t, withCode)
	p.refused(t, withWrongCode)

	payload := object{method: []string{code(time.Now().Add(30 * time.Second))}}
	validate := request{path: "sys/mfa/validate", body: object{"mfa_request_id": passwordAlone(), "mfa_payload": payload}}
	p.miss(t, validate)
	p.refused(t, validate)
}

func testLockout(t *testing.T, p *cachingProxy) {
	login := p.user(t, "userpass")
	p.cached(t, login)
	for range 5 {
		p.refused(t, request{path: login.path, body: object{"password": "a guess"}})
	}
	p.refused(t, login)
}

func testRefusedCredentials(t *testing.T, p *cachingProxy) {
	t.Run("changed password", func(t *testing.T) {
		login := p.user(t, "userpass")
		p.cached(t, login)
		p.write(t, "auth/userpass/users/"+uniqueName(t)+"/password", object{"password": "another horse"})
		p.refused(t, login)
	})
	t.Run("used secret ID", func(t *testing.T) {
		login := p.role(t, object{"secret_id_num_uses": 1})
		p.miss(t, login)
		p.refused(t, login)
	})
	t.Run("expired secret ID", func(t *testing.T) {
		login := p.role(t, object{"secret_id_ttl": "2s"})
		p.miss(t, login)
		poll.Until(t, "a refusal", func() bool { return p.send(t, login).status >= 400 })
	})
	t.Run("another address", func(t *testing.T) {
		login := p.role(t, object{"secret_id_bound_cidrs": "127.0.0.1/32"})
		p.cached(t, login)
		login.from = net.IPv4(127, 0, 0, 2)
		p.refused(t, login)
	})
}

func testNarrowedRole(t *testing.T, p *cachingProxy) {
	login := p.role(t, nil)
	p.cached(t, login)

	p.write(t, "auth/approle/role/"+uniqueName(t), object{"token_policies": "default"})
	p.refused(t, certificate(p.cached(t, login).token()))

	for _, limit := range []object{
		{"token_max_ttl": "1h"}, {"token_explicit_max_ttl": "2h"}, {"token_bound_cidrs": "127.0.0.0/8"}, {"token_num_uses": 5},
	} {
		p.write(t, "auth/approle/role/"+uniqueName(t), limit)
		p.miss(t, login)
	}
}

// wrap returns a request that unwraps the response to a write by the root token.
func (p *cachingProxy) wrap(t *testing.T, path string, body object) request {
	t.Helper()
	wrapped := p.miss(t, request{path: path, token: p.Keys.Root, body: body, header: map[string]string{"X-Vault-Wrap-TTL": "1m"}})
	return request{path: "sys/wrapping/unwrap", token: p.miss(t, p.role(t, nil)).token(), body: object{"token": wrapped.WrapInfo.Token}}
}

func testUnwrapOnce(t *testing.T, p *cachingProxy) {
	for _, unwrap := range []request{
		p.wrap(t, "auth/token/create", object{"policies": "app"}),
		p.wrap(t, "pki/issue/web", object{"common_name": "proxy.test"}),
	} {
		p.miss(t, unwrap)
		p.refused(t, unwrap)
	}
}

func testOneTimePassword(t *testing.T, p *cachingProxy) {
	p.write(t, "sys/mounts/ssh", object{"type": "ssh"})
	p.write(t, "ssh/roles/ops", object{"key_type": "otp", "default_user": "ops", "cidr_list": "10.0.0.0/8"})

	issue := request{path: "ssh/creds/ops", token: p.miss(t, p.role(t, nil)).token(), body: object{"ip": "10.0.0.1"}}
	for range 2 {
		p.write(t, "ssh/verify", object{"otp": p.miss(t, issue).Data["key"]})
	}
}

func testRefusedToken(t *testing.T, p *cachingProxy) {
	for name, spoil := range map[string]func(*testing.T, *api.SecretAuth, *request){
		"revoked at the server": func(t *testing.T, auth *api.SecretAuth, _ *request) {
			p.write(t, "auth/token/revoke", object{"token": auth.ClientToken})
		},
		"disabled entity": func(t *testing.T, auth *api.SecretAuth, _ *request) {
			p.write(t, "identity/entity/id/"+auth.EntityID, object{"disabled": true})
		},
		"another address": func(_ *testing.T, _ *api.SecretAuth, r *request) { r.from = net.IPv4(127, 0, 0, 2) },
	} {
		for kind, r := range map[string]request{"lease": certificate(""), "orphan": {path: "auth/token/create-orphan"}} {
			t.Run(name+" "+kind, func(t *testing.T) {
				login := p.miss(t, p.role(t, object{"token_bound_cidrs": "127.0.0.1/32"}))
				r.token = login.token()
				p.cached(t, r)

				spoil(t, login.Auth, &r)
				p.refused(t, r)
			})
		}
	}
}

func testRefusedAutoAuthToken(t *testing.T, p *cachingProxy) {
	second := p.withAutoAuth(t, object{"token_bound_cidrs": "127.0.0.1/32"})
	second.cached(t, certificate(""))

	stranger := certificate("")
	stranger.from = net.IPv4(127, 0, 0, 2)
	second.refused(t, stranger)
	if !second.send(t, certificate("")).isHit {
		t.Error("a stranger's request has evicted the lease")
	}

	orphan := request{path: "auth/token/create-orphan"}
	second.cached(t, orphan)
	p.write(t, "identity/entity/id/"+p.miss(t, p.role(t, nil)).Auth.EntityID, object{"disabled": true})
	second.refused(t, orphan)
}

func testRevokedResponse(t *testing.T, p *cachingProxy) {
	login := p.role(t, nil)
	p.write(t, "auth/token/revoke", object{"token": p.cached(t, login).token()})

	issue := certificate(p.cached(t, login).token())
	serial := p.cached(t, issue).Data["serial_number"]
	p.miss(t, request{path: "pki/revoke", token: issue.token, body: object{"serial_number": serial}})
	p.miss(t, issue)

	// The proxy cannot know the login path of an unwrapped token.
	unwrapped := certificate(p.miss(t, p.wrap(t, "auth/token/create", object{"policies": "wide"})).token())
	p.cached(t, unwrapped)
	p.miss(t, request{path: "sys/leases/revoke-prefix/auth/token/create", token: p.Keys.Root, body: object{"sync": true}})
	p.refused(t, unwrapped)
}

func testUseLimit(t *testing.T, p *cachingProxy) {
	login := p.role(t, object{"token_num_uses": 2})
	p.miss(t, login)

	issue := certificate(p.miss(t, login).token())
	p.cached(t, issue)
	p.refused(t, issue)

	// All clients share the auto-auth token and its leases, so hits must not use it up.
	second := p.withAutoAuth(t, object{"token_num_uses": 2})
	second.cached(t, certificate(""))
	if got := second.send(t, certificate("")); !got.isHit {
		t.Errorf("the auto-auth token is used up: status %d", got.status)
	}
}

func testRenewedButNotServed(t *testing.T, p *cachingProxy) {
	token := p.miss(t, p.wrap(t, "auth/token/create", object{"policies": "app", "ttl": "4s"})).token()
	poll.Within(t, poll.Timeout, func() error {
		found, err := p.root.Auth().Token().Lookup(token)
		if err == nil && found.Data["last_renewal_time"] == nil {
			return fmt.Errorf("the token is not renewed: %v", found.Data["ttl"])
		}
		return err
	})
}

func testCacheInAnOutage(t *testing.T, p *cachingProxy) {
	login, password := p.role(t, nil), p.user(t, "userpass")
	issue := certificate(p.cached(t, login).token())
	p.cached(t, issue)
	p.cached(t, password)

	used := p.role(t, object{"secret_id_num_uses": 1})
	p.miss(t, used)
	p.refused(t, used)

	withCode := p.role(t, nil)
	withCode.header = map[string]string{"X-Vault-MFA": "method:123456"}
	p.miss(t, withCode)

	if err := p.root.Sys().Seal(); err != nil {
		t.Fatal(err)
	}
	for _, r := range []request{login, issue} {
		if got := p.send(t, r); !got.isHit {
			t.Errorf("%s: status %d", r.path, got.status)
		}
	}
	for _, r := range []request{password, used, withCode} {
		p.refused(t, r)
	}
}
