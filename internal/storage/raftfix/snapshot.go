package raftfix

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// receiveTimeout is how long the sender of a snapshot may pause before the part that has arrived is deleted.
const receiveTimeout = 30 * time.Second

var (
	errSenderStalled = fmt.Errorf("raftfix: the sender of a snapshot sent nothing for %s", receiveTimeout)
	errOtherHistory  = errors.New("raftfix: the snapshot is from another history than the follower's data; run 'vault operator doctor'")
)

// receive stores a snapshot, and then queues its installation. Raft would read it in the main loop, and grant no vote while
// its sender is frozen.
func (in *inbox) receive(rpc raft.RPC, req raft.InstallSnapshotRequest) {
	// A read from the connection cannot be interrupted, so nobody waits for this goroutine. It exits with the connection.
	body, pipe := io.Pipe()
	result := make(chan raft.RPCResponse, 1)
	go func() {
		_, err := io.Copy(pipe, rpc.Reader)
		pipe.CloseWithError(err)

		_, _ = io.Copy(io.Discard, rpc.Reader) // the transport would parse the rest as a request
		r := <-result
		rpc.Respond(r.Response, r.Error)
	}()

	if in.wasLeftOut(req.RPCHeader, req.Term) {
		body.Close()
		result <- raft.RPCResponse{Error: errLeftOut}
		return
	}
	if term := in.raft.CurrentTerm(); req.Term < term { // Raft would reject it too, but only after it has filled the disk
		body.Close()
		result <- raft.RPCResponse{Response: &raft.InstallSnapshotResponse{Term: term}}
		return
	}
	if in.awaitsCensus(&req) {
		body.Close()
		result <- raft.RPCResponse{Error: errOtherHistory}
		return
	}

	received, err := in.snapshots.Receive(stallReader{body, in.stopped})
	body.Close()
	if err != nil {
		result <- raft.RPCResponse{Error: err}
		return
	}

	outcome := in.queueInstall(req, received)
	received.Discard() // here, because it may wait for the disk
	result <- outcome
}

// queueInstall has the goroutine that checks requests run install, and waits for it.
func (in *inbox) queueInstall(req raft.InstallSnapshotRequest, received Received) raft.RPCResponse {
	result := make(chan raft.RPCResponse, 1)
	install := func() {
		resp, err := in.install(req, received)
		result <- raft.RPCResponse{Response: resp, Error: err}
	}

	select {
	case in.installs <- install:
		return <-result
	case <-in.stopped:
		return raft.RPCResponse{Error: errStopped}
	}
}

// install installs a snapshot, unless this node has its last entry already (figure 13). Raft would delete the entries after it,
// which the leader may have counted.
func (in *inbox) install(req raft.InstallSnapshotRequest, received Received) (*raft.InstallSnapshotResponse, error) {
	end := position{req.LastLogIndex, req.LastLogTerm}
	theirs := snapshotTimeline(req.Peers, end)
	forked, err := in.history.checkLeader(req.Term, theirs)
	if err != nil {
		return nil, err
	}

	if !forked && !in.repairsState(end) {
		known, err := in.hasEntry(end, req.Term, theirs)
		if err != nil {
			return nil, err
		}
		if known {
			return in.skipInstall(req)
		}
	}

	// A timeline may be too short to show a fork. The leader learns of this one from the next response, and counts it.
	if !forked && received.ContradictsState() {
		in.history.recordHiddenFork(req.Term)
		forked = true
	}
	if in.awaitsCensus(&req) {
		return nil, errOtherHistory
	}

	select {
	case in.fsm.busy <- struct{}{}:
		defer in.fsm.release()
	case <-in.stopped:
		return nil, errStopped
	}

	included := theirs.upTo(max(end.index, received.Applied()))
	included.committed = included.last
	if forked {
		return in.replaceFork(req, received, included)
	}
	return in.restore(req, received, included)
}

// awaitsCensus reports whether the leader sent a snapshot without knowing of a hidden fork. An earlier release never knows.
func (in *inbox) awaitsCensus(req *raft.InstallSnapshotRequest) bool {
	return in.history.hasHiddenFork(req.Term) && string(*censusField(req)) != forkCounted
}

// repairsState reports whether this node's state is damaged, and a snapshot that ends at end costs it no acknowledged entry.
func (in *inbox) repairsState(end position) bool {
	own := in.history.current()
	lastEntry := position{own.last, own.newest().term}
	return in.state.Report().NeedsState && !lastEntry.isAfter(end)
}

func (in *inbox) skipInstall(req raft.InstallSnapshotRequest) (*raft.InstallSnapshotResponse, error) {
	resp, err := in.confirmLeader(req.RPCHeader, req.Term)
	if err != nil {
		return nil, err
	}
	return &raft.InstallSnapshotResponse{Term: resp.Term, Success: resp.Success}, nil
}

// restore has Raft replace the state and the log. The caller holds fsm.busy.
func (in *inbox) restore(req raft.InstallSnapshotRequest, received Received, t timeline) (*raft.InstallSnapshotResponse, error) {
	in.history.setIncoming(&t)
	defer in.history.setIncoming(nil)

	// The snapshot is already stored, so Raft gets an empty body.
	received.Offer()
	req.Size = 0
	resp, err := deliver[*raft.InstallSnapshotResponse](in, raft.RPC{Command: &req, Reader: strings.NewReader("")})
	if err != nil {
		return nil, err
	}

	if resp.Success {
		in.verifiedTerm = req.Term
	}
	return resp, nil
}

// hasEntry reports whether this node's log or snapshot includes an entry of the leader of leaderTerm.
func (in *inbox) hasEntry(entry position, leaderTerm uint64, leader timeline) (bool, error) {
	term, err := termAt(in.log.Log, entry.index)
	if err != nil {
		return false, err
	}
	if isInLog := term != 0; isInLog {
		return term == entry.term, nil
	}

	snapshot, err := latestSnapshot(in.snapshots) // after the log, because compaction moves entries here
	if err != nil {
		return false, err
	}

	if entry.index < snapshot.index { // the index alone proves nothing: a quorum recovery can give it to another entry
		theirs, _ := leader.at(snapshot.index) // a repair can arrive before the leader has verified anything
		return theirs.term == snapshot.term || leaderTerm == in.verifiedTerm, nil
	}
	return entry == snapshot, nil
}

// stallReader fails a read after receiveTimeout, or when stopped is closed.
type stallReader struct {
	pipe    *io.PipeReader
	stopped <-chan struct{}
}

func (r stallReader) Read(b []byte) (n int, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		n, err = r.pipe.Read(b)
	}()

	var cause error
	select {
	case <-done:
		return n, err
	case <-time.After(receiveTimeout):
		cause = errSenderStalled
	case <-r.stopped:
		cause = errStopped
	}

	r.pipe.Close()
	<-done
	return 0, cause
}

// stateMachine keeps a local snapshot and the installation of a received one apart. Raft would record whichever finishes last,
// even if it is the older one.
type stateMachine struct {
	raft.BatchingFSM
	history *history
	busy    chan struct{} // full during either
}

func newStateMachine(fsm raft.BatchingFSM, h *history) *stateMachine {
	return &stateMachine{BatchingFSM: fsm, history: h, busy: make(chan struct{}, 1)}
}

// Restore switches the timeline too, before Raft stores another entry.
func (m *stateMachine) Restore(snapshot io.ReadCloser) error {
	if err := m.BatchingFSM.Restore(snapshot); err != nil {
		return err
	}

	m.history.adoptIncoming()
	return nil
}

// Snapshot must not wait, because an installation needs its goroutine.
func (m *stateMachine) Snapshot() (raft.FSMSnapshot, error) {
	select {
	case m.busy <- struct{}{}:
	default:
		return nil, raft.ErrNothingNewToSnapshot
	}

	snapshot, err := m.BatchingFSM.Snapshot()
	if err != nil {
		m.release()
		return nil, err
	}
	return localSnapshot{snapshot, m}, nil
}

func (m *stateMachine) release() { <-m.busy }

type localSnapshot struct {
	raft.FSMSnapshot
	fsm *stateMachine
}

// Release is called after Raft has recorded the snapshot and compacted the log.
func (s localSnapshot) Release() {
	s.FSMSnapshot.Release()
	s.fsm.release()
}
