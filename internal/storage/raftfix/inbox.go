package raftfix

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

var (
	errStopped      = errors.New("raftfix: this node is stopping")
	errLeftOut      = errors.New("raftfix: the cluster has recovered its quorum without the sender")
	errNotFollowing = errors.New("raftfix: this node stored the entries, but does not follow their leader")
)

// inbox checks the requests of other nodes, and passes them to Raft's main loop.
//
// A check runs outside the main loop, so it must still be true when Raft acts on the request. Two rules ensure that:
//   - The inbox checks a request only after Raft has responded to the previous one. Heartbeats pass it, but never change the log.
//   - Without a request, Raft only creates a new cluster, compacts committed entries, or appends as the leader of a later term.
//     In a later term, it rejects the request itself.
type inbox struct {
	raft      *raft.Raft
	log       *logStore
	fsm       *stateMachine
	state     State
	history   *history
	snapshots Snapshots

	mainLoop chan raft.RPC // unbuffered
	installs chan func()   // run by the goroutine that checks requests
	stopped  chan struct{}
	running  sync.WaitGroup

	verifiedTerm uint64        // the leader of this term has verified this node's log and snapshot
	votesFrom    time.Time     // no vote is granted before this
	transferTerm atomic.Uint64 // the term of the last leader that handed over to this node
	replacing    atomic.Bool   // see replaceFork

	sighting atomic.Pointer[sighting]
	rivals   *rivalSet
}

func newInbox(c Config, log *logStore, fsm *stateMachine) (*inbox, error) {
	in := &inbox{
		log:       log,
		fsm:       fsm,
		state:     c.State,
		history:   log.history,
		snapshots: c.Snapshots,
		mainLoop:  make(chan raft.RPC),
		installs:  make(chan func()),
		stopped:   make(chan struct{}),
	}

	last, err := in.lastEntry()
	if err != nil {
		return nil, err
	}

	in.rivals = loadRivals(c.Log, last.index)
	in.verifiedTerm = last.term // only the leader of a term creates its entries: see SkipTerms
	if last.index > 0 {
		in.votesFrom = time.Now().Add(c.Lease)
	}
	return in, nil
}

func (in *inbox) run(requests <-chan raft.RPC) {
	for {
		select {
		case rpc := <-requests:
			in.handle(rpc)
		case install := <-in.installs:
			install()
		case <-in.stopped:
			return
		}
	}
}

// handle never changes a request, because an in-memory transport shares it with the sender.
func (in *inbox) handle(rpc raft.RPC) {
	switch req := rpc.Command.(type) {
	case *raft.AppendEntriesRequest:
		rpc.Respond(in.append(*req))
	case *raft.InstallSnapshotRequest:
		in.running.Go(func() { in.receive(rpc, *req) })
	case *raft.RequestPreVoteRequest:
		rpc.Respond(in.preVote(*req))
	case *raft.RequestVoteRequest:
		rpc.Respond(in.vote(*req))
	case *raft.TimeoutNowRequest:
		rpc.Respond(in.timeoutNow(req))
	default:
		rpc.Respond(deliver[any](in, raft.RPC{Command: req}))
	}
}

// deliver passes a request to the main loop, and waits for the response.
func deliver[Response any](in *inbox, rpc raft.RPC) (resp Response, err error) {
	responses := make(chan raft.RPCResponse, 1)
	rpc.RespChan = responses

	select {
	case in.mainLoop <- rpc:
	case <-in.stopped:
		return resp, errStopped
	}

	select {
	case r := <-responses:
		resp, _ = r.Response.(Response) // nil after some errors
		return resp, r.Error
	case <-in.stopped:
		return resp, errStopped
	}
}

// heartbeat replaces Raft's fast path, which changes the term and the state beside the main loop. An old leader then writes
// entries in its successor's term.
//
// The fast path exists so that a follower's slow disk does not cost the leader its quorum. So if the main loop is busy, a follower
// responds to its own term's heartbeat here. That changes nothing, and promises nothing: only entries commit or renew a lease.
func (in *inbox) heartbeat(rpc raft.RPC) {
	req := rpc.Command.(*raft.AppendEntriesRequest)
	if in.wasLeftOut(req.RPCHeader, req.Term) {
		rpc.Respond(nil, errLeftOut)
		return
	}

	// A node that knows a leader may serve reads, so it must know of a fork first.
	if _, err := in.history.checkLeader(req.Term, decodeTimeline(*leaderField(req))); err != nil {
		rpc.Respond(nil, err)
		return
	}

	in.recordSighting(req)
	if fault := in.state.Report().Unwritable; fault != nil {
		in.reportUnwritable(rpc, req.Term, fault)
		return
	}

	select {
	case in.mainLoop <- rpc:
		return
	default:
	}

	if in.raft.State() == raft.Follower && in.raft.CurrentTerm() == req.Term {
		rpc.Respond(&raft.AppendEntriesResponse{Term: req.Term, LastLog: in.raft.LastIndex(), Success: true}, nil)
		return
	}

	select {
	case in.mainLoop <- rpc:
	case <-in.stopped:
	}
}

// wasLeftOut reports whether a quorum recovery has dropped the sender. Such nodes must not learn the new term:
// they would elect a leader in a later one, which would replace this node's data.
func (in *inbox) wasLeftOut(sender raft.RPCHeader, term uint64) bool {
	if !predatesRecovery(term, in.raft.CurrentTerm()) {
		return false
	}

	isSender := func(s raft.Server) bool { return s.ID == raft.ServerID(sender.ID) }
	return !slices.ContainsFunc(in.raft.GetConfiguration().Configuration().Servers, isSender)
}

// confirmLeader passes a heartbeat to Raft in place of a leader's request, so that Raft still checks the term.
func (in *inbox) confirmLeader(header raft.RPCHeader, term uint64) (*raft.AppendEntriesResponse, error) {
	return deliver[*raft.AppendEntriesResponse](in, raft.RPC{Command: &raft.AppendEntriesRequest{RPCHeader: header, Term: term}})
}

// rejectFork asks the leader for its state. It claims an empty log, so that an earlier release sends a snapshot if it has one.
func (in *inbox) rejectFork(req *raft.AppendEntriesRequest) (*raft.AppendEntriesResponse, error) {
	resp, err := in.confirmLeader(req.RPCHeader, req.Term)
	if err != nil {
		return nil, err
	}

	report := in.state.Report()
	report.NeedsState = true
	report.Fork = in.history.current().encode()
	report.IsForkHidden = in.history.hasHiddenFork(req.Term)
	in.rivals.add(raft.ServerID(req.ID), rival{IsHidden: report.IsForkHidden, seenAt: in.raft.LastIndex()})

	rejection := &raft.AppendEntriesResponse{Term: resp.Term}
	report.addTo(rejection)
	return rejection, nil
}

func (in *inbox) append(req raft.AppendEntriesRequest) (*raft.AppendEntriesResponse, error) {
	if in.wasLeftOut(req.RPCHeader, req.Term) {
		return nil, errLeftOut
	}

	leader := decodeTimeline(*leaderField(&req))
	fromEntries := startingAt(position{req.PrevLogEntry, req.PrevLogTerm}).with(req.Entries...) // an earlier release sends no timeline
	forked, err := in.history.checkLeader(req.Term, leader, fromEntries)
	if err != nil {
		return nil, err
	}
	if forked {
		return in.rejectFork(&req)
	}

	// The request verifies this node's log only up to its last entry (figure 2). Raft would commit up to the end of the log.
	verified := lastIndex(&req)
	req.LeaderCommitIndex = min(req.LeaderCommitIndex, verified)

	isHeartbeat := verified == 0
	if !isHeartbeat {
		defer in.log.phantom.Store(0) // skipSnapshot may set it
		if err := in.skipSnapshot(&req); err != nil {
			return nil, err
		}
	}

	resp, err := deliver[*raft.AppendEntriesResponse](in, raft.RPC{Command: &req})
	if err != nil {
		return nil, err
	}

	report := in.state.Report()
	report.SameHistory = in.history.current().canConfirm(leader)
	report.addTo(resp)
	if !resp.Success || isHeartbeat {
		return resp, nil
	}
	in.verifiedTerm = req.Term

	// The response renews the leader's lease, which relies on a follower's timer. During a transfer, Raft stays a candidate.
	if in.raft.State() != raft.Follower || in.raft.CurrentTerm() != req.Term {
		return nil, errNotFollowing
	}
	return resp, nil
}

// lastIndex returns the index of a request's last entry, or of its previous entry if it has none. It is 0 for a heartbeat.
func lastIndex(req *raft.AppendEntriesRequest) uint64 {
	return req.PrevLogEntry + uint64(len(req.Entries))
}

// skipSnapshot rewrites a request that starts in this node's snapshot, which Raft cannot check. It drops the entries that the
// snapshot includes, and turns Raft's check off. A snapshot has only committed entries, so once it matches, it always will.
func (in *inbox) skipSnapshot(req *raft.AppendEntriesRequest) error {
	first, err := in.log.FirstIndex()
	if err != nil {
		return err
	}

	isLogEmpty := first == 0
	startsInLog := !isLogEmpty && max(req.PrevLogEntry, 1) >= first // without a previous entry, the request starts at 1
	if startsInLog {
		return nil
	}

	snapshot, err := latestSnapshot(in.snapshots)
	if err != nil {
		return err
	}
	if snapshot.index == 0 || req.PrevLogEntry > snapshot.index {
		return nil
	}

	if !in.continuesSnapshot(req, snapshot) {
		if req.PrevLogEntry == 0 && req.Term >= in.raft.CurrentTerm() { // Raft would check nothing, and accept it
			return fmt.Errorf("raftfix: the leader's log does not match this node's snapshot at entry %d", snapshot.index)
		}
		return nil
	}

	included := min(snapshot.index, lastIndex(req)) - req.PrevLogEntry
	req.Entries = req.Entries[included:]
	req.PrevLogEntry, req.PrevLogTerm = 0, 0
	if isLogEmpty {
		in.log.phantom.Store(snapshot.index + 1)
	}
	return nil
}

// continuesSnapshot reports whether the sender's log has the entries of this node's snapshot. After a quorum recovery, it may not.
func (in *inbox) continuesSnapshot(req *raft.AppendEntriesRequest, snapshot position) bool {
	switch {
	case req.PrevLogEntry == snapshot.index:
		return req.PrevLogTerm == snapshot.term
	case lastIndex(req) >= snapshot.index:
		atSnapshotEnd := req.Entries[snapshot.index-req.PrevLogEntry-1]
		return atSnapshotEnd.Term == snapshot.term
	default: // the request ends inside the snapshot, so it has no term to compare
		return req.Term == in.verifiedTerm
	}
}

// lastEntry returns the last entry of the log, or of the snapshot if the log is empty.
func (in *inbox) lastEntry() (position, error) {
	index, err := in.log.LastIndex()
	if err != nil {
		return position{}, err
	}
	if index == 0 {
		return latestSnapshot(in.snapshots)
	}

	term, err := termAt(in.log.Log, index)
	return position{index, term}, err
}
