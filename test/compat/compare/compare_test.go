package compare

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// TestRecorded checks Strongroom against the recorded responses of Vault and of our previous release. It needs none of their binaries.
func TestRecorded(t *testing.T) {
	ours := ourBinary(t)
	for _, s := range loadScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			expected, promises, results := readExpected(t, s), readRecording[promise](t, releaseDir, s), s.play(t, ours, ours)
			judge(t, s, "", expected, results)
			judge(t, s, "", promises, results)
			for _, a := range s.accepted {
				if !a.used && !strings.HasPrefix(a.when, "[") { // only TestCompare mixes clients and servers
					t.Errorf("%s:%d: this accepted difference no longer occurs: remove it", s.name, a.line)
				}
			}
		})
	}
}

func (s *scenario) play(t *testing.T, client, server string) []result {
	if s.commands {
		return playCommands(t, s, client, server)
	}
	return playRequests(t, s, server)
}

// A score counts steps by their outcome.
type score struct{ same, accepted, faulty int }

// A record is one line of a recording: an expectation or a promise.
type record interface {
	label() string
	differences(result) []difference
}

// judge reports each difference that the scenario does not accept.
func judge[R record](t *testing.T, s *scenario, label string, expected []R, results []result) score {
	var total score
	for i, step := range s.compared() {
		differences, faulty := expected[i].differences(results[i]), false
		for _, d := range differences {
			report := fmt.Sprintf("%s:%d %s%.130s => %v", s.name, step.line, label, step.text, d)
			at := slices.IndexFunc(step.accepted, func(a *acceptance) bool { return a.covers(label+step.text, d) })
			if at < 0 {
				faulty = true
				fmt.Fprintln(t.Output(), report)
				t.Fail()
			} else if step.accepted[at].used = true; os.Getenv("COMPARE_ACCEPTED") != "" {
				fmt.Printf("accepted: %s\n          %s\n", report, step.accepted[at].reason)
			}
		}
		switch {
		case faulty:
			total.faulty++
		case len(differences) > 0:
			total.accepted++
		default:
			total.same++
		}
	}
	return total
}

func ourBinary(t *testing.T) string {
	return filepath.Join(must(cluster.Build(t.Context(), t.Output()))(t), "strongroom")
}
