package gateway_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
)

// customTokens creates tokens with the ID "deployer" in one namespace.
type customTokens struct {
	*activetest.Server
	ns string
}

// must sends a request in the namespace.
func (c customTokens) must(raw string, op engine.Operation, path, body string) *gateway.Response {
	c.T.Helper()
	resp, err := c.DoInNamespace(c.ns, raw, op, path, body)
	if err != nil {
		c.T.Fatalf("%s %s: %v", op, path, err)
	}
	return resp
}

func (c customTokens) create(creator, params string) string {
	c.T.Helper()
	return c.must(creator, engine.Update, "auth/token/create", `{"id":"deployer","policies":["all"]`+params+`}`).Auth.ClientToken
}

// createUnderHash stores the token as earlier releases, imports and -dev-root-token-id do.
func (c customTokens) createUnderHash() string {
	ctx, tx := c.T.Context(), storage.Begin(c.Store)
	tokens, err := token.Open(ctx, c.Store, "root")
	if err != nil {
		c.T.Fatal(err)
	}
	table, err := mount.Load(ctx, tx, "root")
	if err != nil {
		c.T.Fatal(err)
	}
	issuer, _ := table.Find("auth/token/")
	spec := token.Spec{Raw: "deployer", Path: "auth/token/create", Mount: engine.Mount{UUID: issuer.UUID, DefaultTTL: time.Minute, MaxTTL: time.Hour},
		Policies: []string{"all"}}
	t, raw, _, err := tokens.Issue(ctx, tx, spec)
	if err != nil || t.ID != tokens.IDOf(raw) || tx.Commit(ctx) != nil {
		c.T.Fatalf("%+v, %v", t, err)
	}
	return raw
}

// createUnderHashWithoutIndex is createUnderHash by an earlier release, which does not see the index of custom tokens.
func (c customTokens) createUnderHashWithoutIndex() {
	ctx, hide, restore := c.T.Context(), storage.Begin(c.Store), storage.Begin(c.Store)
	err := hide.View(token.CustomPrefix("root")).Visit(ctx, func(hash string, id []byte) error {
		hide.Delete(token.CustomPrefix("root") + hash)
		restore.Put(token.CustomPrefix("root")+hash, id)
		return nil
	})
	if err = errors.Join(err, hide.Commit(ctx)); err != nil {
		c.T.Fatal(err)
	}
	c.createUnderHash()
	if err := restore.Commit(ctx); err != nil {
		c.T.Fatal(err)
	}
}

// fill gives a token a cubbyhole entry, a lease and, if it may have children, one of each type.
func (c customTokens) fill(raw, entry string) (user string, children []string) {
	c.T.Helper()
	c.must(raw, engine.Update, "cubbyhole/"+entry, `{"k":"v"}`)
	resp := c.must(raw, engine.Update, "db/creds/app", "")
	if activetest.Data(c.T, c.must(c.Root, engine.Update, "auth/token/lookup", `{"token":"`+raw+`"}`))["num_uses"] == 0.0 {
		for _, kind := range []string{"service", "batch"} {
			children = append(children, c.must(raw, engine.Update, "auth/token/create", `{"ttl":"1h","type":"`+kind+`"}`).Auth.ClientToken)
		}
	}
	return activetest.Data(c.T, resp)["user"].(string), children
}

func (c customTokens) valid(tokens []string) []string {
	return slices.DeleteFunc(slices.Clone(tokens), func(raw string) bool { return !c.Session.Knows(c.T.Context(), raw) })
}

func TestTokenWithAReusedIDIsANewToken(t *testing.T) {
	revokeAt := func(path string) func(customTokens, string, string) {
		return func(c customTokens, raw, _ string) { c.must(c.Root, engine.Update, path, `{"token":"`+raw+`"}`) }
	}
	revoke, expire := revokeAt("auth/token/revoke"), func(customTokens, string, string) { time.Sleep(time.Minute) }
	for name, tc := range map[string]struct {
		ns, params string
		underHash  bool
		end        func(c customTokens, raw, parent string)
		orphans    int // children that outlive the token
	}{
		"revoked":                {end: revoke},
		"in a namespace":         {ns: "team", end: revoke},
		"revoke-orphan":          {end: revokeAt("auth/token/revoke-orphan"), orphans: 1},
		"expired":                {params: `,"ttl":"1m"`, end: expire},
		"used up":                {params: `,"num_uses":3`, end: func(c customTokens, raw, _ string) { c.must(raw, engine.Read, "cubbyhole/old", "") }},
		"parent revoked":         {end: func(c customTokens, _, parent string) { revoke(c, parent, "") }},
		"cleaned up":             {end: func(c customTokens, raw, _ string) { revoke(c, raw, ""); activetest.Settle() }},
		"under hash, revoked":    {underHash: true, end: revoke},
		"under hash, expired":    {underHash: true, end: expire},
		"under hash, cleaned up": {underHash: true, end: func(c customTokens, raw, _ string) { revoke(c, raw, ""); activetest.Settle() }},
	} {
		t.Run(name, func(t *testing.T) {
			activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, accounts *activetest.Accounts) {
				c := customTokens{s, tc.ns}
				if tc.ns != "" {
					s.Must(s.Root, engine.Update, "sys/namespaces/"+tc.ns, "")
					c.must(s.Root, engine.Update, "sys/mounts/db", `{"type":"lender"}`)
				}
				c.must(s.Root, engine.Update, "sys/policy/all", `{"policy":`+activetest.Quote(`path "*" { capabilities = ["read", "update"] }`)+`}`)
				time.Sleep(time.Second / 3) // so that the token expires between two runs of the cleanup
				parent, _ := s.Create(s.Root, "create", "")
				var old string
				if tc.underHash {
					old = c.createUnderHash()
				} else {
					old = c.create(parent, tc.params)
				}
				_, oldChildren := c.fill(old, "old")
				if _, err := s.DoInNamespace(tc.ns, s.Root, engine.Update, "auth/token/create", `{"id":"deployer","policies":["all"]}`); engine.KindOf(err) != engine.Invalid {
					t.Fatalf("the ID of a valid token was not refused: %v", err)
				}
				tc.end(c, old, parent)

				raw := c.create(s.Root, "")
				user, children := c.fill(raw, "new")
				check := func(when string) {
					if _, err := s.DoInNamespace(tc.ns, raw, engine.Read, "cubbyhole/old", ""); engine.KindOf(err) != engine.NotFound {
						t.Errorf("%s: reading the old cubbyhole: %v", when, err)
					}
					c.must(raw, engine.Read, "cubbyhole/new", "")
					if was, is := len(c.valid(oldChildren)), len(c.valid(children)); was != tc.orphans || is != 2 {
						t.Errorf("%s: %d old and %d new children are valid", when, was, is)
					}
				}
				check("at once")
				s.Session.Close()
				s.Reopen()
				check("after a failover")
				time.Sleep(time.Minute)
				check("after the cleanup")
				if got := accounts.ExistingUsers(); !slices.Equal(got, []string{user}) {
					t.Errorf("the leases of %v are left, want only that of %s", got, user)
				}

				revoke(c, raw, "")
				time.Sleep(time.Minute)
				if left := c.valid(append(children, raw)); len(left)+len(accounts.ExistingUsers())+s.CountKeys(token.CustomPrefix("root"))+s.CountKeys(cubbyholes(s)) > 0 {
					t.Errorf("revoking the new token left %d tokens, the leases of %v, or its records", len(left), accounts.ExistingUsers())
				}
			})
		})
	}
}

// Old data may have a token under its hash, and an older one with the same value in the index.
func TestSecondTokenWithOneValueRevivesNothing(t *testing.T) {
	for _, path := range []string{"auth/token/revoke", "auth/token/revoke-orphan", ""} { // "" lets it expire
		activetest.RunWithLeases(t, func(t *testing.T, s *activetest.Server, accounts *activetest.Accounts) {
			c := customTokens{Server: s}
			s.Must(s.Root, engine.Update, "sys/policy/all", `{"policy":`+activetest.Quote(`path "*" { capabilities = ["read", "update"] }`)+`}`)
			raw := c.create(s.Root, "")
			_, children := c.fill(raw, "old")
			c.createUnderHashWithoutIndex()
			if path != "" {
				s.Must(s.Root, engine.Update, path, `{"token":"`+raw+`"}`)
				if left := c.valid(append(children, raw)); len(left) > 0 {
					t.Errorf("%s left %d tokens", path, len(left))
				}
			}
			time.Sleep(2 * time.Minute)
			if left := c.valid(append(children, raw)); len(left)+len(accounts.ExistingUsers())+s.CountKeys(token.CustomPrefix("root")) > 0 {
				t.Errorf("%q left %d tokens, the leases of %v, or an index entry", path, len(left), accounts.ExistingUsers())
			}
		})
	}
}

// Each revocation returns its place in the quota, even before the earlier ones were counted.
func TestReusedTokenIDLeaksNoQuota(t *testing.T) {
	activetest.RunWithLeases(t, func(_ *testing.T, s *activetest.Server, _ *activetest.Accounts) {
		c := customTokens{Server: s}
		s.Must(s.Root, engine.Update, "sys/quotas/lease-count/q", `{"max_leases":1000}`)
		activetest.Settle()
		for range 40 { // more than the quota has counters
			s.Must(s.Root, engine.Update, "auth/token/revoke", `{"token":"`+c.create(s.Root, "")+`"}`)
		}
		if got := activetest.Data(s.T, s.Must(s.Root, engine.Read, "sys/quotas/lease-count/q", ""))["counter"]; got != 0.0 {
			s.T.Errorf("the quota counts %v leases", got)
		}
	})
}
