// Package raftfix runs hashicorp/raft 1.7.3 behind workarounds for its faults. It changes neither the library nor its protocol.
//
//	upstream  fault                                                          workaround        test
//	#695      a heartbeat changes the term beside the main loop              inbox.heartbeat   TestHeartbeatsUseTheMainLoop
//	none      a follower commits entries that the leader has not verified    inbox.append      TestFollowerCommitsOnlyVerifiedEntries
//	#205      entries are not checked against the snapshot                   inbox.append      TestEntriesThatOverlapTheSnapshot
//	#205      the same, on a follower of an earlier release                  pastOverlap       TestEarlierReleaseGetsPastItsSnapshot
//	#697      after a snapshot, Raft remembers the end of the deleted log    logStore.GetLog   TestSnapshotReplacesALongerLog
//	#697      the same, on a follower of an earlier release                  MinTrailingLogs   server's TestTrailingLogs
//	#697      a crash leaves a log that contradicts the snapshot             DropStaleLog      TestCrashBeforeTheLogIsDeleted
//	none      a late snapshot deletes acknowledged entries                   inbox.install     TestLateSnapshotIsIgnored
//	none      the main loop waits for a snapshot's sender                    inbox.receive     TestFrozenSnapshotBlocksNothing
//	#248      a local snapshot overwrites the index of a received one        stateMachine      TestInstallWaitsForALocalSnapshot
//	#696      failed transfers block the writes of a later term              Node.Transfer     TestFailedTransfersBlockNoWrites
//	none      TimeoutNow has no term                                         inbox.timeoutNow  TestLateTimeoutNowIsRefused
//	none      a restarted follower forgets that its leader has a lease       inbox.vote        TestRestartedNodeDelaysItsVote
//	none      a voter with an old member list rejects the only candidate     inbox.asVoter     TestVoteForAnUnknownVoter
//	none      a node that stores its uncommitted removal blocks elections    holdRemoval       raftstore's TestElectionAfterALostRemoval
//	none      a candidate never forgets a lost leader, and refuses votes     expireLeader      TestCandidateForgetsALostLeader
//	none      a candidate renews a lease, and can win before it expires      inbox.append      TestCandidateRenewsNoLease
//	#661      a crash pairs a vote's term with the previous candidate        logStore.Set      TestCrashDuringAVote
//	none      a deposed leader sends a mixture of two logs                   transport.check   TestDeposedLeaderSendsNothing
//	none      a quorum recovery uses a term twice                            SkipTerms         raftstore's TestRecoveryUsesNoTermTwice
//	none      nodes that a recovery left out depose its leader               inbox.wasLeftOut  raftstore's TestLostNodesReturnAfterARecovery
//	#503      a leader with a stalled disk keeps sending heartbeats          transport.check   raftstore's TestADiskThatHangsMovesTheLead
//	none      a node that cannot store a term never learns of its leader     HeardLeader       raftstore's TestUnwritableNodeKnowsItsLeader
//	none      on slow disks, every election expires before its votes         electionTimer     raftstore's TestElectionOnSlowDisks
//	#612      a leader waits forever to write to a failed pipeline           pipeline          TestFailedPipelineCloses
//	#614      a leader whose writes fail is elected again                    Config.Unfit      raftstore's TestFailingLogWinsNoElection
//	none      reverted disks use an index and a term twice                   history           raftstore's TestRevertedDisks
//	none      a follower cannot ask for a snapshot                           transport.repair  raftstore's TestDamageIsRepaired
//
// "Figure" refers to Ongaro and Ousterhout, "In Search of an Understandable Consensus Algorithm (Extended Version)", 2014.
package raftfix

import (
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// MinTrailingLogs keeps a leader's log longer than a follower's uncommitted entries, of which there are a few hundred at most.
// A follower of an earlier release never catches up after a snapshot that ends before those entries do.
const MinTrailingLogs = 1024

// Config is what raft.NewRaft takes, and what the workarounds need besides.
type Config struct {
	Raft      *raft.Config
	FSM       raft.BatchingFSM
	State     State
	Log       Log
	Snapshots Snapshots
	Transport raft.Transport

	// Lease is the longest time for which a leader serves reads after a follower has accepted an entry.
	Lease time.Duration
	// Unfit returns an error while this node must neither lead nor stand for election, such as with a stalled disk.
	Unfit func() error
}

// State is the data of the state machine, which outlasts a restart.
type State interface {
	// Applied returns the index of the last command in the state.
	Applied() uint64
	// Export returns the state as the content of a snapshot.
	Export() (stream io.ReadCloser, size int64, err error)
	// Save keeps a copy of the state and the log, before a snapshot of another history replaces them.
	Save() error
	// Report must not touch the disk.
	Report() Report
}

// Log stores the entries, the term and the vote. It has no gaps, so Raft empties it when it installs a snapshot.
type Log interface {
	raft.LogStore
	raft.StableStore
}

// Snapshots is a snapshot store that receives a leader's snapshot before Raft sees it.
type Snapshots interface {
	raft.SnapshotStore
	// Receive stores a snapshot without using it. Calls may overlap.
	Receive(io.Reader) (Received, error)
	// SetPeers sets that field in the SnapshotMeta of a new sink. Raft no longer reads it, so it holds the timeline.
	SetPeers(raft.SnapshotSink, []byte)
}

// Received is a snapshot that has arrived whole.
type Received interface {
	// Applied is like State.Applied. It may exceed the snapshot's index.
	Applied() uint64
	// ContradictsState reports whether its data shows that it is from another history than the state.
	ContradictsState() bool
	// Offer makes it the content of the next sink that Raft closes without writing to it.
	Offer()
	// Discard deletes it, unless Raft has installed it.
	Discard()
}

// Node is a running Raft. Use Transfer instead of its LeadershipTransfer methods.
type Node struct {
	*raft.Raft
	id          raft.ServerID
	transport   *transport
	configuring sync.Mutex
}

// Start starts Raft. Waiting for the result of Shutdown also stops the workarounds, and closes the transport.
func Start(c Config) (*Node, error) {
	if err := DropStaleLog(c.Log, c.Snapshots); err != nil {
		return nil, err
	}

	timeline, err := readTimeline(c.Log, c.Snapshots)
	if err != nil {
		return nil, err
	}
	proven, err := provenCommit(c.Log, max(timeline.committed, c.State.Applied()), timeline.last)
	if err != nil {
		return nil, err
	}

	history := &history{logger: c.Raft.Logger, state: c.State, timeline: timeline, provenCommit: proven}
	log := &logStore{Log: c.Log, history: history, election: electionTimer{configured: c.Raft.ElectionTimeout}}
	fsm := newStateMachine(c.FSM, history)
	in, err := newInbox(c, log, fsm)
	if err != nil {
		return nil, err
	}

	t := newTransport(c, in)
	r, err := newRaft(c.Raft, fsm, log, snapshotStore{c.Snapshots, history}, t)
	if err != nil {
		return nil, err
	}

	n := &Node{Raft: r, id: c.Raft.LocalID, transport: t}
	log.election.node.Store(n)
	t.start(r)
	return n, nil
}

// UpdateConfig replaces ReloadConfig, with which concurrent callers would undo each other's changes.
func (n *Node) UpdateConfig(change func(*raft.ReloadableConfig)) error {
	n.configuring.Lock()
	defer n.configuring.Unlock()

	config := n.ReloadableConfig()
	change(&config)
	return n.ReloadConfig(config)
}

// newRaft converts Raft's panic about an unreadable log to an error.
func newRaft(c *raft.Config, fsm raft.FSM, log Log, snapshots raft.SnapshotStore, t raft.Transport) (r *raft.Raft, err error) {
	defer func() {
		switch p := recover().(type) {
		case nil:
		case error:
			err = p
		default:
			err = fmt.Errorf("%v", p)
		}
	}()

	return raft.NewRaft(c, fsm, log, log, snapshots, t)
}

// position identifies a log entry.
type position struct{ index, term uint64 }

// isAfter reports whether a log that ends at p is newer than one that ends at other.
func (p position) isAfter(other position) bool {
	if p.term != other.term {
		return p.term > other.term
	}
	return p.index > other.index
}

// latestSnapshot returns the last entry that the snapshot includes, or zeros if there is no snapshot.
func latestSnapshot(snapshots raft.SnapshotStore) (position, error) {
	meta, err := latestMeta(snapshots)
	return position{meta.Index, meta.Term}, err
}

func latestMeta(snapshots raft.SnapshotStore) (raft.SnapshotMeta, error) {
	list, err := snapshots.List()
	if err != nil {
		return raft.SnapshotMeta{}, err
	}
	if len(list) == 0 {
		return raft.SnapshotMeta{}, nil
	}
	return *list[0], nil
}
