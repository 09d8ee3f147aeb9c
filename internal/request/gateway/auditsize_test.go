package gateway_test

import (
	"crypto/x509"
	"encoding/json"
	"fmt"
	"math/big"
	"math/rand/v2"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

// hostileValue returns JSON that is costly to record: tiny values, values that occur in errors and hashes,
// and characters that need escapes. Its secrets match secretPattern.
func hostileValue(r *rand.Rand, depth int) any {
	switch n := r.IntN(9); {
	case n < 2 && depth > 0:
		list := make([]any, r.IntN([]int{4, 40}[r.IntN(2)]))
		for i := range list {
			list[i] = hostileValue(r, depth-1)
		}
		return list
	case n == 2 && depth > 0:
		return map[string]any{"version": hostileValue(r, depth-1), strings.Repeat("<", r.IntN(200)): hostileValue(r, depth-1)}
	case n == 3:
		return make([]int, r.IntN(1500))
	case n == 4:
		return 7391482600000 + r.IntN(1000)
	case n == 5:
		return fmt.Sprintf("Marker%d,marker%d", r.Uint32(), r.Uint32())
	}
	return []string{"permission denied", "hmac", "sha2", "-sha256:", "error", ""}[r.IntN(6)] + strings.Repeat(" ", r.IntN(30))
}

var secretPattern = regexp.MustCompile(`(?i)marker\d|7391482600\d\d\d`)

// The bounds are those of docs/format/audit.md.
func TestExhaustiveAuditRecordBounds(t *testing.T) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "sys/mounts/one", `{"type":"kv"}`)
	c.DrainRecords()
	serve := func(req *gateway.Request) *gateway.Response {
		t.Helper()
		resp, _ := s.Serve(t.Context(), req) // refusals are recorded too
		size := len(req.Body) + len(fmt.Sprint(req.Query))
		if resp != nil {
			data, _ := json.Marshal(resp.Data)
			size += len(data) + len(strings.Join(resp.Warnings, ""))
		}
		limit := 40*size + 10<<10
		if req.Token == "" {
			limit = 6*size + 32<<10
		}
		lines := c.DrainRecords()
		if len(lines) != 2 {
			t.Fatalf("%s: %d records", req.Path, len(lines))
		}
		for _, line := range lines {
			if len(line) > limit {
				t.Fatalf("%s %s: a record of %d bytes for %d", req.Operation, req.Path, len(line), size)
			}
			if found := secretPattern.FindString(line); found != "" {
				t.Fatalf("%s %s: %s is in %.2000s", req.Operation, req.Path, found, line)
			}
		}
		return resp
	}
	r := rand.New(rand.NewPCG(37, 1))
	for range 15 {
		fields := map[string]any{"data": map[string]any{"pin": hostileValue(r, 2)}, "version": hostileValue(r, 2)}
		fields[[]string{"policies", "type", "policy", "other"}[r.IntN(4)]] = hostileValue(r, 1)
		body, _ := json.Marshal(fields)
		query := map[string][]string{}
		for i := range r.IntN(2) * r.IntN(600) {
			query[fmt.Sprint(i)] = []string{fmt.Sprint(hostileValue(r, 0))}
		}
		for _, path := range []string{"secret/data/x", "one/x", "cubbyhole/x", "sys/mounts/x", "sys/policy/x", "sys/wrapping/lookup", "nowhere"} {
			for _, token := range []string{"", s.Root} {
				serve(&gateway.Request{ID: "w", Operation: engine.Update, Path: path, Token: token, Body: body})
				serve(&gateway.Request{ID: "r", Operation: engine.Read, Path: path, Token: token, Query: query})
			}
		}
		wrapped := serve(&gateway.Request{ID: "wrap", Operation: engine.Update, Path: "sys/wrapping/wrap", Token: s.Root, Body: body, WrapTTL: 60e9})
		serve(&gateway.Request{ID: "unwrap", Operation: engine.Update, Path: "sys/wrapping/unwrap", Token: wrapped.WrapInfo.Token})
	}
}

// Log consumers read versions and TTLs as numbers.
func TestAuditKeepsTheServersOwnNumbers(t *testing.T) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "secret/data/pin", `{"data":{"version":7}}`)
	c.DrainRecords()
	s.Must(s.Root, engine.Read, "secret/data/pin", "")
	data := records(t, c.DrainRecords())[1].Response.Data
	if got := data["metadata"].(map[string]any)["version"]; got != 1.0 {
		t.Errorf("the secret's version is %v", got)
	}
	if got := fmt.Sprint(data["data"].(map[string]any)["version"]); !strings.HasPrefix(got, "hmac-sha256:") {
		t.Errorf("the user's number is %v", got)
	}
}

// Padding cannot hide the parameters of a login from the log: the login is refused.
func TestPublicRequestsHaveFewValues(t *testing.T) {
	s, c := activetest.StartAudited(t)
	login := func(padding int) string {
		return `{"policies":"a,b,c","padding":[` + strings.Repeat("1,", padding-1) + `1]}`
	}
	s.Must("", engine.Update, "auth/login/login", login(255))
	if got := records(t, c.DrainRecords())[0].Request.Data; got["policies"] == nil {
		t.Errorf("recorded %v", got)
	}
	s.Fails(engine.TooLarge, "the body and query together contain more than 256 values, the limit for a request without a token", "", engine.Update, "auth/login/login", login(256))
	if line := c.DrainRecords()[0]; !strings.Contains(line, `"data_omitted":true`) || strings.Contains(line, `"data":`) {
		t.Errorf("recorded %.500s", line)
	}
}

func TestAuditNamesTheClient(t *testing.T) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "auth/token/roles/r", `{"allowed_entity_aliases":"ada"}`)
	login := s.Must(s.Root, engine.Update, "auth/token/create/r", `{"policies":"default","entity_alias":"ada"}`)
	c.DrainRecords()
	if _, err := s.Serve(t.Context(), &gateway.Request{ID: "r", Operation: engine.Read, Path: "auth/token/lookup-self", Token: login.Auth.ClientToken,
		Peer: []*x509.Certificate{{SerialNumber: big.NewInt(4711)}}}); err != nil {
		t.Fatal(err)
	}
	if line := c.DrainRecords()[0]; !strings.Contains(line, `"client_id":"`+login.Auth.EntityID+`"`) || !strings.Contains(line, `"client_certificate_serial_number":"4711"`) {
		t.Errorf("recorded %s", line)
	}
}
