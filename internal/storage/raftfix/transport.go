package raftfix

import (
	"errors"
	"io"
	"sync"

	"github.com/hashicorp/raft"
)

var errDeposed = errors.New("raftfix: this node no longer leads the term of the request")

// transport is the network as Raft sees it. It checks what Raft sends, and its inbox checks what arrives.
type transport struct {
	raft.Transport
	inbox   *inbox
	unfit   func() error
	started chan struct{} // closed once inbox.raft is set
	stop    func()

	mu      sync.Mutex
	matched map[raft.ServerID]match
}

// match says that a follower has accepted this node's log up to index, while this node led term.
type match struct{ term, index uint64 }

func newTransport(c Config, in *inbox) *transport {
	return &transport{
		Transport: c.Transport,
		inbox:     in,
		unfit:     c.Unfit,
		started:   make(chan struct{}),
		stop:      sync.OnceFunc(func() { close(in.stopped) }),
		matched:   map[raft.ServerID]match{},
	}
}

func (t *transport) start(r *raft.Raft) {
	t.inbox.raft = r
	close(t.started)

	t.Transport.SetHeartbeatHandler(t.inbox.heartbeat)
	t.inbox.running.Go(func() { t.inbox.run(t.Transport.Consumer()) })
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

// check returns an error if this node must not send a leader's request of that term.
//
// A deposed leader's goroutines keep reading the log while its successor rewrites it, so a request may mix the two logs. The term
// rises before the log changes. If it has not risen after Raft built the request, the request is sound.
func (t *transport) check(term uint64) error {
	<-t.started
	if t.inbox.raft.CurrentTerm() != term {
		return errDeposed
	}

	// Heartbeats do not touch the disk. Without them, the others elect a leader that can write.
	return t.unfit()
}

func (t *transport) AppendEntries(id raft.ServerID, addr raft.ServerAddress, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if err := t.check(req.Term); err != nil {
		return err
	}
	if err := t.holdRemoval(id, req); err != nil {
		return err
	}

	if err := t.Transport.AppendEntries(id, addr, req, resp); err != nil {
		return err
	}

	if retry := pastOverlap(req, resp); retry != nil {
		if err := t.Transport.AppendEntries(id, addr, retry, resp); err != nil {
			return err
		}
	}

	t.recordMatch(id, req, resp)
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

// recordMatch records how far a follower has come, for Node.Transfer.
func (t *transport) recordMatch(id raft.ServerID, req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) {
	if !resp.Success || lastIndex(req) == 0 {
		return
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	t.matched[id] = match{req.Term, lastIndex(req)}
}

// matchIndex returns the last index that a follower has accepted in term.
func (t *transport) matchIndex(id raft.ServerID, term uint64) uint64 {
	t.mu.Lock()
	defer t.mu.Unlock()

	if m := t.matched[id]; m.term == term {
		return m.index
	}
	return 0
}

func (t *transport) AppendEntriesPipeline(id raft.ServerID, addr raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.Transport.AppendEntriesPipeline(id, addr)
	if err != nil {
		return nil, err
	}
	return newPipeline(inner, t, id), nil
}

// RequestPreVote implements raft.WithPreVote.
func (t *transport) RequestPreVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	if err := t.unfit(); err != nil {
		return err
	}

	inner, ok := t.Transport.(raft.WithPreVote)
	if !ok {
		return errors.New("raftfix: the transport does not support pre-vote")
	}
	return inner.RequestPreVote(id, addr, req, resp)
}

// RequestVote claims a transfer only for the term after the one whose leader handed over. See inbox.timeoutNow.
func (t *transport) RequestVote(id raft.ServerID, addr raft.ServerAddress, req *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	own := *req // Raft shares req between goroutines
	own.LeadershipTransfer = req.LeadershipTransfer && req.Term == t.inbox.transferTerm.Load()+1
	return t.Transport.RequestVote(id, addr, &own, resp)
}
