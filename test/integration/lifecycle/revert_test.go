//go:build integration

package lifecycle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/strongroom/strongroom/internal/doctor"
)

// moment is a copy of one node's volume. It is used within one action, so members, addresses and keys stay the same.
type moment struct {
	node       *machine
	dir        string
	contents   contents
	laterIndex uint64 // from this Raft index on, the cluster had changes that the copy lacks
}

// captureMoment copies m's volume, and then changes the contents. For a clean copy, it stops the server.
func captureMoment(o *owner, m *machine, clean bool) moment {
	o.logf("    copy %s with %+v (active: %t, clean: %t)", m, o.current(), m == o.active, clean)
	checkSameData(o) // m has now caught up
	if clean {
		m.stop()
	}
	captured := moment{node: m, dir: m.copyVolume(), contents: o.current()}
	o.startAll()
	o.settle()

	writeSecret(o, o.current())
	_, meta := saveSnapshot(o)
	captured.laterIndex = meta.Index
	return captured
}

// revertOneVolume loses nothing, because the other nodes have the later changes.
func revertOneVolume(o *owner, c *choice) {
	clean, election := c.flip(), c.flip()
	m := o.pickNode(c)

	old := captureMoment(o, m, clean)
	if election {
		stepDown(o, nil)
	}
	revokeToken(o)
	m.revertVolume(old.dir)

	// With a node that lags, m would be an older majority. A commit without m needs all other nodes.
	if others := o.without(m); len(others) >= o.quorum() {
		o.awaitActive("the other nodes must serve", others)
		writeSecret(o, o.current())
	}

	m.launch()
	obey(o)
	startRemaining(o, []*machine{m})
	deleteSavedCopies(o)
}

// revertAllVolumes takes each node back to another moment.
func revertAllVolumes(o *owner, c *choice) {
	majorityFirst := c.flip()
	elections := c.flip()
	longerLog := c.flip()
	backUpBefore, backUpAfter := c.flip(), c.flip()
	clean := make([]bool, len(o.nodes))
	for i := range clean {
		clean[i] = c.of(3) < 2 // after a crash, the recent changes are only in the log, which Raft repairs by itself
	}

	stopTestCopy(o) // all new snapshots are now production's
	before := listBackups(o)

	var moments []moment
	var order []*machine
	for i := range o.nodes {
		if elections && i >= o.quorum()-1 {
			stepDown(o, nil)
		}
		left := slices.DeleteFunc(o.standbysFirst(), func(m *machine) bool { return slices.Contains(order, m) })
		order = append(order, left[c.of(len(left))])
		moments = append(moments, captureMoment(o, order[i], clean[i]))
	}
	revokeToken(o)
	if backUpBefore {
		backUpAll(o)
	}

	for _, m := range o.nodes {
		m.powerOff()
	}
	for _, old := range moments {
		old.node.revertVolume(old.dir)
	}
	o.client.forgetWrites()
	for _, s := range o.schedules {
		checkRetention(o, s)
		for name := range s.seen {
			if _, isOld := before[name]; !isOld {
				s.forked = true
			}
		}
	}

	first := len(o.nodes)
	if majorityFirst {
		first = o.quorum()
	}
	startClient(o)
	winner := startReverted(o, moments[:first])
	recordAbandoned(o, before, winner)

	if first < len(o.nodes) {
		o.reached(olderMajority)
		if elections {
			o.reached(reusedTerm)
		}
		diverge(o, moments[first], longerLog)
		obey(o) // the node that is off has the only copy of some writes
	} else if first > 1 {
		o.reached(revertedTogether)
	}
	startRemaining(o, o.nodes)

	if first < len(o.nodes) && clean[first] { // a clean stop stores the applied state
		awaitFinding(o, doctor.Nodes, "data_copy_saved", order[first])
	}
	deleteSavedCopies(o)
	if backUpAfter {
		backUpAll(o)
	}
}

// startReverted starts the moments' nodes at once, and returns the moment that they serve. The oldest moment comes first.
func startReverted(o *owner, moments []moment) (winner moment) {
	var nodes []*machine
	for _, old := range moments {
		nodes = append(nodes, old.node)
	}
	o.logf("    revert all, and start %v", nodes)

	watchReads(o, nodes, func() {
		for _, m := range nodes {
			m.launch()
		}
		o.awaitActive("invariant 1: the reverted nodes must serve", nodes)

		got := readContentsAs(o, o.active, o.token)
		o.logf("    %s serves %+v", o.active, got)
		i := slices.IndexFunc(moments, func(old moment) bool { return old.contents == got })
		if i < o.quorum()-1 {
			o.t.Fatalf("invariant 7: %s has %+v, which is not the newest moment of any majority", o.active, got)
		}
		winner = moments[i]
		o.history = append(o.history, got)
	})
	return winner
}

// diverge gives the older majority changes that the newest volume lacks. With a longer log, it uses all of that volume's indexes again.
func diverge(o *owner, newest moment, longerLog bool) {
	revokeToken(o)
	writeSecret(o, o.current())
	if !longerLog {
		return
	}

	_, meta := saveSnapshot(o)
	for index := meta.Index; index <= newest.laterIndex; index++ {
		o.retry("PUT", "secret/padding", object{"value": index}, nil)
	}
}

// startRemaining starts the nodes that are off, and checks all responses of the watched ones until the cluster has settled.
func startRemaining(o *owner, watched []*machine) {
	watchReads(o, watched, func() {
		o.startAll()
		o.settle()
		checkSameData(o)
		awaitCaughtUp(o)
	})
}

// awaitCaughtUp waits until every node has applied the leader's log. Reads do not prove that, because a node may forward them.
func awaitCaughtUp(o *owner) {
	o.site.await("every node must take the leader's data", func() error {
		o.settle()
		check := readCheck(o, doctor.Nodes)
		if len(check.Causes) > 0 {
			return fmt.Errorf("%+v", check)
		}

		for _, f := range check.Findings {
			if f.Code != "too_few_nodes" && f.Code != "data_copy_saved" {
				return fmt.Errorf("%+v", f)
			}
		}
		return nil
	})
}

// deleteSavedCopies follows the report's advice for the data that nodes have moved aside.
func deleteSavedCopies(o *owner) {
	for _, m := range o.nodes {
		hasCopies := func() bool { return len(m.storageFiles("mismatch-*")) > 0 }
		if !hasCopies() {
			continue
		}
		o.logf("    %s has saved its data", m)
		awaitFinding(o, doctor.Nodes, "data_copy_saved", m)

		o.site.await("the advice must delete the saved data of "+m.name, func() error {
			check := readCheck(o, doctor.Nodes)
			obeyFindings(o, o.active, check.Findings)
			if hasCopies() {
				return fmt.Errorf("%+v", check)
			}
			return nil
		})
		awaitNoFinding(o, doctor.Nodes, "data_copy_saved", m)
	}
}

// listBackups returns the snapshots of all schedules.
func listBackups(o *owner) map[string]storedSnapshot {
	all := map[string]storedSnapshot{}
	for _, s := range o.schedules {
		maps.Copy(all, s.snapshots())
	}
	return all
}

// recordAbandoned protects the snapshots that were taken between the winning moment and the revert.
// The last check of the retention must be from the time of the revert.
func recordAbandoned(o *owner, before map[string]storedSnapshot, winner moment) {
	found := false
	for _, s := range o.schedules {
		for name, stored := range s.seen {
			if _, isOld := before[name]; !isOld && stored.index >= winner.laterIndex {
				s.abandoned[name] = true
				found = true
			}
		}
	}

	if found {
		o.reached(abandonedBackup)
	}
}
