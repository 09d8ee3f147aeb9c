//go:build integration

package lifecycle

import (
	"bytes"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	behindWarning  = "this cluster is behind"
	experimentPath = "secret/experiment" // only a test copy writes it
)

// recordFork allows a rival in every schedule, until the owner chooses.
func recordFork(o *owner) {
	for _, s := range o.schedules {
		s.forked = true
	}
}

// heads returns the newest snapshot of each writer.
func (s *schedule) heads() map[string]storedSnapshot {
	heads := map[string]storedSnapshot{}
	for _, stored := range s.snapshots() {
		if stored.index >= heads[stored.writer].index {
			heads[stored.writer] = stored
		}
	}
	return heads
}

// hasChangesBeyond reports whether a snapshot of base's cluster has a change that base lacks. It reads the files, not the receipts.
func (s *schedule) hasChangesBeyond(base storedSnapshot) bool {
	read := func(stored storedSnapshot) changes.Set {
		set, err := changes.InSnapshot(bytes.NewReader(stored.content))
		s.site.must(err)
		return set
	}

	clusterID, _, _ := strings.Cut(base.writer, " ")
	has := read(base)
	for _, head := range s.heads() {
		if strings.HasPrefix(head.writer, clusterID) && !has.Has(read(head).Last()) {
			return true
		}
	}
	return false
}

// checkExperiment checks invariant 15 on a server that was restored without a question.
func checkExperiment(o *owner, s *schedule, m *machine) {
	var secret struct{ Data struct{ Value int } }
	token, err := m.login()
	o.site.must(err)

	err = m.call(token, "GET", experimentPath, nil, &secret)
	if secret.Data.Value != s.experiment {
		o.t.Fatalf("invariant 15: a restore from the %s has lost the test copy's change %d: %+v, %v", s.name, s.experiment, secret, err)
	}
}

// checkRivalRestore checks invariant 15 after a drill has stored its changes. isSplit means that production has some too.
func checkRivalRestore(o *owner, s *schedule, isSplit bool, drilled contents) {
	if isRestoredByName(o, s) {
		return
	}

	tryRestore(o, s, func(m *machine, isAutomatic bool) {
		if isAutomatic == isSplit {
			o.t.Fatalf("invariant 15: a restore from the %s must ask only between two histories (asked: %t)", s.name, !isAutomatic)
		}

		got := readContents(o, m)
		if isSplit {
			checkPromise(o, s, got)
		} else if got != drilled {
			o.t.Fatalf("invariant 15: a restore from the %s has %+v, but the drill has stored %+v", s.name, got, drilled)
		}
	})
}

// awaitVerdict waits until the report is critical, and the bucket's status says how production relates to the other copy.
func awaitVerdict(o *owner, isSplit bool) {
	o.site.await("invariant 15: production must report the other copy", func() error {
		check := readCheck(o, doctor.Backup)
		st := productionStatus(o, findSchedule(o, bucket))
		if check.Status != doctor.Critical || st.advisesResume() != isSplit || st.isBehind() == isSplit {
			return fmt.Errorf("two histories: %t, but the status is %+v, and the report has %+v", isSplit, st, check)
		}
		return nil
	})

	if isSplit {
		o.reached(splitHistory)
	} else {
		o.reached(behindCopy)
	}
}

// awaitBehind is for a cluster that is unchanged since its restore. If that passed over changes, the status must say so.
func awaitBehind(o *owner) {
	for _, s := range o.schedules {
		o.site.await("invariant 15: production must know that it is behind in the "+s.name, func() error {
			if st := productionStatus(o, s); st.isBehind() != s.forked {
				return fmt.Errorf("%+v", st)
			}
			return nil
		})
	}
}

// compareSnapshots runs a printed "snapshot diff". The owner enters the key shares, or passes the seals if it asks for them.
func compareSnapshots(o *owner, m *machine, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), poll.Timeout)
	defer cancel()

	command, urls := args[:len(args)-2], args[len(args)-2:]
	run := func(flags ...string) ([]byte, error) {
		cmd := ownersCommand(ctx, o, m, o.site.cliBinary, slices.Concat(command, flags, urls)...)
		cmd.Stdin = strings.NewReader(strings.Join(o.keys.shares, "\n"))
		return cmd.CombinedOutput()
	}

	out, err := run()
	if err != nil && bytes.Contains(out, []byte("-config=FILE")) {
		out, err = run("-config=" + o.site.writeFile("keys-*.hcl", []byte(o.keys.blocks())))
	}
	if err == nil {
		o.comparison = string(out)
		o.tally.add("comparisons of two snapshots", 1)
		return
	}

	stored := listBackups(o)
	for _, url := range urls {
		if _, exists := stored[path.Base(url)]; !exists { // its writer has replaced it since the report
			o.logf("    which failed: %s", out)
			return
		}
	}
	o.t.Fatalf("invariant 15: the owner cannot compare %q: %v\n%s", urls, err, out)
}
