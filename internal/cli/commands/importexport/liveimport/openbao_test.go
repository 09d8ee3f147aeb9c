package liveimport

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// copyOf returns a copy from a server that responds to every read with data, to a server that accepts every write.
func copyOf(t *testing.T, data string) *namespaceCopy {
	client := func(response string) *api.Client {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, response) }))
		t.Cleanup(server.Close)
		c, err := api.NewClient(&api.Config{Address: server.URL})
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	to := client(`{"data":{},"help":""}`)
	r := &namespaceCopy{Mirror: New(Config{To: to}), from: client(`{"data":` + data + `}`), to: to}
	r.reported, r.report = map[string]bool{}, mountimport.NewReport(false)
	return r
}

// A restriction that only OpenBao has is never dropped silently.
func TestOpenBaoRestrictions(t *testing.T) {
	const role, policy, secret = "pki/roles/a", "sys/policies/acl/a", "a"
	for _, c := range []struct {
		path, data string
		copied     bool
		reported   string
	}{
		{policy, `{"policy":"#","expiration":"2999-01-01T00:00:00Z"}`, false, "expires at 2999"},
		{policy, `{"policy":"#","cas_required":true}`, true, "cas_required"},
		{policy, `{"policy":"#","expiration":"0001-01-01T00:00:00Z","cas_required":false}`, true, ""},
		{role, `{"not_after_bound":"forbid"}`, false, "not_after_bound"},
		{role, `{"not_after_bound":"permit","not_before_bound":"permit"}`, true, ""},
		{secret, `{"metadata_cas_required":true}`, true, "metadata_cas_required"},
	} {
		r := copyOf(t, c.data)
		copied, err := true, error(nil)
		switch m := (&mount{namespaceCopy: r, v2: c.path == secret}); c.path {
		case policy:
			copied, err = r.copyPolicy(t.Context(), c.path)
		case role:
			copied, err = m.copyObject(t.Context(), "", c.path)
		case secret:
			err = m.copySecretV2(t.Context(), c.path)
		}
		if lost := r.report.Lost; err != nil || copied != c.copied || (len(lost) > 0) != (c.reported != "") || !strings.Contains(fmt.Sprint(lost), c.reported) {
			t.Errorf("%s: copied %t, error %v, reported %v", c.data, copied, err, lost)
		}
	}
}

func TestPolicyOptionsAreCopied(t *testing.T) {
	allowed := map[string]any{"policy": "#", policyOptions[0]: true}
	if body := policyBody("#", map[string]any{policyOptions[0]: true, policyOptions[1]: false}); !cli.SameJSON(body, allowed) {
		t.Errorf("the request is %v", body)
	}
	if containsFields(allowed, policyBody("#", nil)) {
		t.Error("an option that was removed on the old server stays on the new one")
	}
}
