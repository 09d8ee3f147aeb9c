package raftstore

import (
	"errors"
	"io"

	"github.com/hashicorp/raft"
)

// yieldingTransport is a transport that sends no entries or heartbeats while this node's disk is stalled, so that peers elect another leader.
type yieldingTransport struct {
	raft.Transport
	hangs func() bool
}

// AppendEntries may retry once after a rejection: see pastOverlap.
func (y yieldingTransport) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if y.hangs() {
		return errHangs
	}
	if err := y.Transport.AppendEntries(id, to, args, resp); err != nil {
		return err
	}
	if next := pastOverlap(args, resp); next != nil {
		return y.Transport.AppendEntries(id, to, next, resp)
	}
	return nil
}

func (y yieldingTransport) AppendEntriesPipeline(id raft.ServerID, to raft.ServerAddress) (raft.AppendPipeline, error) {
	if y.hangs() {
		return nil, errHangs
	}
	inner, err := y.Transport.AppendEntriesPipeline(id, to)
	if err != nil {
		return nil, err
	}
	return yieldingPipeline{inner, y.hangs}, nil
}

// RequestPreVote implements raft.WithPreVote.
func (y yieldingTransport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	asks, ok := y.Transport.(raft.WithPreVote)
	if !ok {
		return errors.New("raftstore: the transport does not support pre-vote")
	}
	return asks.RequestPreVote(id, to, args, resp)
}

// Close implements raft.WithClose.
func (y yieldingTransport) Close() error {
	if c, ok := y.Transport.(io.Closer); ok {
		return c.Close()
	}
	return nil
}

type yieldingPipeline struct {
	raft.AppendPipeline
	hangs func() bool
}

func (p yieldingPipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	if p.hangs() {
		return nil, errHangs
	}
	return p.AppendPipeline.AppendEntries(args, resp)
}
