package doctor

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
)

var (
	takesData = regexp.MustCompile(`remove-peer|delete pvc|sudo mv|-delete|replace this node`)
	stopsNode = regexp.MustCompile(`(?m)^[^#\n]*(delete pod|rollout restart|systemctl (restart|stop))`)
)

func allFixes(f Facts) (fixes string) {
	for _, c := range Evaluate(f).Checks {
		for _, finding := range c.Findings {
			fixes += finding.Fix + "\n"
		}
	}
	return fixes
}

func TestOnlyOneFileHasDisruptiveCommands(t *testing.T) {
	commands := regexp.MustCompile(`kubectl (delete (pod|pvc)|rollout restart)|systemctl (restart|stop)|raft (remove-peer|snapshot restore)|rm -r|-delete`)
	files, _ := filepath.Glob("*.go")
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") || name == "disruptive.go" {
			continue
		}

		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if command := commands.Find(source); command != nil {
			t.Errorf("%s has %q, which needs a clearance", name, command)
		}
	}
}

func TestNodeIsReplacedOnlyBesideASoundQuorum(t *testing.T) {
	for fault, cause := range map[string]func(*Member){
		"damaged":     func(m *Member) { m.Local.Files.Damage = "rot" },
		"unreachable": func(m *Member) { m.Responds, m.Local = false, nil },
		"unmounted":   func(m *Member) { m.Local.DataMissing = true },
	} {
		for obstacle, weaken := range map[string]func(*Facts){
			"":                 func(*Facts) {},
			"no other node":    func(f *Facts) { f.Members = f.Members[2:] },
			"one other node":   func(f *Facts) { f.Members = f.Members[1:] },
			"more damage":      func(f *Facts) { f.Members[1].Local.Files.Damage = "rot" },
			"unverified files": func(f *Facts) { f.Members[1].Local.Files.Unverified = "running" },
			"a sealed peer":    func(f *Facts) { f.Members[1].Sealed = true },
			"a lagging peer":   func(f *Facts) { f.Members[1].Autopilot = Warning },
			"a non-voter":      func(f *Facts) { f.Members[1].Voter = false },
			"a full peer":      func(f *Facts) { f.Members[1].Fault = &health.Fault{Kind: health.DiskFull} },
			"a mismatch":       func(f *Facts) { f.Members[1].Data.Differs = true },
			"saved data":       func(f *Facts) { f.Members[2].Data.Saved = true },
			"a wrong clock":    func(f *Facts) { f.Members[2].Skew = 24 * time.Hour },
		} {
			for _, namespace := range []string{"", "vault"} {
				f := healthy(3)
				f.Namespace = namespace
				cause(&f.Members[2])
				weaken(&f)

				if fixes := allFixes(f); takesData.MatchString(fixes) != (obstacle == "") {
					t.Errorf("for a node that is %s, with the obstacle %q:\n%s", fault, obstacle, fixes)
				}
			}
		}
	}
}

func TestFullDiskHasNoRoomForAReplacement(t *testing.T) {
	f := healthy(3)
	f.Members[2].Local.Files.Damage = "rot"
	f.Members[2].Local.Disks = []Reading{{Status: Critical}}

	if fixes := allFixes(f); takesData.MatchString(fixes) {
		t.Error(fixes)
	}
}

func TestUnreachableNodeIsNotRestarted(t *testing.T) {
	f := healthy(3)
	f.Members[2].Responds, f.Members[2].Local = false, nil

	if fixes := allFixes(f); stopsNode.MatchString(fixes) {
		t.Error(fixes)
	}
}

func TestRestartNeedsAQuorumAndANodeThatComesBack(t *testing.T) {
	for reason, cause := range map[string]func(*Member){
		"changed configuration": func(m *Member) { m.Local.ConfigChanges = []string{"seal of " + m.ID} },
		"earlier release":       func(m *Member) { m.Outdated = true },
		"emergency token":       func(m *Member) { m.Local.Access = &NodeAccess{EmergencySetting: true} },
	} {
		for obstacle, weaken := range map[string]func(*Facts){
			"":                func(*Facts) {},
			"a peer is down":  func(f *Facts) { f.Members[2].Responds, f.Members[2].Local = false, nil },
			"a sealed peer":   func(f *Facts) { f.Members[2].Sealed = true },
			"a full disk":     func(f *Facts) { f.Members[0].Fault = &health.Fault{Kind: health.DiskFull} },
			"a broken config": func(f *Facts) { f.Members[0].Local.ConfigInvalid = true },
			"a failing seal":  func(f *Facts) { f.Members[0].Local.Seals[0].Status = Critical },
		} {
			for _, namespace := range []string{"", "vault"} {
				f := healthy(3)
				f.Namespace = namespace
				cause(&f.Members[0])
				cause(&f.Members[1])
				weaken(&f)

				want := 0
				if obstacle == "" {
					want = 1
				}
				if fixes := allFixes(f); len(stopsNode.FindAllString(fixes, -1)) != want {
					t.Errorf("for a %s, with the obstacle %q:\n%s", reason, obstacle, fixes)
				}
			}
		}
	}
}

func TestOnlyNodeDoesNotTestAConfiguration(t *testing.T) {
	f := healthy(1)
	f.Members[0].Local.ConfigChanges = []string{"seal"}

	if fixes := allFixes(f); stopsNode.MatchString(fixes) {
		t.Error(fixes)
	}
}

// A node without the report knows nothing of the others' data.
func TestOutageDisruptsNothing(t *testing.T) {
	for _, kind := range []health.Kind{health.DiskFull, health.DiskReadOnly, health.DiskStalled, health.DataDamaged, health.DataForked} {
		for _, reason := range []health.Reason{health.Sealed, health.NoActiveNode} {
			outage := health.Outage{Reason: reason, Namespace: "vault", Faults: []health.Fault{{Kind: kind, Unwritable: true}}}
			for _, c := range (Outage{Outage: outage}).Report(time.Now()).Checks {
				for _, finding := range c.Findings {
					if takesData.MatchString(finding.Fix) || stopsNode.MatchString(finding.Fix) {
						t.Errorf("%s, %s:\n%s", kind, reason, finding.Fix)
					}
				}
			}
		}
	}
}
