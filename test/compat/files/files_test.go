// Package files_test checks that the files which other programs read keep the form that each release gave them.
//
// A scenario runs a binary, and describes its files as facts, one on each line: names, modes, order, fields, types
// and formats. testdata has the facts of the releases. Today's binary may add facts, but must not lose any.
// The wording of messages is not a fact. Package released_test covers the files that only the server reads.
//
// After you add a release or change a scenario, record the releases again. That needs the git history.
//
//	go test ./test/compat/files -record
package files_test

import (
	"flag"
	"maps"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/jsonshape"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

var record = flag.Bool("record", false, "run the releases, and rewrite testdata")

func TestMain(m *testing.M) {
	syscall.Umask(0o022) // modes must not depend on the user
	testenv.Main(m)
}

type scenario struct {
	name  string
	since string // the first release with the feature
	run   func(*run)
}

var scenarios = []scenario{
	{"backup-directory", "e0fdd71", backupDirectory},
	{"backup-bucket", "96dfe09b", backupBucket},
	{"snapshot", "e0fdd71", savedSnapshot},
	{"export", "8b17094", export},
	{"audit", "e0fdd71", auditLog},
	{"audit-operations", "e0fdd71", auditOperations},
	{"audit-rotation", "b1d21557", auditRotation},
	{"log-json", "e0fdd71", jsonLog},
	{"log-standard", "e0fdd71", standardLog},
	{"log-rotation", "8b17094", logRotation},
	{"metrics", "e0fdd71", metrics},
	{"pid", "e0fdd71", pidFile},
	{"dev-tls", "e0fdd71", devTLS},
	{"dev-cluster", "96dfe09b", devCluster},
	{"emergency-token", "b1d21557", emergencyToken},
	{"agent", "8b17094", agent},
}

func (s scenario) releases() []string {
	all := former.Releases()
	return all[slices.Index(all, s.since):]
}

// observe runs the scenario with the binaries in binDir, and returns its facts, sorted.
func (s scenario) observe(t *testing.T, binDir string, expected []string) []string {
	r := &run{T: t, binDir: binDir, dir: t.TempDir(), expected: expected}
	s.run(r)

	slices.Sort(r.facts)
	return slices.Compact(r.facts)
}

func TestFilesOfReleases(t *testing.T) {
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
			s.compare(t, recorded, s.observe(t, binDir, recorded[former.Commit]))
		})
	}
}

func (s scenario) compare(t *testing.T, recorded map[string][]string, current []string) {
	lost := map[string][]string{} // the releases that had each fact
	for _, release := range s.releases() {
		if len(recorded[release]) == 0 {
			t.Errorf("release %s has no recording: run this test with -record", release)
		}
		for _, fact := range jsonshape.Lost(recorded[release], current) {
			lost[fact] = append(lost[fact], release)
		}
	}

	for _, e := range exceptions {
		if e.scenario != s.name {
			continue
		}
		if !slices.Equal(lost[e.fact], e.releases) {
			t.Errorf("the exception for %q names %v, but applies to %v: correct or remove it", e.fact, e.releases, lost[e.fact])
		}
		delete(lost, e.fact)
	}

	for _, fact := range slices.Sorted(maps.Keys(lost)) {
		t.Errorf("true of releases %v, but not today: %s", lost[fact], fact)
	}

	if t.Failed() {
		latest := former.Commit
		t.Logf("new since %s:\n%s", latest, strings.Join(jsonshape.Lost(withoutImplied(current), recorded[latest]), "\n"))
	}
}
