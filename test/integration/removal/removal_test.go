//go:build integration

// Package removal_test checks on a real cluster that no token has more access than a new login would get.
package removal_test

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"
	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

var (
	seed  = flag.Uint64("seed", 1, "seed of the random changes")
	steps = flag.Int("steps", 400, "number of random changes")
)

func TestMain(m *testing.M) { testenv.Main(m) }

type object = map[string]any

// maxCredentials bounds the requests after each step.
const maxCredentials = 20

func allPolicies() []string { return []string{"a", "b", "c"} }

type run struct {
	t           *testing.T
	random      *rand.Rand
	cluster     *cluster.Cluster
	clients     []*api.Client // one for each node
	accounts    []*account
	credentials []*credential
	lives       int
	hashes      map[int]string // by password

	snapshot []byte
	saved    state
	outcomes map[string]int // how often each was checked
}

func TestTokensFollowTheirUsersAndRoles(t *testing.T) {
	r := start(t)
	actions := []func() string{
		r.write, r.write, r.write, r.delete, r.replacePassword, r.changeOwnPassword,
		r.logIn, r.logIn, r.logIn, r.logIn, r.createChild, r.createChild, r.share, r.renew, r.signOut,
	}

	for step := range *steps {
		action := pick(r.random, actions)
		switch step % 100 {
		case 40:
			action = r.takeSnapshot
		case 70:
			action = r.restoreSnapshot
		}

		if done := action(); done != "" {
			t.Logf("%d: %s", step, done)
			r.checkAll()
		}
		if t.Failed() {
			t.Fatalf("the seed %d breaks the rule", *seed)
		}
	}

	for _, outcome := range []string{"whole", "narrowed", "ended", "share open", "share ended"} {
		if r.outcomes[outcome] == 0 {
			t.Errorf("no check expected the outcome %q", outcome)
		}
	}
}

func start(t *testing.T) *run {
	r := &run{
		t:        t,
		random:   rand.New(rand.NewPCG(*seed, 0)),
		cluster:  cluster.NewReady(t, 3),
		hashes:   map[int]string{},
		outcomes: map[string]int{},
	}
	for _, node := range r.cluster.Nodes {
		client, err := node.Client("")
		if err != nil {
			t.Fatal(err)
		}
		r.clients = append(r.clients, client)
	}

	r.admin("sys/mounts/kv", object{"type": "kv"})
	r.admin("sys/policy/default", object{"policy": `path "auth/token/*" { capabilities = ["read", "update"] }
		path "sys/wrapping/wrap" { capabilities = ["update"] }`})
	for _, name := range allPolicies() {
		r.admin("kv/"+name, object{"key": "value"})
		r.admin("sys/policy/"+name, object{"policy": fmt.Sprintf(`path "kv/%s" { capabilities = ["read"] }`, name)})
	}
	for _, method := range []string{"userpass", "approle"} {
		r.admin("sys/auth/"+method, object{"type": method})
	}

	for _, name := range []string{"userpass/ada", "userpass/bob", "approle/web", "token/ci"} {
		method, name, _ := strings.Cut(name, "/")
		r.accounts = append(r.accounts, &account{method: method, name: name})
	}
	return r
}

func pick[T any](random *rand.Rand, from []T) T { return from[random.IntN(len(from))] }

func (r *run) subset(of []string) []string {
	return slices.DeleteFunc(slices.Clone(of), func(string) bool { return r.random.IntN(3) == 0 })
}

// as returns a client of a random node.
func (r *run) as(token string) *api.Client {
	client := pick(r.random, r.clients)
	client.SetToken(token)
	return client
}

func (r *run) must(token, path string, body object) *api.Secret {
	r.t.Helper()
	secret, err := r.as(token).Logical().WriteWithContext(r.t.Context(), path, body)
	if err != nil {
		r.t.Fatalf("%s: %v", path, err)
	}
	return secret
}

func (r *run) admin(path string, body object) *api.Secret {
	r.t.Helper()
	return r.must(r.cluster.Keys.Root, path, body)
}

func (a *account) path() string {
	folder := map[string]string{"userpass": "users", "approle": "role", "token": "roles"}[a.method]
	return "auth/" + a.method + "/" + folder + "/" + a.name
}

func password(n int) string { return fmt.Sprint("long-password-", n) }

func (r *run) newLife(a *account) {
	r.lives++
	a.life = r.lives
}

// cheapHash keeps logins fast.
func (r *run) cheapHash(n int) string {
	if r.hashes[n] == "" {
		hash, err := bcrypt.GenerateFromPassword([]byte(password(n)), bcrypt.MinCost)
		if err != nil {
			r.t.Fatal(err)
		}
		r.hashes[n] = string(hash)
	}
	return r.hashes[n]
}

// write creates an account, or writes its whole definition again, as Terraform does.
func (r *run) write() string {
	a := pick(r.random, r.accounts)
	if r.random.IntN(3) > 0 {
		a.policies = r.subset(allPolicies())
	}

	body := object{"token_policies": a.policies, "token_type": pick(r.random, []string{"service", "service", "batch"})}
	switch {
	case a.method == "token":
		body = object{"allowed_policies": append([]string{"default"}, a.policies...), "orphan": true}
	case a.method == "approle":
		body["role_id"], body["bind_secret_id"], body["secret_id_bound_cidrs"] = a.name, false, "127.0.0.0/8"
	case a.exists:
		body["password"] = password(a.password)
	default:
		body["password_hash"] = r.cheapHash(a.password)
	}
	r.admin(a.path(), body)

	if !a.exists {
		a.exists = true
		r.newLife(a)
	}
	return fmt.Sprint("write ", a.path(), a.policies)
}

func (r *run) delete() string {
	a := pick(r.random, r.accounts)
	if _, err := r.as(r.cluster.Keys.Root).Logical().DeleteWithContext(r.t.Context(), a.path()); err != nil {
		r.t.Fatal(err)
	}

	a.exists = false
	r.newLife(a)
	return "delete " + a.path()
}

func (r *run) replacePassword() string {
	a := pick(r.random, r.accounts)
	if a.method != "userpass" || !a.exists {
		return ""
	}

	a.password++
	r.admin(a.path()+"/password", object{"password_hash": r.cheapHash(a.password)})
	r.newLife(a)
	return "new password for " + a.name
}

func (r *run) changeOwnPassword() string {
	c := r.liveToken()
	if c == nil || c.parent != nil || c.account.method != "userpass" {
		return ""
	}

	a := c.account
	r.must(c.raw, "auth/userpass/self/password", object{"current_password": password(a.password), "password": password(a.password + 1)})
	a.password++

	before := a.life
	r.newLife(a)
	c.life = a.life
	r.credentials = slices.DeleteFunc(r.credentials, func(other *credential) bool {
		return other.isShare && other.life == before // those of this session stay, but the model does not know whose they are
	})
	return a.name + " changes her password"
}

func (r *run) keep(c *credential, auth *api.SecretAuth) {
	if auth != nil {
		c.raw, c.isBatch = auth.ClientToken, auth.Accessor == ""
	}

	if len(r.credentials) == maxCredentials {
		i := r.random.IntN(maxCredentials)
		r.credentials = slices.Delete(r.credentials, i, i+1)
	}
	r.credentials = append(r.credentials, c)
}

func (r *run) logIn() string {
	a := pick(r.random, r.accounts)
	if !a.exists {
		return ""
	}

	var secret *api.Secret
	switch a.method {
	case "userpass":
		secret = r.must("", "auth/userpass/login/"+a.name, object{"password": password(a.password)})
	case "approle":
		secret = r.must("", "auth/approle/login", object{"role_id": a.name})
	default:
		secret = r.admin("auth/token/create/"+a.name, object{"type": pick(r.random, []string{"service", "batch"})})
	}
	r.keep(&credential{account: a, life: a.life, policies: a.policies}, secret.Auth)
	return "log in at " + a.path()
}

// liveToken returns a random token that works, or nil.
func (r *run) liveToken() *credential {
	live := slices.DeleteFunc(slices.Clone(r.credentials), func(c *credential) bool { return c.isShare || !c.isLive() })
	if len(live) == 0 {
		return nil
	}
	return pick(r.random, live)
}

func (r *run) createChild() string {
	parent := r.liveToken()
	if parent == nil || parent.isBatch {
		return ""
	}

	policies := r.subset(parent.allowed())
	body := object{"policies": append([]string{"default"}, policies...), "type": pick(r.random, []string{"service", "batch"})}
	r.keep(&credential{account: parent.account, parent: parent, policies: policies}, r.must(parent.raw, "auth/token/create", body).Auth)
	return fmt.Sprint("a child of ", parent.account.name, policies)
}

func (r *run) share() string {
	c := r.liveToken()
	if c == nil {
		return ""
	}

	client := r.as(c.raw).WithRequestCallbacks(func(req *api.Request) { req.WrapTTL = "1h" })
	secret, err := client.Logical().WriteWithContext(r.t.Context(), "sys/wrapping/wrap", object{"key": "value"})
	if err != nil {
		r.t.Fatal(err)
	}
	r.keep(&credential{raw: secret.WrapInfo.Token, account: c.account, life: c.login().life, isShare: true}, nil)
	return "a share of " + c.account.name
}

func (r *run) renew() string {
	c := r.liveToken()
	if c == nil || c.isBatch {
		return ""
	}

	hasGained := slices.ContainsFunc(c.account.policies, func(name string) bool { return !slices.Contains(c.policies, name) })
	isReplaceable := c.parent == nil && c.account.method != "token" && hasGained && len(c.policies) > 0 && len(c.allowed()) == 0
	if r.succeeds(r.as(c.raw).Auth().Token().RenewSelfWithContext(r.t.Context(), 0)) == isReplaceable {
		r.t.Errorf("the renewal of %+v should fail only if all of its policies were replaced", *c)
	}
	return "a renewal by " + c.account.name
}

func (r *run) signOut() string {
	c := r.liveToken()
	if c == nil || c.isBatch {
		return ""
	}

	r.must(c.raw, "auth/token/revoke-self", nil)
	c.revoked = true
	return c.account.name + " signs out"
}

func (r *run) takeSnapshot() string {
	var snapshot bytes.Buffer
	if err := r.as(r.cluster.Keys.Root).Sys().RaftSnapshotWithContext(r.t.Context(), &snapshot); err != nil {
		r.t.Fatal(err)
	}

	r.snapshot, r.saved = snapshot.Bytes(), save(r.accounts, r.withAncestors())
	return "snapshot"
}

func (r *run) restoreSnapshot() string {
	err := r.as(r.cluster.Keys.Root).Sys().RaftSnapshotRestoreWithContext(r.t.Context(), bytes.NewReader(r.snapshot), false)
	if err != nil {
		r.t.Fatal(err)
	}

	for _, client := range r.clients {
		client.SetToken(r.cluster.Keys.Root)
		poll.Within(r.t, 30*time.Second, func() error {
			_, err := client.Logical().ReadWithContext(r.t.Context(), "kv/a")
			return err
		})
	}
	r.saved.restore(r.withAncestors())
	return "restore"
}

// withAncestors returns the checked credentials, and those on which they depend.
func (r *run) withAncestors() []*credential {
	var all []*credential
	for _, c := range r.credentials {
		for ; c != nil; c = c.parent {
			all = append(all, c)
		}
	}
	return all
}

// checkAll compares every credential with the rule. Two of three requests go to a standby.
func (r *run) checkAll() {
	for _, c := range r.credentials {
		if c.isShare {
			r.checkShare(c)
		} else {
			r.checkToken(c)
		}
	}
}

func (r *run) succeeds(_ *api.Secret, err error) bool {
	r.t.Helper()
	if response, ok := errors.AsType[*api.ResponseError](err); ok && response.StatusCode < http.StatusInternalServerError {
		return false
	}
	if err != nil {
		r.t.Fatal(err)
	}
	return true
}

func (r *run) checkShare(c *credential) {
	opens := r.succeeds(r.as("").Logical().WriteWithContext(r.t.Context(), "sys/wrapping/lookup", object{"token": c.raw}))
	if opens != c.isLive() {
		r.t.Errorf("a share of %s is valid: %v", c.account.path(), opens)
	}
	r.outcomes[map[bool]string{true: "share open", false: "share ended"}[c.isLive()]]++
}

func (r *run) checkToken(c *credential) {
	if works := r.succeeds(r.as(c.raw).Auth().Token().LookupSelfWithContext(r.t.Context())); works != c.isLive() {
		r.t.Errorf("the token %+v of %s is valid: %v", *c, c.account.path(), works)
	}
	if !c.isLive() {
		r.outcomes["ended"]++
		return
	}

	var readable []string
	for _, name := range allPolicies() {
		if r.succeeds(r.as(c.raw).Logical().ReadWithContext(r.t.Context(), "kv/"+name)) {
			readable = append(readable, name)
		}
	}
	if !slices.Equal(readable, c.allowed()) {
		r.t.Errorf("the token %+v of %s reads %q, want %q", *c, c.account.path(), readable, c.allowed())
	}
	r.outcomes[map[bool]string{true: "whole", false: "narrowed"}[len(c.allowed()) == len(c.policies)]]++
}
