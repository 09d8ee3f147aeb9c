package httpapi_test

import (
	"context"
	"encoding/json"
	"fmt"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/auth/approle"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
)

// leasingEngine issues leases and stores nothing itself, so only the server's records of a lease can count as a change.
type leasingEngine struct{}

func (leasingEngine) Routes() []engine.Route {
	return []engine.Route{{Path: "creds/app", Write: func(context.Context, *engine.Request) (*engine.Response, error) {
		return &engine.Response{Lease: &engine.Lease{TTL: time.Hour, Revoke: []byte("user")}}, nil
	}}}
}

func (leasingEngine) Revoke(context.Context, *engine.Request, []byte) error { return nil }

// issued has the credentials of a response.
type issued struct {
	LeaseID string `json:"lease_id"`
	Data    map[string]any
	Auth    struct {
		Token    string `json:"client_token"`
		Accessor string
	}
}

// revocations makes requests in one namespace.
type revocations struct {
	scheduled
	namespace string
}

func (r revocations) post(path, token, body string) (out issued) {
	r.t.Helper()
	code, text := r.call("POST", r.namespace+path, token, body)
	if code >= 300 || text != "" && json.Unmarshal([]byte(text), &out) != nil {
		r.t.Fatalf("%s%s: %d %s", r.namespace, path, code, text)
	}
	return out
}

// check makes a request, and checks whether the schedule then lacks a change.
func (r revocations) check(counts bool, path, token, body string) {
	r.t.Helper()
	r.runNow()
	r.post(path, token, body)
	if behind := r.status().Behind > 0; behind != counts {
		r.t.Errorf("%s%s %s: behind is %v", r.namespace, path, body, behind)
	}
}

func (r revocations) token(ttl string) issued {
	return r.post("auth/token/create", r.root, `{"policies":["client"],"ttl":"`+ttl+`"}`)
}

func (r revocations) checkTokens() {
	r.check(true, "auth/token/revoke", r.root, `{"token":"`+r.token("1h").Auth.Token+`"}`)
	r.check(true, "auth/token/revoke-orphan", r.root, `{"token":"`+r.token("1h").Auth.Token+`"}`)
	r.check(true, "auth/token/revoke-accessor", r.root, `{"accessor":"`+r.token("1h").Auth.Accessor+`"}`)
	r.check(true, "auth/token/revoke-self", r.token("700h").Auth.Token, "")
	r.check(false, "auth/token/revoke-self", r.token("1h").Auth.Token, "")
	r.check(false, "auth/token/revoke", r.root, `{"token":"unknown"}`)

	r.post("sys/auth/approle", r.root, `{"type":"approle"}`)
	r.post("auth/approle/role/app", r.root, `{"role_id":"app"}`)
	for field, path := range map[string]string{"secret_id": "secret-id", "secret_id_accessor": "secret-id-accessor"} {
		id := r.post("auth/approle/role/app/secret-id", r.root, "").Data
		login := r.post("auth/approle/login", "", fmt.Sprintf(`{"role_id":"app","secret_id":%q}`, id["secret_id"]))
		r.check(false, "auth/token/revoke-self", login.Auth.Token, "")
		r.check(true, "auth/approle/role/app/"+path+"/destroy", r.root, fmt.Sprintf(`{%q:%q}`, field, id[field]))
	}
}

func (r revocations) checkLeases() {
	r.post("sys/mounts/db", r.root, `{"type":"db"}`)
	owner, other := r.token("1h").Auth.Token, r.token("1h").Auth.Token
	batch := r.post("auth/token/create", r.root, `{"policies":["client"],"type":"batch","no_parent":true}`).Auth.Token
	lease := func(token string) string { return r.post("db/creds/app", token, "{}").LeaseID }
	for _, sync := range []string{`{"sync":true}`, `{"sync":false}`} {
		r.check(false, "sys/leases/revoke/"+lease(owner), owner, sync)
		r.check(false, "sys/leases/revoke/"+lease(batch), batch, sync)
		r.check(true, "sys/leases/revoke/"+lease(owner), other, sync)
		lease(owner)
		r.check(true, "sys/leases/revoke-prefix/db", r.root, sync)
		r.post("auth/token/create-orphan", r.root, `{"policies":["client"]}`)
		r.check(true, "sys/leases/revoke-prefix/auth/token/create-orphan", r.root, sync)
	}
	lease(owner)
	r.check(true, "sys/leases/revoke-force/db", r.root, "")
}

func TestRevocationsAreBackedUp(t *testing.T) {
	t.Parallel()
	s := aloneWithKV(t, func(c *node.Config) {
		c.Session.Types["approle"] = mount.Type{Auth: true, Factory: approle.Factory}
		c.Session.Types["db"] = mount.Type{Factory: func(engine.Env) (engine.Engine, error) { return leasingEngine{}, nil }}
		c.Session.Limits = mount.Limits{Default: 768 * time.Hour, Max: 768 * time.Hour}
	})
	s.want(200, "", "POST", "sys/namespaces/team", s.root, "{}")
	s.configure(fmt.Sprintf(`{"storage_type":"local","path_prefix":%q,"interval":"24h"}`, t.TempDir()))
	for _, namespace := range []string{"", "team/"} {
		r := revocations{s, namespace}
		r.post("sys/policies/acl/client", r.root, fmt.Sprintf(`{"policy":%q}`, `path "*" {capabilities=["create","update"]}`))
		r.checkTokens()
		r.checkLeases()
	}
	r := revocations{scheduled: s}
	r.check(true, "auth/token/revoke-self", r.post("auth/token/create", r.root, `{"ttl":"1h"}`).Auth.Token, "") // a root token
}
