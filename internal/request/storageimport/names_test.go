package storageimport_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// Requests that Vault refused are still refused. The test covers policy templates that expand to an empty value or to a value with a
// slash. It also covers rules that set max_wrapping_ttl without min_wrapping_ttl.
func TestWhatVaultRefusedIsRefused(t *testing.T) {
	old := vaultdata.Load(t, "names")
	var values struct {
		Requests []struct {
			Policy, Token, Method, Path string
			Status                      int
		}
	}
	if err := json.Unmarshal(old.Values, &values); err != nil || len(values.Requests) == 0 {
		t.Fatalf("no recorded requests: %v", err)
	}
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		if lost := old.Import(t, s).FormatLosses(10); !strings.Contains(lost, "sys/policies/acl/narrow: a template grants nothing") || strings.Count(lost, "sys/policies") != 1 {
			t.Errorf("the report lists:\n%s", lost)
		}
		for _, r := range values.Requests {
			op, body := engine.Read, ""
			if r.Method == "POST" {
				op, body = engine.Update, `{"a":2}`
			}
			if _, err := s.Do(r.Token, op, r.Path, body); (err == nil) != (r.Status < 300) {
				t.Errorf("%s: %s %s: %v, and Vault responded %d", r.Policy, r.Method, r.Path, err, r.Status)
			}
		}
	})
}

func TestNamesKeepTheirMeaning(t *testing.T) {
	old := vaultdata.Load(t, "names")
	old.Run(t, func(t *testing.T, s *activetest.Server) {
		old.Import(t, s)
		for _, c := range []struct{ path, field, want string }{
			{"auth/token/roles/Ops", "token_period", "300"},
			{"auth/token/roles/ops", "token_period", "2.52e+06"},
			{"sys/quotas/rate-limit/ca", "path", "rootca/"},
			{"sys/policies/password/Capital", "policy", `length = 21 rule "charset" { charset = "ab" }`},
		} {
			if got := fmt.Sprint(activetest.Data(t, s.Must(s.Root, engine.Read, c.path, ""))[c.field]); got != c.want {
				t.Errorf("%s has the %s %s, want %s", c.path, c.field, got, c.want)
			}
		}
		s.Must(old.Value(t, "ops"), engine.Update, "auth/token/renew-self", "")
		if ttl := activetest.Data(t, s.Must(old.Value(t, "ops"), engine.Read, "auth/token/lookup-self", ""))["ttl"].(float64); ttl < 299 || ttl > 300 {
			t.Errorf("a token of the role Ops was renewed for %v seconds", ttl)
		}
		if data := activetest.Data(t, s.Must(old.Value(t, "jwt"), engine.Update, "sys/wrapping/unwrap", "")); fmt.Sprint(data) != "map[a:2]" {
			t.Errorf("a wrapping token in JWT format holds %v", data)
		}
	})
}
