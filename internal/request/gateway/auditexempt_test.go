package gateway_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
)

const exemptions = `{"audit_non_hmac_request_keys":["id","token","pin","ttl"],"audit_non_hmac_response_keys":["id","token","pin"]}`

func startWithExemptions(t *testing.T) (*activetest.Server, *activetest.Collector) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "sys/namespaces/team", `{}`)

	for _, ns := range []string{"", "team/"} {
		s.Must(s.Root, engine.Update, ns+"sys/mounts/kv", `{"type":"kv"}`)
		for _, mount := range []string{"auth/token", "sys", "cubbyhole", "kv"} {
			s.Must(s.Root, engine.Update, ns+"sys/mounts/"+mount+"/tune", exemptions)
		}
	}
	return s, c
}

func wantNotRecorded(t *testing.T, c *activetest.Collector, secrets ...string) {
	t.Helper()
	lines := c.DrainRecords()
	if len(records(t, lines)) == 0 {
		t.Fatal("nothing was recorded")
	}

	for _, line := range lines {
		for _, secret := range secrets {
			if strings.Contains(line, secret) {
				t.Errorf("%s is in %s", secret, line)
			}
		}
	}
}

func TestTokensAreHashedDespiteExemptions(t *testing.T) {
	s, c := startWithExemptions(t)
	const custom = "a-custom-token"

	s.Must(s.Root, engine.Update, "auth/token/create", `{"id":"`+custom+`"}`)
	s.Must(s.Root, engine.Update, "sys/capabilities", `{"token":"`+custom+`","path":"a"}`)
	s.Must(s.Wrap(custom, engine.Read, "auth/token/lookup-self", ""), engine.Update, "sys/wrapping/unwrap", "")
	s.Must(custom, engine.Read, "auth/token/lookup-self", "")
	s.Must(custom, engine.Update, "cubbyhole/a", `{"pin":"private-pin"}`)

	generated := s.Must(s.Root, engine.Update, "team/auth/token/create", `{"policies":["default"]}`).Auth.ClientToken
	s.Must(s.Root, engine.Update, "kv/a", `{"pin":"Bearer `+generated+`"}`)
	s.Fails(engine.NotFound, "", s.Root, engine.Read, "auth/token/unknown/"+generated, "")

	batch := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["default"],"type":"batch"}`).Auth.ClientToken
	s.Must(s.Root, engine.Update, "kv/a", `{"pin":"`+batch+`"}`)

	wantNotRecorded(t, c, batch, custom, generated, "private-pin")
}

func TestExemptionsApplyOnlyToTheNamespacesCallers(t *testing.T) {
	s, c := startWithExemptions(t)
	s.Must(s.Root, engine.Update, "sys/namespaces/other", `{}`)
	sibling := s.Must(s.Root, engine.Update, "other/auth/token/create", `{"policies":["default"]}`).Auth.ClientToken
	const body = `{"pin":"private-pin"}`

	s.Must(s.Root, engine.Update, "team/kv/a", body)
	s.Must(s.Root, engine.Read, "team/kv/a", "")
	s.Fails(engine.Invalid, "", s.Root, engine.Update, "team/auth/token/create", `{"ttl":"private-pin"}`)
	s.Must(s.Wrap(s.Root, engine.Update, "team/sys/wrapping/wrap", body), engine.Update, "team/sys/wrapping/unwrap", "")
	for _, refused := range []string{sibling, "expired", ""} {
		s.Fails(engine.Denied, "", refused, engine.Update, "team/kv/a", body)
	}
	wantNotRecorded(t, c, "private-pin")

	s.Must(s.Root, engine.Update, "team/sys/policies/acl/reader", `{"policy":"path \"kv/*\" {capabilities=[\"read\"]}"}`)
	tenant := s.Must(s.Root, engine.Update, "team/auth/token/create", `{"policies":["reader"]}`).Auth.ClientToken
	s.Must(tenant, engine.Read, "team/kv/a", "")

	all := strings.Join(c.DrainRecords(), "\n")
	if !strings.Contains(all, body) || !strings.Contains(all, `"caller_origin":"inside"`) {
		t.Errorf("the tenant's own read is not exempt: %s", all)
	}
}
