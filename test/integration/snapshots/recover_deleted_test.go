//go:build integration

package snapshots_test

import (
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/terminal"
)

func TestRecoverWarnsOfDeletionsOnPurpose(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	for _, name := range []string{"accident", "live", "retired"} {
		s.ok("kv put secret/t/" + name + " v=1")
	}
	s.ok(snapshot + "backup")
	s.ok("kv delete secret/t/retired")
	s.ok(snapshot + "backup")
	s.ok("kv metadata delete secret/t/accident")

	if got := s.ok("recover -recursive -dry-run secret/t"); got.stderr != "" {
		t.Errorf("a script got %q", got.stderr)
	}

	vault := s.command("")
	term := terminal.Open(t, s.dir, nil, vault.Env...)
	const warning = `WARNING! -recursive also recovers what was deleted on purpose.
Each "created" path had no live value.
Each "updated" secret had a deleted or destroyed current version.
Check these first. They were deleted earlier, so only older snapshots have them:
    secret/data/t/retired
`
	for _, step := range []struct{ flag, advice string }{{"-dry-run", "To leave a path deleted"}, {"", "To delete a path again"}} {
		out, err := term.Type(t.Context(), vault.Path+" recover -recursive "+step.flag+" secret/t")
		if err != nil || !strings.Contains(out, warning+step.advice) {
			t.Errorf("with %q: %v\n%s", step.flag, err, out)
		}
	}

	s.ok("delete secret/data/t/retired")
	s.exits(2, "kv get -field=v secret/t/retired")
}

func TestRecoverWarnsIfOnlyOlderSnapshotsAreUsed(t *testing.T) {
	t.Parallel()
	s := newScheduledServer(t)
	s.ok("kv put secret/t/changed v=1")
	s.ok("kv put secret/t/retired v=1")
	s.ok(snapshot + "backup")
	s.ok("kv put secret/t/changed v=2")
	s.ok("kv metadata delete secret/t/retired")
	s.ok(snapshot + "backup")

	vault := s.command("")
	term := terminal.Open(t, s.dir, nil, vault.Env...)
	for _, flag := range []string{"", "-overwrite"} {
		out, err := term.Type(t.Context(), vault.Path+" recover -recursive -dry-run "+flag+" secret/t")
		if err != nil || !strings.Contains(out, "only older snapshots have them:\n    secret/data/t/retired\nTo leave") {
			t.Errorf("with %q: %v\n%s", flag, err, out)
		}
	}
}
