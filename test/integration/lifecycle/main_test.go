//go:build integration

// Package lifecycle plays the owner of a cluster of real server processes. A seed determines the setup and the actions.
// The owner follows the manual and the product's messages, and uses only the keys that the product last said to keep.
// After every action:
//
//  1. The owner's keys open the cluster and its newest backup, and an administrator can log in.
//  2. At most one cluster serves.
//  3. A restore has every change that the status reported as backed up. It asks which snapshot to use only if there
//     is a second cluster or a fork.
//  4. No schedule has deleted another cluster's snapshot, one from before a restore, or one that reverted volumes lack.
//
// After the last action, and with the faults of faultPlans:
//
//  5. If sys/doctor says that the cluster survives the loss of a node, of power or of every disk, the owner causes
//     that loss. Nothing that was reported as backed up is lost, and only a restore needs keys.
//
// At all times:
//
//  6. All serving nodes return the same data. A node with a reverted volume is checked from its first response.
//  7. No acknowledged write is lost, unless the owner goes back to before it. A client writes during half of the actions.
//
// With a drill, which is a cloned volume or a restored snapshot that runs beside production:
//
//  8. A trial writes no backup, and changes neither production's members nor its data.
//  9. No drill deletes production's newest snapshot.
//  10. A copy in which nobody changed anything does not block a restore, and causes no warning.
//  11. The advice of sys/doctor makes its backup check ok. A restore then has production's data.
//
// During faults, and after the last action, the owner obeys every server's doctor, and the error with which a server exits:
//
//  12. No advice breaks another invariant, or takes the last copy of the data. The owner understands all of it.
//  13. Once a fault is over, the advice makes the report ok, except for the findings in personsWork.
//
// With a date that is far off:
//
//  14. The node says so. No expired token works again, and no backup is pruned. The advice corrects the clock.
//
// If another copy has stored a change that production lacks:
//
//  15. No restore loses it without asking. If the copy also has all changes of production, a restore takes it, and production
//     is told that it is behind. Otherwise both ask the owner, whose printed commands compare the two, and choose.
//
// The data has secrets, tokens, a transit key, a CA, a lease and a namespace.
// An action may be refused, if the refusal changes nothing and its advice works.
//
//	LIFECYCLE_MINUTES   start new runs for this long, instead of running the fixed plans
//	LIFECYCLE_SEED      run only this seed, or with LIFECYCLE_MINUTES start at this seed
//	LIFECYCLE_PARALLEL  number of concurrent runs with LIFECYCLE_MINUTES (default: 4)
//	LIFECYCLE_SHRINK    if set, remove the steps that the failing run of LIFECYCLE_SEED does not need
//	LIFECYCLE_BINARY    test this server binary. Its clock cannot be moved, so wrong dates are skipped
package lifecycle

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/strongroom/strongroom/test/helpers/former"
	"github.com/strongroom/strongroom/test/helpers/testenv"
	"github.com/strongroom/strongroom/test/helpers/volume"
)

func TestMain(m *testing.M) {
	volume.EnterNamespace()
	testenv.Main(m)
}

// The scenarios in which owners once lost everything.
const (
	rollbackAfterRekey   = "rollback to before a rekey"
	rollbackAfterSealKey = "rollback to before a rotation of the only seal's key"
	inheritedDirectory   = "new cluster backs up to a lost cluster's directory"
	emptyFirstNode       = "self-initializing first node loses its disk while a peer is off"
	emptyMajority        = "self-initializing majority runs empty while the survivor is stopped"
	resumedAfterFork     = "restore that names no snapshot after a fork and a resume"
	behindCopy           = "copy has all changes of production, and more"
	splitHistory         = "copy and production each have changes of their own"
	adoptedCopy          = "owner takes a copy's data with the doctor's command"
)

// The scenarios with a disk that is old, full, damaged or unwritable, or with a wrong date.
const (
	olderMajority        = "older majority serves before the newest volume starts"
	reusedTerm           = "older majority serves after an election that it has forgotten"
	revertedTogether     = "volumes of different moments start together"
	abandonedBackup      = "backups are newer than the reverted volumes"
	fullActiveNode       = "active node has a full disk, and a quorum has room"
	fullQuorum           = "no quorum has room"
	repairedDamage       = "node repairs a damaged file"
	fatalDamage          = "damaged node must be replaced"
	unwritableActiveNode = "active node cannot write, and a quorum can"
	unwritableQuorum     = "no quorum can write"
	allRefuseToStart     = "every node exits with the same damage"
	replacedByCommands   = "owner replaces a node with the doctor's commands"
	allClocksWrong       = "every node has a wrong date"
	replacedByRunbook    = "owner replaces a node with the runbook's commands"
)

var scenarios = []string{
	rollbackAfterRekey, rollbackAfterSealKey, inheritedDirectory, emptyFirstNode, emptyMajority, resumedAfterFork,
	behindCopy, splitHistory, adoptedCopy,
	olderMajority, reusedTerm, revertedTogether, abandonedBackup, fullActiveNode, fullQuorum, repairedDamage, fatalDamage,
	unwritableActiveNode, unwritableQuorum, allRefuseToStart, replacedByCommands, replacedByRunbook, allClocksWrong,
}

func TestLifecycle(t *testing.T) {
	bin := programs{binary: serverBinary(t), cliBinary: cliBinary(t), shellPath: installShell(t)}
	total := &tally{}
	former.Release(t, former.Commit) // concurrent runs would each build it

	runSeed := func(seed int) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { run(t, bin, plans().Example(seed), total) })
	}
	var wg sync.WaitGroup
	switch seed, minutes := envInt(t, "LIFECYCLE_SEED"), envInt(t, "LIFECYCLE_MINUTES"); {
	case os.Getenv("LIFECYCLE_SHRINK") != "":
		shrink(t, bin, plans().Example(seed))
	case minutes > 0:
		var next atomic.Int64
		next.Store(int64(cmp.Or(seed, int(time.Now().Unix()))))
		end := time.Now().Add(time.Duration(minutes) * time.Minute)
		for range cmp.Or(envInt(t, "LIFECYCLE_PARALLEL"), 4) {
			wg.Go(func() {
				for time.Now().Before(end) && !t.Failed() {
					runSeed(int(next.Add(1) - 1))
				}
			})
		}
	case seed != 0:
		runSeed(seed)
	default:
		all := fixedPlans()
		maps.Copy(all, faultPlans())
		for name, p := range all {
			wg.Go(func() { t.Run(name, func(t *testing.T) { run(t, bin, p, total) }) })
		}
		wg.Wait()

		if !t.Failed() && total.counts["runs"] == len(all) {
			checkCoverage(t, total)
		}
	}
	wg.Wait()
	t.Logf("in total:\n%s", total)
}

func checkCoverage(t *testing.T, total *tally) {
	for _, a := range actions() {
		if total.counts["action: "+a.name] == 0 {
			t.Errorf("no fixed plan has the action %q", a.name)
		}
	}
	for _, name := range scenarios {
		if total.counts["scenario: "+name] == 0 {
			t.Errorf("no fixed plan has the scenario %q", name)
		}
	}
}

// shrink drops each step without which the plan still fails. The shrinker of rapid needs hundreds of runs, which would take hours.
func shrink(t *testing.T, bin programs, p plan) {
	fails := func(name string) bool { return !t.Run(name, func(t *testing.T) { run(t, bin, p, &tally{}) }) }
	if !fails("all steps") {
		return
	}
	for i, s := range slices.Backward(p.Steps) {
		if p.Steps[i] = (step{}); !fails(fmt.Sprint("without step ", i)) {
			p.Steps[i] = s
		}
	}
	t.Logf("these steps are enough: %v", slices.DeleteFunc(p.Steps, func(s step) bool { return s.Action == "" }))
}

func envInt(t *testing.T, name string) int {
	n, err := strconv.Atoi(cmp.Or(os.Getenv(name), "0"))
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return n
}

// setup is what the owner installs first.
type setup struct {
	Nodes        int
	Seals        string // "shamir", "static" or "static+shamir"
	SelfInit     bool   // initialize blocks, and so no key holders
	RestoreBlock bool
	Schedules    []string
	OnChange     bool // of the bucket's schedule
}

// step is an action, and the source of its choices. A step that is empty or not possible is skipped.
type step struct {
	Action string
	Choice choice
	Busy   bool // the client writes during the action
}

// The values of step.Busy. Quiet steps matter too: the client's writes would hide a change that the backup status overlooks.
const quiet, busy = false, true

type plan struct {
	Setup  setup
	Steps  []step
	Finish func(*owner) // checks invariant 5

	ObeysAlways bool // after every action too. Otherwise a warning may last, as with a real owner
}

// choice is a random number that is used up digit by digit.
type choice int

// of returns a number from 0 to n-1.
func (c *choice) of(n int) int {
	digit := int(*c) % n
	*c /= choice(n)
	return digit
}

func (c *choice) flip() bool { return c.of(2) == 1 }

const stepsPerRun = 16

func plans() *rapid.Generator[plan] {
	// The integers of rapid favour small values, which would override the weights. Its booleans are uniform.
	uniform := rapid.Map(rapid.SliceOfN(rapid.Bool(), 30, 30), func(bits []bool) (c choice) {
		for _, bit := range bits {
			if c *= 2; bit {
				c++
			}
		}
		return c
	})
	names := []string{""}
	for _, a := range actions() {
		names = append(names, slices.Repeat([]string{a.name}, a.weight)...)
	}
	steps := rapid.Map(uniform, func(c choice) step {
		name := names[c.of(len(names))]
		isBusy := c.flip()
		return step{name, c, isBusy}
	})
	return rapid.Custom(func(t *rapid.T) plan {
		c := uniform.Draw(t, "setup")
		s := []setup{{Seals: "shamir"}, {Seals: "static"}, {Seals: "static", SelfInit: true}, {Seals: "static+shamir"}}[c.of(4)]
		s.Nodes, s.RestoreBlock, s.OnChange = 1+2*c.of(2), c.of(3) == 1, c.of(2) == 1
		s.Schedules = [][]string{nil, {bucket}, {directory}, {bucket, directory}}[c.of(4)]
		return plan{s, rapid.SliceOfN(steps, stepsPerRun, stepsPerRun).Draw(t, "steps"), trustReport, c.flip()}
	})
}

// run plays one plan. It reports a violation to t, and then keeps the servers' files.
func run(t *testing.T, bin programs, p plan, total *tally) {
	site := newSite(t, bin)
	site.mountsVolumes = slices.ContainsFunc(p.Steps, func(s step) bool { return s.Action == fillAction || s.Action == breakAction })
	o := newOwner(t, site, p.Setup)
	defer func() {
		o.client.stop()
		o.site.close()
		o.tally.add("runs", 1)
		for name, n := range o.tally.counts {
			total.add(name, n)
		}
		if t.Failed() {
			t.Logf("history:\n%s\nThe servers' logs and data are in %s", strings.Join(o.journal, "\n"), o.site.dir)
			o.site.logTails()
			return
		}
		os.RemoveAll(o.site.dir)
		t.Logf("%+v, scenarios: %q", p.Setup, slices.DeleteFunc(slices.Clone(scenarios), func(name string) bool { return o.tally.counts["scenario: "+name] == 0 }))
	}()
	o.logf("install %+v (obeys always: %t)", p.Setup, p.ObeysAlways)
	install(o)
	checkInvariants(o, 0)
	all := actions()
	for i, s := range p.Steps {
		at := slices.IndexFunc(all, func(a action) bool { return a.name == s.Action })
		if at < 0 || all[at].possible != nil && !all[at].possible(o) {
			continue
		}
		o.logf("%d: %s (choice %d, busy: %t)", i, s.Action, s.Choice, s.Busy)
		o.tally.add("actions", 1)
		o.tally.add("action: "+s.Action, 1)

		o.busy = s.Busy
		startClient(o)
		all[at].do(o, &s.Choice)
		stopClient(o)
		o.busy = false

		if p.ObeysAlways {
			obeyUntilOK(o)
		}
		checkInvariants(o, i)
	}
	p.Finish(o)

	obeyUntilOK(o)
	checkContents(o, o.active)
	checkLeaseRevokes(o)
}

// tally counts runs, actions, refusals and scenarios.
type tally struct {
	mu     sync.Mutex
	counts map[string]int
}

func (t *tally) add(name string, n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.counts == nil {
		t.counts = map[string]int{}
	}
	t.counts[name] += n
}

func (t *tally) String() string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(t.counts)) {
		fmt.Fprintf(&b, "%6d  %s\n", t.counts[name], name)
	}
	return b.String()
}
