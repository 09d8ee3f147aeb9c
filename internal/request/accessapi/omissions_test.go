package accessapi_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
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

// The web UI saves a policy without confirmation unless its dry run has an effect or a warning.
func TestDryRunWarnsOfChangesThatItCannotCheck(t *testing.T) {
	s := start(t)
	warnings := func(text string) []string { return s.write("sys/access/dry-run/p", fields{"policy": text}).Warnings }
	wantOmission(t, warnings(rule("sys/policies/acl/*", "update")), "also apply to sys/")
	wantOmission(t, warnings(rule("old/gone", "read recover")), "deleted secrets")
	wantLines(t, warnings(rule("old/gone", "read")))

	s.policy("p", rule("old/gone", "deny"))
	s.policy("recovers", rule("old/*", "recover"))
	if got := s.dryRun("p", rule("none", "deny")).Omissions; strings.Contains(encode(got), "deleted secrets") {
		t.Errorf("no holder of the policy can recover: %q", got)
	}
	s.write("auth/token/create", fields{"policies": "p,recovers"})
	wantOmission(t, s.dryRun("p", rule("none", "deny")).Omissions, "deleted secrets")
}

func TestReportsNameOtherWaysToWrite(t *testing.T) {
	s := start(t)
	for _, c := range [][3]string{{"old/a", "update", "recover"}, {"secret/a", "create", "patch or recover"}, {"secret/a", "patch", "update or recover"}} {
		query, want := fields{"path": c[0], "capability": c[1]}, "with "+c[2]+" can also change"
		wantOmission(t, s.who(query).Omissions, want)
		wantOmission(t, s.explainSelf(s.Root, query).Omissions, want)
	}
}

func TestReportsNameOnlyTemplatesThatMatter(t *testing.T) {
	s := startSharedAlias(t)
	s.policy("p", rule("old/{{"+s.alias+"metadata.team}}/*", "read"))
	for _, omissions := range [][]string{s.who(fields{"path": "old/gone"}).Omissions, s.dryRun("other", rule("old/*", "read")).Omissions} {
		if strings.Contains(encode(omissions), "team") {
			t.Errorf("the template does not matter: %q", omissions)
		}
	}
	s.write("identity/group", fields{"name": "g", "policies": "other"})
	wantOmission(t, s.dryRun("other", rule("old/{{"+s.alias+"metadata.team}}/*", "read")).Omissions, `"team" at auth/m/ is known only at login`)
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
		"subscribe", "subscribe to metadata events", "subscribe to delete events", "subscribe to undelete events", "subscribe to destroy events")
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
	_, list, _ := strings.Cut(string(must(os.ReadFile("../../../ui/src/api/operations.ts"))), "export const operations = ")
	list, _, _ = strings.Cut(list, "]")
	for _, op := range policy.Operations() {
		if !strings.Contains(list, "'"+string(op)+"'") {
			t.Errorf("the operations in operations.ts lack %s", op)
		}
	}
}
