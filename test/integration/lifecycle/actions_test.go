//go:build integration

package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

type action struct {
	name     string
	weight   int
	do       func(*owner, *choice)
	possible func(*owner) bool // nil: always
}

func actions() []action {
	hasBackup := func(o *owner) bool { return len(o.schedules) > 0 }
	hasPeers := func(o *owner) bool { return len(o.nodes) > 1 }
	return []action{
		{"write", 3, write, nil},
		{"revoke", 2, revoke, func(o *owner) bool { c := o.current(); return slices.Contains(c.Revoked[:], false) }},
		{"rekey", 3, rekey, nil},
		{"rotate", 2, func(o *owner, _ *choice) { o.retry("PUT", "sys/rotate", nil, nil) }, nil},
		{"add a seal", 2, addSeal, func(o *owner) bool { return len(o.keys.seals) < 3 }},
		{"remove a seal", 3, removeSeal, func(o *owner) bool { return len(o.keys.seals) > 1 }},
		{"rotate a seal's key", 3, rotateSealKey, func(o *owner) bool { return o.keys.has("static") }},
		{"back up to a bucket", 5, backUpTo(bucket), nil},
		{"back up to a directory", 3, backUpTo(directory), nil},
		{"roll back", 5, rollBack, nil},
		{"start a test copy", 3, startTestCopy, hasBackup},
		{"lose one disk", 5, loseOneDisk, hasPeers},
		{"lose all disks", 4, loseAllDisks, hasBackup},
		{"power on a lost cluster", 4, powerOnLostNode, func(o *owner) bool { return o.lost != nil }},
		{"cut the power", 2, cutPower, nil},
		{"change an address", 2, changeAddress, nil},
		{"add a node", 1, addNode, func(o *owner) bool { return len(o.nodes) < 4 }},
		{"remove a node", 2, removeNode, hasPeers},
		{"skew the clock", 2, skewClock, nil},
		{dateAction, 9, setWrongDate, func(*owner) bool { return os.Getenv(binaryVariable) == "" }},
		{"install again", 2, installAgain, nil},
		{"revert one volume", 3, revertOneVolume, hasPeers},
		{"revert all volumes", 6, revertAllVolumes, nil},
		{fillAction, 3, fillDisk, nil},
		{breakAction, 5, breakVolumes, nil},
		{"damage a file", 4, damageFile, nil},
		{identityAction, 4, damageIdentities, nil},
		{cutOffAction, 3, cutOff, hasPeers},
		{"step down", 2, stepDown, nil},
		{"seal", 2, sealActiveNode, nil},
		{"stop the cluster", 2, stopCluster, nil},
		{"downgrade and upgrade", 2, downgradeAndUpgrade, nil},
		{"generate a root token", 1, generateRoot, func(o *owner) bool { return o.keys.shares != nil }},
		{"migrate the seal", 3, migrateSeal, func(o *owner) bool { return !o.keys.multiseal }},
		{"edit a schedule", 2, editSchedule, hasBackup},
		{drillAction, 12, runRandomDrill, canDrill},
	}
}

// write and revoke may start from a status with no waiting changes, which they must then change.
func write(o *owner, c *choice) {
	if c.of(2) == 0 {
		backUpAll(o)
	}
	writeSecret(o, o.current())
}

func revoke(o *owner, _ *choice) {
	backUpAll(o)
	revokeToken(o)
}

// revokeToken revokes an application's token, if one is left.
func revokeToken(o *owner) {
	now := o.current()
	i := slices.Index(now.Revoked[:], false)
	if i < 0 {
		return
	}

	o.retry("PUT", "auth/token/revoke", object{"token": o.tokens[i]}, nil)
	now.Revoked[i] = true
	o.history = append(o.history, now)
}

func backUpTo(name string) func(*owner, *choice) {
	return func(o *owner, _ *choice) {
		if findSchedule(o, name) == nil {
			o.schedules = append(o.schedules, newSchedule(o, name))
		}
		backUp(o, findSchedule(o, name))
	}
}

func rollBack(o *owner, c *choice) {
	i := c.of(len(o.saved))
	to := o.saved[i]
	o.logf("    to snapshot %d of %d, with %+v", i+1, len(o.saved), to.contents)
	writeSecret(o, o.current()) // the mistake to undo
	restore := func(force string) (string, error) {
		o.settle()
		return o.site.cli(o.token, "operator", "raft", "snapshot", "restore", "-address="+o.active.addr(), "-force="+force, to.path)
	}
	var refusal error
	o.site.await("roll back", func() error {
		out, err := restore("false")
		if err != nil && strings.Contains(out, "-force") {
			refusal, err = err, nil
		}
		return err
	})
	forced := refusal != nil
	if to.clusterID != o.clusterID { // otherwise production keeps its record of the changes that it undoes
		recordFork(o)
	}
	if !forced {
		retireWriters(o, production)
	}
	switch {
	case forced && to.restores == o.restores:
		o.t.Fatalf("the cluster refused a snapshot of its own past: %v", refusal)
	case forced:
		o.refused("rollback without -force", refusal)
		checkUnchanged(o)
		out, err := restore("true")
		if err != nil || !strings.Contains(out, "keys") {
			o.t.Fatalf("a forced rollback must succeed, and say which keys it brings back: %v\n%s", err, out)
		}
		retireWriters(o, production)
		o.keys, o.clusterID, o.tokens = to.keys, to.clusterID, to.tokens
		o.assets = to.assets
		for _, m := range o.nodes { // the snapshot may need other seals
			m.stop()
		}
		o.startAll()
	default:
		if to.keys.shares != nil && o.keys.has("shamir") && !slices.Equal(to.keys.shares, o.keys.shares) {
			o.reached(rollbackAfterRekey)
		}
		if then, now := to.keys.seals, o.keys.seals; len(then) == 1 && len(now) == 1 && then[0].name == now[0].name && then[0].keyID != now[0].keyID {
			o.reached(rollbackAfterSealKey)
		}
	}
	o.restores++
	o.client.forgetWrites()
	o.history = append(o.history, to.contents)
	o.settle()
	if ensureSchedules(o); forced {
		backUpAll(o)
	}
}

func startTestCopy(o *owner, c *choice) {
	s, m := o.schedules[c.of(len(o.schedules))], replaceTestCopy(o)
	o.logf("    %s, from the %s", m.name, s.name)
	restoreNewest(o, s, []*machine{m}, false)
	checkPromise(o, s, readContents(o, m))
}

func stopTestCopy(o *owner) {
	if o.testCopy != nil {
		o.testCopy.powerOff()
		o.testCopy = nil
		retireWriters(o, testCopy)
	}
	for _, s := range o.schedules {
		s.experiment = 0
	}
}

func replaceTestCopy(o *owner) *machine {
	stopTestCopy(o)
	o.testCopy = o.site.newMachine("copy")
	return o.testCopy
}

// exerciseTestCopy changes the copy, and backs it up. It may lack a schedule that production got later.
func exerciseTestCopy(o *owner) {
	if o.testCopy == nil {
		return
	}
	recordFork(o)
	experiment := o.next()

	var token string
	o.site.await("write to the test copy", func() (err error) {
		if token, err = o.testCopy.login(); err != nil {
			return err
		}
		return o.testCopy.call(token, "PUT", experimentPath, object{"value": experiment}, nil)
	})
	for _, s := range o.schedules {
		s.experiment = 0
		err := o.testCopy.call(token, "GET", schedulesPath+"config/"+s.name, nil, nil)
		if hasStatus(err, http.StatusNotFound) || hasStatus(err, http.StatusBadRequest) {
			continue
		}

		o.site.await("back up the test copy to the "+s.name, func() error {
			return o.testCopy.call(token, "PUT", schedulesPath+"run/"+s.name, nil, nil)
		})
		s.experiment = experiment

		var st struct{ Data scheduleStatus }
		if o.testCopy.call(token, "GET", schedulesPath+"status/"+s.name, nil, &st) == nil {
			s.recordWriter(testCopy, st.Data)
		}
	}
}

// lostNode was a cluster of one node. The owner has replaced it, but its disk still works.
type lostNode struct {
	name, disk string
	keys       keys
	writers    []string
}

// powerOnLostNode runs the lost node away from the clients, but with access to the backups.
func powerOnLostNode(o *owner, _ *choice) {
	m, lost := replaceTestCopy(o), o.lost
	m.name, o.lost = lost.name, nil
	m.revertVolume(lost.disk)
	for _, writer := range lost.writers {
		delete(o.retired, writer)
	}
	recordFork(o)
	m.configure(nil, lost.keys.blocks())
	m.start()
	o.site.await("unseal the lost node", func() error { return m.unseal(lost.keys.manualShares()) })
	exerciseTestCopy(o)
	writeSecret(o, o.current())
	backUpAll(o)
}

// loseOneDisk may replace the disk while other nodes are off. Most disks may fail afterwards.
func loseOneDisk(o *owner, c *choice) {
	i := max(0, c.of(len(o.nodes)+2)-2) // the first node matters most, because it may create a cluster
	m, others := o.nodes[i], slices.Delete(slices.Clone(o.nodes), i, i+1)
	off := others[:c.of(len(others)+1)]
	o.logf("    of %s, while %d other nodes are off", m.name, len(off))
	m.replaceDisk()
	for _, peer := range off {
		peer.powerOff()
	}
	if len(off) > 0 {
		running := others[len(off):]
		startWithoutQuorum(o, m, running)
		if m == o.nodes[0] && len(running) > 0 && o.selfInitializes() && !o.setup.RestoreBlock {
			o.reached(emptyFirstNode)
		}
		obey(o)
		checkStaysEmpty(o, m)
	}
	rejoin(o, m)
	if len(o.nodes) > 2 && c.of(2) == 0 {
		loseMostDisks(o, o.nodes[1+c.of(len(o.nodes)-1)])
	}
}

// rejoin makes a node with an empty disk a member again.
func rejoin(o *owner, m *machine) {
	i, others := slices.Index(o.nodes, m), o.without(m)
	m.powerOff()
	o.nodes = others

	if len(others) == 1 {
		others[0].powerOff()
		recoverQuorum(o, others[0])
		o.settle()
	} else { // docs/operations/nodes.md
		o.startAll()
		removePeer(o, m)
	}
	o.nodes = slices.Insert(others, i, m)
	o.startAll()
}

// loseMostDisks leaves one node with data. The others keep running, empty, while the owner recovers the quorum.
func loseMostDisks(o *owner, survivor *machine) {
	o.logf("    and then all disks but that of %s", survivor.name)
	o.settle()
	empty := slices.DeleteFunc(slices.Clone(o.nodes), func(m *machine) bool { return m == survivor })
	// Without one standby, a commit needs every other node. The survivor then has all that the model has.
	empty[slices.IndexFunc(empty, func(m *machine) bool { return m != o.active })].powerOff()
	writeSecret(o, o.current())
	for _, m := range empty {
		m.replaceDisk()
	}
	for _, m := range empty {
		startWithoutQuorum(o, m, []*machine{survivor})
		o.site.await(m.name+" must say that a peer has data", func() error {
			if err := m.call("", "GET", "sys/mounts", nil, nil); err == nil || !strings.Contains(err.Error(), "already has data") {
				return fmt.Errorf("its response: %v", err)
			}
			return nil
		})
	}
	obey(o)
	survivor.stop()
	if o.selfInitializes() && !o.setup.RestoreBlock {
		o.reached(emptyMajority)
	}
	checkStaysEmpty(o, empty...)
	recoverQuorum(o, survivor)
}

// recoverQuorum follows docs/operations/nodes.md on a survivor that is off.
func recoverQuorum(o *owner, survivor *machine) {
	survivor.writePeersFile()
	o.startAll()
}

// selfInitWindow is how long an empty first node is watched. Servers that created a second cluster did so after ten seconds.
const selfInitWindow = 13 * time.Second

// startWithoutQuorum starts an empty node that has no cluster to join. Beside a running peer, it must refuse operator init.
func startWithoutQuorum(o *owner, m *machine, running []*machine) {
	for _, peer := range running {
		o.site.await(peer.name+" must notice that the quorum is lost", func() error {
			var leader struct {
				Address string `json:"leader_address"`
			}
			if err := peer.call("", "GET", "sys/leader", nil, &leader); err != nil || leader.Address == "" {
				return err
			}
			return errors.New("it still follows " + leader.Address)
		})
	}
	o.configure()
	m.start()
	if len(running) > 0 {
		err := m.call("", "PUT", "sys/init", initRequest(o.keys), nil)
		if !hasStatus(err, http.StatusBadRequest) {
			o.t.Fatalf("invariant 2: operator init on %s must be refused, because %s has data: %v", m.name, running[0].name, err)
		}
		o.refused("operator init beside a node with data", err)
	}
}

// checkStaysEmpty fails if one of the empty nodes creates a cluster.
func checkStaysEmpty(o *owner, empty ...*machine) {
	var window time.Duration
	if slices.Contains(empty, o.nodes[0]) && (o.selfInitializes() || o.setup.RestoreBlock) {
		window = selfInitWindow
	}
	ctx, cancel := context.WithTimeout(context.Background(), window)
	defer cancel()
	_ = poll.Wait(ctx, func(context.Context) error {
		for _, m := range empty {
			if st, _ := m.status(); st.Initialized {
				o.t.Fatalf("invariant 2: %s created a second cluster, although other nodes have the data", m.name)
			}
		}
		return errors.New("still empty")
	})
}

// removePeer takes m, which is no longer in o.nodes, off the member list.
func removePeer(o *owner, m *machine) {
	o.site.await("remove "+m.name, func() error {
		var errs []error
		for _, peer := range o.nodes {
			errs = append(errs, peer.unseal(o.keys.manualShares()))
		}
		if err := errors.Join(errs...); err != nil {
			return err
		}
		if o.active = o.nodes[0]; checkMembers(o) == nil {
			return nil
		}
		return o.call("PUT", "sys/storage/raft/remove-peer", object{"server_id": m.name}, nil)
	})
	m.powerOff()
	o.settle()
}

func replaceAllDisks(o *owner) {
	var disk string
	for _, m := range o.nodes {
		disk, m.skew = m.replaceDisk(), 0
	}
	if writers := retireWriters(o, production); len(o.nodes) == 1 {
		o.lost = &lostNode{o.nodes[0].name, disk, o.keys, writers}
	}
	o.client.forgetWrites()
}

func loseAllDisks(o *owner, c *choice) {
	s := o.schedules[c.of(len(o.schedules))]
	o.logf("    and restore from the %s", s.name)
	replaceAllDisks(o)
	restoreCluster(o, s)
}

// restoreCluster reports whether the owner had to name a snapshot.
func restoreCluster(o *owner, s *schedule) (refused bool) {
	named := s.named()
	refused = restoreNewest(o, s, o.nodes, o.setup.RestoreBlock && s.name == bucket)
	for _, other := range o.schedules {
		if isAutomatic := !refused && !isRestoredByName(o, s); other != s || !isAutomatic {
			other.forked = other.forked || other.hasChangesBeyond(named)
		}
	}

	restored := readContents(o, o.nodes[0])
	checkPromise(o, s, restored)
	o.restores++
	o.history = append(o.history, restored)
	o.startAll()
	o.settle()
	ensureSchedules(o)
	return refused
}

// installAgain starts empty machines with the same configuration. Only a restore block brings the data back.
func installAgain(o *owner, _ *choice) {
	replaceAllDisks(o)
	if s := findSchedule(o, bucket); s != nil && o.setup.RestoreBlock {
		restoreCluster(o, s)
	} else {
		install(o)
	}
}

// cutPower kills all servers right after a write. The kernel's page cache survives; test/integration/powercut loses that too.
func cutPower(o *owner, _ *choice) {
	writeSecret(o, o.current())
	for _, m := range o.nodes {
		m.powerOff()
	}
	o.startAll()
}

func changeAddress(o *owner, c *choice) {
	m := o.nodes[c.of(len(o.nodes))]
	m.clusterPort = o.site.port()
	o.logf("    of %s to %s", m.name, m.clusterAddr())
	o.restart(m)
}

func addNode(o *owner, _ *choice) {
	o.nodes = append(o.nodes, o.site.newNode())
	o.startAll()
}

func removeNode(o *owner, c *choice) {
	i := c.of(len(o.nodes))
	m := o.nodes[i]
	o.logf("    %s", m.name)
	o.nodes = slices.Delete(o.nodes, i, i+1)
	removePeer(o, m)
}

// skewClock reboots the nodes with a wrong clock, or with a corrected one. S3 tolerates 15 minutes.
func skewClock(o *owner, c *choice) {
	skews := slices.DeleteFunc([]time.Duration{14 * time.Minute, -14 * time.Minute, 0}, func(d time.Duration) bool { return d == o.nodes[0].skew })
	skew := skews[c.of(len(skews))]
	o.logf("    to %v", skew)
	for _, m := range o.nodes {
		m.skew = skew
	}
	o.restart(o.nodes...)
	if _, meta := saveSnapshot(o); os.Getenv(binaryVariable) == "" && (time.Until(meta.Created)-skew).Abs() > 5*time.Minute {
		o.t.Fatalf("a snapshot is dated %v, so the clock is not skewed by %v", meta.Created, skew)
	}
	writeSecret(o, o.current())
	backUpAll(o)
}
