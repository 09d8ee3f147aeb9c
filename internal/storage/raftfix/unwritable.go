package raftfix

import (
	"errors"
	"io"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/observe/health"
)

// Raft's main loop waits until it has stored a term or an entry. This file lets a node whose disk takes no writes still find its
// leader, and tell that leader why it stores nothing.

var errWaitingForDisk = errors.New("raftfix: this node is waiting for its disk")

// sighting is a leader's heartbeat.
type sighting struct {
	header raft.RPCHeader
	term   uint64
	at     time.Time
}

// recordSighting remembers the sender of a heartbeat, unless a later term has a leader.
func (in *inbox) recordSighting(req *raft.AppendEntriesRequest) {
	if last := in.recentSighting(); last != nil && last.term > req.Term {
		return
	}
	in.sighting.Store(&sighting{req.RPCHeader, req.Term, time.Now()})
}

// recentSighting returns nil once a follower would have started an election.
func (in *inbox) recentSighting() *sighting {
	last := in.sighting.Load()
	if last == nil || time.Since(last.at) > 2*in.raft.ReloadableConfig().HeartbeatTimeout {
		return nil
	}
	return last
}

// HeardLeader is like LeaderWithID, but needs no main loop, and never returns this node. It is good only for forwarding.
func (n *Node) HeardLeader() (raft.ServerAddress, raft.ServerID) {
	last := n.transport.inbox.recentSighting()
	if last == nil {
		return "", ""
	}
	return n.transport.DecodePeer(last.header.Addr), raft.ServerID(last.header.ID)
}

// reportUnwritable responds to a heartbeat of any term with the fault. Raft sees the heartbeat only if its main loop is free.
func (in *inbox) reportUnwritable(rpc raft.RPC, term uint64, fault *health.Fault) {
	select {
	case in.mainLoop <- raft.RPC{Command: rpc.Command, RespChan: make(chan raft.RPCResponse, 1)}:
	default:
	}

	own := in.raft.CurrentTerm()
	resp := &raft.AppendEntriesResponse{Term: own, Success: own == term}
	Report{Unwritable: fault}.addTo(resp)
	rpc.Respond(resp, nil)
}

// RejectWaiting fails the requests that queue behind a stalled write. Each holds a connection and its buffers, and the senders
// keep retrying on new connections.
func (n *Node) RejectWaiting() {
	for {
		select {
		case rpc := <-n.transport.Transport.Consumer():
			go reject(rpc) // exits with the connection
		default:
			return
		}
	}
}

func reject(rpc raft.RPC) {
	if rpc.Reader != nil {
		_, _ = io.Copy(io.Discard, rpc.Reader) // the transport would parse the rest as a request
	}
	rpc.Respond(nil, errWaitingForDisk)
}
