//go:build integration

package lifecycle

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/doctor"
)

const drillAction = "run a drill"

// drillSource is where a drill gets its data.
type drillSource string

const (
	freshClone   drillSource = "fresh clone"
	staleClone   drillSource = "stale clone" // production has backed up a change since
	pendingClone drillSource = "clone with a change that awaits its backup"
	restoredCopy drillSource = "restore from the bucket"
)

// drill is a copy of the cluster that runs beside production for one action. It can reach the backups and production's nodes.
type drill struct {
	Source   drillSource
	Trial    bool
	Changes  bool // the owner changes the copy's secret
	Overlaps bool // production backs up a change while the copy runs
	Restarts bool // production restarts after the drill
	Adopts   bool // the owner takes the copy's data, if the report offers that
}

func runRandomDrill(o *owner, c *choice) {
	runDrill(o, drill{
		Source:   []drillSource{freshClone, staleClone, pendingClone, restoredCopy}[c.of(4)],
		Trial:    c.of(3) == 1,
		Changes:  c.flip(),
		Overlaps: c.flip(),
		Restarts: c.of(3) == 1,
		Adopts:   c.of(3) == 1,
	}, o.pickNode(c))
}

// canDrill is false if a restore must refuse anyway, which would hide what a drill does.
func canDrill(o *owner) bool {
	return !slices.ContainsFunc(o.schedules, (*schedule).hasSeveralClusters)
}

// runDrill checks invariants 8 to 11, and 15. A clone is a copy of the volume of original.
func runDrill(o *owner, d drill, original *machine) {
	o.logf("    %+v", d)
	prepareDrill(o)

	m, has := startDrill(o, d, original)
	isRival := d.Changes && !d.Trial
	if isRival {
		recordFork(o)
	}
	versions := exerciseDrill(o, d, m, has)

	if d.Overlaps {
		startClient(o)
		writeSecret(o, o.current())
		backUpAll(o)
		versions = append(versions, exerciseDrill(o, d, m, versions[len(versions)-1])...)
	}
	m.stop() // a clean shutdown may take a snapshot
	checkNewestKept(o)

	// Production need not have noticed the copy yet.
	isSplit := d.Source == staleClone || d.Overlaps
	for _, s := range o.schedules {
		if isRival {
			checkRivalRestore(o, s, isSplit, versions[len(versions)-1])
		} else {
			checkRestore(o, s)
		}
	}

	if d.Restarts {
		o.restart(o.standbysFirst()...)
	}
	if isRival {
		awaitVerdict(o, isSplit)
	}

	if !d.Adopts {
		versions = nil
	}
	o.comparison = ""
	repairBackups(o, versions)
	if isRival && !strings.Contains(o.comparison, "canary") {
		o.t.Fatalf("invariant 15: the advice must list the secret that differs:\n%s", o.comparison)
	}
	findSchedule(o, bucket).forked = false // the report is ok, so checkInvariants must be able to restore production's data

	// The report rehearses only buckets. It learns of a copy in the directory from the next snapshot there.
	if s := findSchedule(o, directory); s != nil && s.forked {
		checkRestore(o, findSchedule(o, bucket))
		backUp(o, s)
		repairBackups(o, nil)
		s.forked = false
	}
}

// prepareDrill leaves production with a backup in the bucket, no waiting changes and no fork.
func prepareDrill(o *owner) {
	stopTestCopy(o)
	backUpTo(bucket)(o, nil)

	for _, s := range o.schedules {
		if s.forked {
			resume(o, s)
		}
	}
	backUpAll(o)
}

// startDrill returns an unsealed copy, and the contents that it must have.
func startDrill(o *owner, d drill, original *machine) (*machine, contents) {
	m := o.site.newMachine("drill")
	if d.Trial {
		m.trial = true
		m.endpoint = forbidBucketWrites(o.site)
	}

	if d.Source == restoredCopy {
		restoreNewest(o, findSchedule(o, bucket), []*machine{m}, o.setup.RestoreBlock)
		return m, o.current()
	}

	if d.Source == pendingClone {
		writeSecret(o, o.current())
	}
	o.logf("    clone %s to %s (active: %t)", original, m, original == o.active)
	checkSameData(o) // the original has now caught up
	m.name = original.name
	m.revertVolume(original.copyVolume())
	has := o.current()

	if d.Source == staleClone {
		writeSecret(o, o.current())
		backUpAll(o)
	}

	// A trial keeps production's members and retry_join blocks. The owner must separate any other clone from them.
	peers := o.nodes
	if !d.Trial && len(o.nodes) > 1 {
		peers = nil
		m.writePeersFile()
	}
	m.configure(peers, o.keys.blocks())
	m.start()
	o.site.await("unseal the clone", func() error { return m.unseal(o.keys.manualShares()) })
	return m, has
}

// forbidBucketWrites returns another endpoint of the bucket. Any request but a read fails the test.
func forbidBucketWrites(s *site) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			s.t.Errorf("invariant 8: a trial sent %s %s to the bucket", r.Method, r.URL)
		}
		s.bucket.ServeHTTP(w, r)
	}))
	s.releases = append(s.releases, server.Close)
	return server.URL
}

// exerciseDrill reads the copy, and may change it. It returns the contents that the copy has had, the current ones last.
func exerciseDrill(o *owner, d drill, m *machine, has contents) []contents {
	if got := readContents(o, m); got != has {
		o.t.Fatalf("the drill has %+v, want %+v", got, has)
	}
	if st, err := m.status(); err != nil || st.Trial != d.Trial {
		o.t.Fatalf("the drill's status must have trial=%t: %+v, %v", d.Trial, st, err)
	}

	versions := []contents{has}
	if d.Changes {
		versions = append(versions, changeDrill(o, m, has))
	}
	for _, s := range o.schedules {
		backUpDrill(o, m, s)
	}
	checkNewestKept(o)

	o.settle() // fails if the copy has taken a member's place
	checkSameData(o)
	return versions
}

func changeDrill(o *owner, m *machine, c contents) contents {
	written := o.writtenBefore[c.Secret]
	c.Secret = o.next()
	o.writtenBefore[c.Secret] = written

	o.site.await("write to the drill", func() error {
		return m.call(o.token, "PUT", "secret/canary", object{"value": c.Secret}, nil)
	})
	return c
}

// backUpDrill asks for enough snapshots to displace all older ones. Only a trial must refuse.
func backUpDrill(o *owner, m *machine, s *schedule) {
	for range s.params["retain"].(int) + 1 {
		o.site.await("back up the drill to the "+s.name, func() error {
			err := m.call(o.token, "PUT", schedulesPath+"run/"+s.name, nil, nil)
			if m.trial && !mentions(err, "trial") {
				o.t.Fatalf("invariant 8: a trial must refuse to back up to the %s, and say why: %v", s.name, err)
			}
			if m.trial {
				return nil
			}
			return err
		})
	}
}

// checkNewestKept checks invariant 9. Production itself may have replaced the snapshot that its status last reported.
func checkNewestKept(o *owner) {
	for _, s := range o.schedules {
		if _, exists := s.snapshots()[s.lastName]; exists {
			continue
		}
		if newest := path.Base(productionStatus(o, s).URL); newest == s.lastName {
			o.t.Fatalf("invariant 9: the drill deleted %s, production's newest snapshot in the %s", newest, s.name)
		}
	}
}

// repairBackups checks invariant 11, and runs each fix until it has succeeded once.
// If adoptable lists the copy's contents, the owner accepts the first offer to restore its snapshot.
func repairBackups(o *owner, adoptable []contents) {
	o.adoptable = adoptable
	defer func() { o.adoptable = nil }()

	followed := map[string]bool{}
	o.site.await("invariant 11: the report's advice must repair the backups", func() error {
		check := readCheck(o, doctor.Backup)
		if check.Status == doctor.OK {
			return nil
		}

		isMisconfigured := slices.ContainsFunc(check.Findings, func(f doctor.Finding) bool { return f.Code == "restore_misconfigured" })
		if isMisconfigured && o.isRestorePinned {
			o.logf("    restart with the usual restore block")
			o.restart(o.standbysFirst()...)
			o.isRestorePinned = false
			return errors.New("the report predates the restart")
		}

		for _, f := range check.Findings {
			if followed[f.Fix] {
				continue
			}

			o.settle()
			failures, restores := o.failedPastes, o.restores
			obeyFindings(o, o.active, []doctor.Finding{f})
			if o.restores != restores {
				clear(followed)
				return errors.New("the report predates the restore")
			}
			followed[f.Fix] = o.failedPastes == failures
		}
		return fmt.Errorf("%+v", check.Findings)
	})
}

// adoptDrill rolls production back to a snapshot of the copy.
func adoptDrill(o *owner, command string) {
	versions := o.adoptable
	o.adoptable = nil

	o.site.await("invariant 11: the advised restore must work", func() error {
		o.settle()
		return paste(o, o.active, command)
	})
	retireWriters(o, production)
	o.restores++
	o.client.forgetWrites()
	o.settle()

	got := readContents(o, o.active)
	if !slices.Contains(versions, got) {
		o.t.Fatalf("invariant 11: the advised restore has %+v, but the drill had %+v", got, versions)
	}
	o.history = append(o.history, got)
	o.reached(adoptedCopy)
}
