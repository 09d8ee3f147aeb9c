package accessapi_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/engine"
)

func effects(report accessreport.DryRun) (lines []string) {
	for _, e := range report.Effects {
		for _, c := range e.Changes {
			lines = append(lines, strings.Join(append([]string{label(e.Holder), c.Change, c.Action}, c.Secrets...), " "))
		}
	}
	return lines
}

func TestDryRunReportsChangedConstraints(t *testing.T) {
	s := start(t)
	s.put("old/app")
	text := func(value string) string {
		return rule("old/", "list", `list_scan_response_keys_filter_path = "`+value+`/{{ .key }}"`) + rule("old/app", "update", `allowed_parameters = {"`+value+`" = []}`)
	}
	s.policy("p", text("a"))
	wantLines(t, effects(s.dryRun("p", text("b"))), "policy p constraints list old/", "policy p constraints write old/app")
	if report := s.dryRun("p", "# moved\n"+text("a")); len(report.Rules)+len(report.Effects) != 0 {
		t.Errorf("a comment is a change: %+v", report)
	}
}

func TestDryRunCoversFirstLogins(t *testing.T) {
	s := start(t, "kubernetes")
	s.put("secret/data/team-a/db", "secret/data/other/db")
	s.kubernetesRole("teams", "team-*", "app", "p")
	text := rule("secret/data/{{identity.entity.aliases."+s.Accessor("kubernetes/")+".metadata.service_account_namespace}}/*", "read")
	wantLines(t, effects(s.dryRun("p", text)), "role auth/kubernetes/role/teams team-a/app gains read secret/team-a/db")
	s.policy("p", text)
	wantLines(t, effects(s.dryRun("p", rule("none", "read"))), "role auth/kubernetes/role/teams team-a/app loses read secret/team-a/db")
}

func TestDryRunFindsUncoveredTemplates(t *testing.T) {
	s := start(t, "approle")
	s.put("old/red/db", "old/blue/db")
	s.write("auth/approle/role/ci", fields{"role_id": "ci", "token_policies": "team,blocked"})
	s.write("auth/approle/role/ci/custom-secret-id", fields{"secret_id": "a-custom-secret-id"})
	s.Must("", engine.Update, "auth/approle/login", `{"role_id":"ci","secret_id":"a-custom-secret-id"}`) // a later login can have other metadata
	s.policy("team", rule("old/{{identity.entity.aliases."+s.Accessor("approle/")+".metadata.team}}/*", "read"))
	s.policy("blocked", rule("old/red/db", "deny"))
	wantLines(t, effects(s.dryRun("blocked", rule("none", "deny"))), "role auth/approle/role/ci gains read old/red/db")
}
