package accessapi_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
)

func wantOmission(t *testing.T, omissions []string, part string) {
	t.Helper()
	if !slices.ContainsFunc(omissions, func(text string) bool { return strings.Contains(text, part) }) {
		t.Errorf("no omission has %q: %q", part, omissions)
	}
}

func TestReportsSayWhatTheyOmit(t *testing.T) {
	s := start(t, "login", "kubernetes")
	s.kubernetesRole("r", "ns", "app", "p")
	dryRun := s.dryRun("p", rule("sys/policies/*", "update")+rule("secret/config", "update")+rule("old/*", "create"))
	for _, part := range []string{"also apply to secret/config, sys/.", "create capability", "roles of auth/login/", "Batch tokens"} {
		wantOmission(t, dryRun.Omissions, part)
	}
	wantOmission(t, s.who(fields{"path": "old/a"}).Omissions, "roles of auth/login/")
	wantOmission(t, s.who(fields{"path": "old/a", "capability": "subscribe"}).Omissions, "sys/events/")
	wantOmission(t, s.explain(fields{"path": "old/a", "role": "r"}).Omissions, "does not determine the entity")
	wantOmission(t, s.Must(s.Root, engine.Read, "sys/access/review", "").Data.(accessreport.Review).Omissions, "roles of auth/login/")
}

func TestDryRunCoversEveryKVRoute(t *testing.T) {
	s := start(t)
	s.put("secret/data/a")
	var actions []string
	for _, c := range s.dryRun("p", rule("secret/*", strings.Join((^policy.Deny).Names(), " "), `subscribe_event_types = ["*"]`)).Effects[0].Changes {
		actions = append(actions, c.Action)
	}
	wantLines(t, actions, "read", "write", "patch", "delete", "list", "scan", "recover", "read subkeys", "delete versions", "undelete", "destroy",
		"read metadata", "write metadata", "patch metadata", "delete metadata",
		"read in a snapshot", "list in a snapshot", "scan in a snapshot", "read metadata in a snapshot", "read subkeys in a snapshot",
		"subscribe", "subscribe metadata", "subscribe delete", "subscribe undelete", "subscribe destroy")
}

func TestExplainRecoverAndSubscribe(t *testing.T) {
	s := start(t)
	token := s.Grant("p", rule("old/a", "recover subscribe", `denied_parameters = {"k" = []}`))
	for capability, want := range map[string]string{"recover": "restricts parameters", "subscribe": "no subscribe_event_types"} {
		if got := s.explainSelf(token, fields{"path": "old/a", "capability": capability}); got.Allowed || !strings.Contains(got.Summary, want) {
			t.Errorf("%s: %+v", capability, got)
		}
		query := fields{"path": "old/b", "capability": capability}
		if got := s.explainSelf(s.Grant(capability, s.explainSelf(token, query).Suggestion), query); !got.Allowed || len(got.Hints) > 0 {
			t.Errorf("%s with the suggested rule: %+v", capability, got)
		}
	}
}

func TestTheWebUIOffersEveryCapability(t *testing.T) {
	_, list, _ := strings.Cut(string(must(os.ReadFile("../../../ui/src/api/access.ts"))), "export const operations = ")
	list, _, _ = strings.Cut(list, "]")
	for _, op := range policy.Operations() {
		if !strings.Contains(list, "'"+string(op)+"'") {
			t.Errorf("the operations in access.ts lack %s", op)
		}
	}
}
