package former

import (
	"path/filepath"
	"testing"
)

// Operator returns the operator binary of a released commit.
func Operator(t testing.TB, commit string) string {
	t.Helper()
	return keep(t, commit, "strongroom-operator", func() string {
		sources := Sources(t, commit)
		built := filepath.Join(sources, "former")
		command(t, sources, "go", "build", "-buildvcs=false", "-o", built, "./cmd/strongroom-operator")
		return built
	})
}
