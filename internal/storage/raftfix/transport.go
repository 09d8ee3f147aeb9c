package raftfix

import (
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

var errDeposed = errors.New("raftfix: this node no longer leads the term of the request")

// transport is the network as Raft sees it. It checks what Raft sends, and its inbox checks what arrives.
type transport struct {
	raft.Transport
	id      raft.ServerID
	inbox   *inbox
	logger  hclog.Logger
	unfit   func() error
	started chan struct{} // closed once inbox.raft is set
	stop    func()

	mu        sync.Mutex
	followers map[raft.ServerID]follower
}

func newTransport(c Config, in *inbox) *transport {
	return &transport{
		Transport: c.Transport,
		id:        c.Raft.LocalID,
		inbox:     in,
		logger:    c.Raft.Logger,
		unfit:     c.Unfit,
		started:   make(chan struct{}),
		stop:      sync.OnceFunc(func() { close(in.stopped) }),
		followers: map[raft.ServerID]follower{},
	}
}

func (t *transport) start(r *raft.Raft) {
	t.inbox.raft = r
	t.inbox.history.raft = r
	close(t.started)

	t.Transport.SetHeartbeatHandler(t.inbox.heartbeat)
	t.inbox.running.Go(func() { t.inbox.run(t.Transport.Consumer()) })
	t.inbox.running.Go(func() { t.inbox.rivals.storeChanges(t.inbox.log.Log, t.inbox.stopped) })
}

// Close implements raft.WithClose. Raft calls it after its own goroutines have exited.
func (t *transport) Close() error {
	t.stop()
	t.inbox.running.Wait()

	if c, ok := t.Transport.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

func (t *transport) Consumer() <-chan raft.RPC { return t.inbox.mainLoop }

// SetHeartbeatHandler ignores Raft's handler: see inbox.heartbeat.
func (t *transport) SetHeartbeatHandler(func(raft.RPC)) {}

// history waits until Raft has started.
func (t *transport) history() *history {
	<-t.started
	return t.inbox.history
}

// check returns the timeline to send with a leader's request of that term, or an error if this node must not send one.
//
// A deposed leader's goroutines keep reading the log while its successor rewrites it, so a request may mix the two logs. The term
// rises before the log changes. If it has not risen after Raft built the request, the request is sound.
func (t *transport) check(term uint64) (timeline, error) {
	h := t.history()
	own := h.withVoters(h.current())
	if t.inbox.raft.CurrentTerm() != term {
		return timeline{}, errDeposed
	}

	// Heartbeats do not touch the disk. Without them, the others elect a leader that can write.
	return own, t.unfit()
}

func (t *transport) AppendEntries(
	id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	own, err := t.check(req.Term)
	if err != nil {
		return err
	}

	if lastIndex(req) == 0 {
		heartbeat := *req
		*leaderField(&heartbeat) = own.since(own.last).encode()
		return t.sendHeartbeat(id, addr, &heartbeat, resp)
	}
	*leaderField(req) = own.encode()

	if err := t.holdRemoval(id, req); err != nil {
		return err
	}

	// Repair before sending if that is due, or else right after a rejection: Raft may wait ten seconds before it tries again.
	if !t.isRepairDue(id, req.Term) {
		if err := t.sendEntries(id, addr, req, resp); err != nil {
			return err
		}
		if resp.Success || !t.isRepairDue(id, req.Term) {
			return nil
		}
	}

	t.repair(id, addr, req)
	return t.sendEntries(id, addr, req, resp)
}

func (t *transport) sendHeartbeat(
	id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if err := t.Transport.AppendEntries(id, addr, req, resp); err != nil {
		return err
	}

	t.recordHeartbeat(id, req.Term, resp)
	return nil
}

func (t *transport) sendEntries(
	id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) error {
	if err := t.Transport.AppendEntries(id, addr, req, resp); err != nil {
		return err
	}

	if retry := pastOverlap(req, resp); retry != nil {
		if err := t.Transport.AppendEntries(id, addr, retry, resp); err != nil {
			return err
		}
		req.Entries = req.Entries[:1+len(retry.Entries)] // a transport may shorten a request, and Raft counts what is left
	}

	t.recordResponse(id, req, resp)
	isConfirmed := resp.Term <= req.Term && reportIn(resp).SameHistory
	t.updateFollower(id, req.Term, func(f *follower) { f.hasSameHistory = isConfirmed })
	return nil
}

// pastOverlap returns a second request for a follower that rejected entries which it may have already, or nil.
//
// A follower of an earlier release lacks inbox.skipSnapshot. If the response to its first entries after a snapshot is lost, it rejects
// them forever. The second request names a later previous entry. The follower checks that as usual, which verifies all earlier ones.
func pastOverlap(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) *raft.AppendEntriesRequest {
	rejected := !resp.Success && resp.Term <= req.Term
	mayOverlap := len(req.Entries) > 0 && resp.LastLog > req.PrevLogEntry
	if !rejected || !mayOverlap {
		return nil
	}

	retry := *req
	retry.PrevLogEntry, retry.PrevLogTerm = req.Entries[0].Index, req.Entries[0].Term
	retry.Entries = req.Entries[1:]
	retry.LeaderCommitIndex = min(req.LeaderCommitIndex, lastIndex(req))
	return &retry
}

// InstallSnapshot sends the present timeline, because the state may have entries beyond the recorded snapshot.
func (t *transport) InstallSnapshot(
	id raft.ServerID, addr raft.ServerAddress, req *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader,
) error {
	own, err := t.check(req.Term)
	if err != nil {
		return err
	}

	req.Peers = own.encode()
	if err := t.checkReplaceable(id, addr, req); err != nil {
		return err
	}
	return t.Transport.InstallSnapshot(id, addr, req, resp, data)
}

func (t *transport) AppendEntriesPipeline(id raft.ServerID, addr raft.ServerAddress) (raft.AppendPipeline, error) {
	if t.follower(id, t.inbox.raft.CurrentTerm()).report.NeedsState { // only AppendEntries repairs
		return nil, raft.ErrPipelineReplicationNotSupported
	}

	inner, err := t.Transport.AppendEntriesPipeline(id, addr)
	if err != nil {
		return nil, err
	}
	return newPipeline(inner, t, id), nil
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(
	id raft.ServerID, addr raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse,
) error {
	if err := t.unfit(); err != nil {
		return err
	}
	if t.inbox.replacing.Load() {
		return errReplacing
	}

	inner, ok := t.Transport.(raft.WithPreVote)
	if !ok {
		return errors.New("raftfix: the transport does not support pre-vote")
	}
	if err := inner.RequestPreVote(id, addr, req, resp); err != nil {
		return err
	}

	// Predict the decision of inbox.vote.
	own := t.history().forElection()
	voter := decodeTimeline(resp.Addr)
	switch {
	case own.supersedes(voter):
		resp.Granted = true
	case voter.supersedes(own):
		resp.Granted = false
	}
	return nil
}

// RequestVote claims a transfer only for the term after the one whose leader handed over. See inbox.timeoutNow.
func (t *transport) RequestVote(
	id raft.ServerID, addr raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse,
) error {
	own := *req // Raft shares req between goroutines
	own.LeadershipTransfer = req.LeadershipTransfer && req.Term == t.inbox.transferTerm.Load()+1
	*candidateField(&own) = t.history().forElection().encode()
	return t.sendVote(id, addr, &own, resp)
}
