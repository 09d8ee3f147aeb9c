//go:build release

package compare

import (
	"fmt"
	"os"
	"os/exec"
	"sync"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/former"
)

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
				writeRecording(t, vaultDir, s, mapSlice(expected, expectation.compact))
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

// TestRecordRelease rewrites the promises. The first run builds the release from the git history.
func TestRecordRelease(t *testing.T) {
	if os.Getenv("COMPARE_RECORD") == "" {
		t.Skip("make compare RECORD=1 runs it")
	}

	binary := former.Release(t, former.Commit)
	for _, s := range loadScenarios(t) {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			results := s.play(t, binary, binary)
			var promises []promise
			for i, step := range s.compared() {
				promises = append(promises, newPromise(step, results[i]))
			}
			writeRecording(t, releaseDir, s, promises)
		})
	}
}

func (s *score) add(other score) {
	s.same, s.accepted, s.faulty = s.same+other.same, s.accepted+other.accepted, s.faulty+other.faulty
}

func (s score) String() string {
	return fmt.Sprintf("%d in all: %d agree, %d differ for a stated reason, %d differ without one", s.same+s.accepted+s.faulty, s.same, s.accepted, s.faulty)
}
