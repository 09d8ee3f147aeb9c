package former

import (
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// Commit is the release that users upgrade from.
const Commit = "ca12fa1bb"

// Sources extracts a release from the git history into a temporary directory.
func Sources(t testing.TB, commit string) string {
	t.Helper()
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}

	lookup := exec.CommandContext(t.Context(), "git", "-c", "safe.directory=*", "cat-file", "-e", commit+"^{commit}")
	lookup.Dir = root
	if err := lookup.Run(); err != nil {
		t.Fatalf("release %s is not in the git history; run git fetch --unshallow: %v", commit, err)
	}

	sources := t.TempDir()
	command(t, root, "sh", "-c", `git -c "safe.directory=*" archive "$1" | tar -x -C "$2"`, "archive", commit, sources)
	return sources
}
