// Package files_test checks that the files which other programs read keep the form that the previous release gave them.
//
// A scenario runs a binary, and describes its files as facts, one on each line: names, modes, order, fields, types
// and formats. testdata has the facts of the release. Today's binary may add facts, but must not lose any.
// The wording of messages is not a fact. Package released_test covers the files that only the server reads.
//
// After a release, or a change of a scenario, record again. That needs the git history.
//
//	go test ./test/compat/files -record
package files_test

import (
	"flag"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/jsonshape"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

var record = flag.Bool("record", false, "run the release, and rewrite testdata")

func TestMain(m *testing.M) {
	syscall.Umask(0o022) // modes must not depend on the user
	testenv.Main(m)
}

type scenario struct {
	name string
	run  func(*run)
}

var scenarios = []scenario{
	{"backup-directory", backupDirectory},
	{"backup-bucket", backupBucket},
	{"snapshot", savedSnapshot},
	{"export", export},
	{"audit", auditLog},
	{"audit-operations", auditOperations},
	{"audit-rotation", auditRotation},
	{"log-json", jsonLog},
	{"log-standard", standardLog},
	{"log-rotation", logRotation},
	{"metrics", metrics},
	{"pid", pidFile},
	{"dev-tls", devTLS},
	{"dev-cluster", devCluster},
	{"emergency-token", emergencyToken},
	{"agent", agent},
}

// observe runs the scenario with the binaries in binDir, and returns its facts, sorted.
func (s scenario) observe(t *testing.T, binDir string, expected []string) []string {
	r := &run{T: t, binDir: binDir, dir: t.TempDir(), expected: expected}
	s.run(r)

	slices.Sort(r.facts)
	return slices.Compact(r.facts)
}

func TestFilesOfTheRelease(t *testing.T) {
	binDir, err := cluster.Build(t.Context(), os.Stderr)
	if err != nil {
		t.Fatal(err)
	}

	for _, s := range scenarios {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			if *record {
				s.record(t)
			}

			recorded := s.load(t)
			current := s.observe(t, binDir, recorded)
			if lost := jsonshape.Lost(recorded, current); len(lost) > 0 {
				gained := jsonshape.Lost(withoutImplied(current), recorded)
				t.Errorf("true of the release, but not today:\n%s\n\nnew today:\n%s", strings.Join(lost, "\n"), strings.Join(gained, "\n"))
			}
		})
	}
}
