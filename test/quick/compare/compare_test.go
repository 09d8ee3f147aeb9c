package compare

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if os.Getenv("COMPARE_VAULT") == "" {
		_ = flag.Set("test.skip", "^TestCompare$") // the testing package defines this flag
	}
	os.Exit(m.Run())
}

// TestRecorded checks Strongroom against what Vault returned when the scenarios were recorded. It needs no Vault.
func TestRecorded(t *testing.T) {
	ours := ourBinary(t)
	for _, s := range loadScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			expected := readRecording(t, s)
			judge(t, s, "", expected, s.play(t, ours, ours))
			for _, a := range s.accepted {
				if !a.used && !strings.HasPrefix(a.when, "[") { // only TestCompare mixes clients and servers
					t.Errorf("%s:%d: this accepted difference no longer occurs: remove it", s.name, a.line)
				}
			}
		})
	}
}

// TestCompare is make compare. It runs each scenario on Strongroom and on Vault, and prints the score.
func TestCompare(t *testing.T) {
	ours, vault := ourBinary(t), os.Getenv("COMPARE_VAULT")
	version, err := exec.CommandContext(t.Context(), vault, "version").Output()
	if err != nil {
		t.Fatalf("VAULT must name Vault's binary: %v", err)
	}
	fmt.Printf("comparing with %s", version)
	var mutex sync.Mutex
	var requests, commands score
	t.Cleanup(func() { fmt.Printf("requests: %v\ncommands: %v\n", requests, commands) })
	for _, s := range loadScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			var runs [][]result
			for range 3 {
				runs = append(runs, s.play(t, vault, vault))
				time.Sleep(time.Second) // see mergeMoments
			}
			expected := expect(s, runs)
			if os.Getenv("COMPARE_RECORD") != "" {
				writeRecording(t, s, expected)
			}
			got, total := judge(t, s, "", expected, s.play(t, ours, ours)), &requests
			if s.commands {
				total = &commands
				got.add(judge(t, s, "[Vault's CLI] ", expected, s.play(t, vault, ours)))
				got.add(judge(t, s, "[Vault's server] ", expected, s.play(t, ours, vault)))
			}
			mutex.Lock()
			defer mutex.Unlock()
			fmt.Printf("%-18s %v\n", s.name, got)
			total.add(got)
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

func (s *score) add(other score) {
	s.same, s.accepted, s.faulty = s.same+other.same, s.accepted+other.accepted, s.faulty+other.faulty
}

func (s score) String() string {
	return fmt.Sprintf("%d in all: %d agree, %d differ for a stated reason, %d differ without one", s.same+s.accepted+s.faulty, s.same, s.accepted, s.faulty)
}

// judge reports each difference that the scenario does not accept.
func judge(t *testing.T, s *scenario, label string, expected []expectation, results []result) score {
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
	hasJQ := func() bool { _, err := exec.LookPath("jq"); return err == nil } // some commands use it
	if !hasJQ() {
		if err := apt.Install("jq", "", hasJQ); err != nil {
			t.Fatal(err)
		}
	}
	return filepath.Join(must(cluster.BuildServer(t.Context(), t.Output()))(t), "strongroom")
}
