package raftfix

import (
	"sync"

	"github.com/hashicorp/raft"
)

// pipeline closes itself after a response that makes Raft stop reading: an error, a rejection or a later term.
// Raft would wait forever to send the next request, and could not shut down. It also closes if the follower needs a repair.
type pipeline struct {
	raft.AppendPipeline
	transport *transport
	follower  raft.ServerID
	responses chan raft.AppendFuture
	closed    chan struct{}
	once      sync.Once
}

func newPipeline(inner raft.AppendPipeline, t *transport, follower raft.ServerID) *pipeline {
	p := &pipeline{
		AppendPipeline: inner,
		transport:      t,
		follower:       follower,
		responses:      make(chan raft.AppendFuture),
		closed:         make(chan struct{}),
	}
	go p.forward() // exits on Close
	return p
}

func (p *pipeline) forward() {
	defer p.Close()

	for {
		var f raft.AppendFuture
		select {
		case f = <-p.AppendPipeline.Consumer():
		case <-p.closed:
			return
		}

		// Error is not safe for concurrent use, so call it before Raft has the future.
		accepted := f.Error() == nil && f.Response().Success && f.Response().Term <= f.Request().Term
		if accepted {
			p.transport.recordResponse(p.follower, f.Request(), f.Response())
		}

		select {
		case p.responses <- f:
		case <-p.closed:
			return
		}

		if !accepted || reportIn(f.Response()).NeedsState {
			return
		}
	}
}

func (p *pipeline) AppendEntries(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	own, err := p.transport.check(req.Term)
	if err != nil {
		return nil, err
	}
	*leaderField(req) = own.since(req.PrevLogEntry).encode()

	if err := p.transport.holdRemoval(p.follower, req); err != nil {
		return nil, err
	}

	return p.AppendPipeline.AppendEntries(req, resp)
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.responses }

func (p *pipeline) Close() error {
	p.once.Do(func() { close(p.closed) })
	return p.AppendPipeline.Close()
}
