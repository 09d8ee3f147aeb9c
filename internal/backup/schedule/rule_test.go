package schedule

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// story is a random sequence of events on several copies of a cluster.
type story struct {
	*model
	random   *rand.Rand
	machines []*machine
	saved    []savedState // by hand
}

func (s *story) anyMachine() *machine { return s.machines[s.random.IntN(len(s.machines))] }

func (s *story) anySnapshot() savedState {
	if len(s.saved) > 0 && s.random.IntN(3) == 0 {
		return s.saved[s.random.IntN(len(s.saved))]
	}

	all := s.list()
	return s.snapshots[all[s.random.IntN(len(all))].URL]
}

// add keeps at most four machines. The one that it replaces is lost, or was reverted.
func (s *story) add(c *machine) {
	if len(s.machines) == 4 {
		i := s.random.IntN(len(s.machines))
		s.machines = slices.Delete(s.machines, i, i+1)
	}
	s.machines = append(s.machines, c)
}

// act plays one event, and returns its name.
func (s *story) act() string {
	c := s.anyMachine()
	backUp := func() {
		s.backUp(c)
		s.checkStatus(c)
	}

	events := []struct {
		name   string
		weight int
		play   func()
	}{
		{"write", 3, func() { s.write(c) }},
		{"log in", 1, func() { s.logIn(c) }},
		{"back up", 8, backUp},
		{"restart", 1, func() { s.start(c) }},
		{"set a wrong date", 1, func() { c.skew = time.Duration(s.random.IntN(61)-30) * day }},
		{"save by hand", 1, func() { s.saved = append(s.saved, s.saveByHand(c)) }},
		{"clone or revert the volume", 2, func() { s.add(s.clone(c)) }},
		{"restore into an empty server", 2, func() { s.add(s.restore(s.anySnapshot())) }},
		{"roll back", 1, func() { s.rollBack(c, s.anySnapshot()) }},
		{"resume", 2, func() {
			s.resume(c)
			s.checkStatus(c)
		}},
		{"back up with a new clone at once", 1, func() {
			clone := s.clone(c)
			s.write([]*machine{c, clone}[s.random.IntN(2)])
			s.backUpWhile(c, func() {
				for range 1 + s.random.IntN(3) {
					s.backUp(clone)
				}
			})
			s.add(clone)
		}},
	}

	for {
		if event := events[s.random.IntN(len(events))]; s.random.IntN(8) < event.weight {
			event.play()
			return event.name
		}
	}
}

// checkStatus compares what c reports after a backup with the model.
func (s *story) checkStatus(c *machine) {
	s.t.Helper()
	isAhead := func(other offsite.Snapshot) bool {
		data := s.snapshots[other.URL].data
		return data.hasAll(c.data) && !c.data.hasAll(data)
	}

	wantOK, wantBehind := c.data.hasAll(s.storedChanges()), slices.ContainsFunc(s.list(), isAhead)
	if isOK := len(c.h.Rivals) == 0; isOK != wantOK || c.h.Behind != wantBehind {
		s.t.Fatalf("the status is %+v, want ok: %t, behind: %t", c.h, wantOK, wantBehind)
	}
}

// checkRestore compares a restore's choice with the model, and reports whether it asks the owner.
func (s *story) checkRestore() (asks bool) {
	s.t.Helper()
	stored := s.storedChanges()
	hasAll := func(one offsite.Snapshot) bool { return s.snapshots[one.URL].data.hasAll(stored) }

	chosen, err := s.choose()
	if errors.Is(err, offsite.ErrCopies) && !slices.ContainsFunc(s.list(), hasAll) {
		return true
	}
	s.must(err)
	if !hasAll(chosen) {
		s.t.Fatalf("%s has the changes %v, but the directory has %v", chosen.Key, s.snapshots[chosen.URL].data, stored)
	}
	return false
}

// A restore takes a snapshot with every stored change, and asks exactly if there is none. RULE_SEEDS sets the number of stories.
func TestRuleAgainstAModel(t *testing.T) {
	race.SkipSlow(t)
	t.Parallel()
	seeds, err := strconv.ParseUint(os.Getenv("RULE_SEEDS"), 10, 64)
	if err != nil {
		seeds = 30
	}

	outcomes := map[bool]int{}
	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := &story{model: newModel(t), random: rand.New(rand.NewPCG(seed, 0))}
			s.plan.Retain = 2
			s.machines = []*machine{s.production}

			for range 50 {
				t.Log(s.act())
				outcomes[s.checkRestore()]++
			}
		})
	}

	if len(outcomes) < 2 && seeds > 1 {
		t.Errorf("the stories have only one outcome: %v", outcomes)
	}
}
