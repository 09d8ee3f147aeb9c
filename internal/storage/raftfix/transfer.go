package raftfix

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
)

// termPrefix starts the Addr field of a TimeoutNow that has a term. Raft never reads that field, so earlier releases accept the request.
const termPrefix = "term="

var errLateTransfer = errors.New("raftfix: the node that handed over is no longer this node's leader")

// Transfer hands leadership to a voter, and returns once this node has stepped down. The caller must hold writes back meanwhile.
//
// It replaces Raft's transfer, whose goroutine can block forever after two failures. Raft then refuses all writes until a restart.
func (n *Node) Transfer(ctx context.Context, to raft.Server) error {
	term := n.CurrentTerm()
	deposed := func() bool { return n.CurrentTerm() != term || n.State() != raft.Leader }
	if deposed() {
		return raft.ErrNotLeader
	}

	caughtUp := func() bool { return deposed() || n.transport.follower(to.ID, term).matched >= n.LastIndex() }
	if err := await(ctx, n.Raft, caughtUp, nil); err != nil {
		return fmt.Errorf("wait for %s to catch up: %w", to.ID, err)
	}
	if deposed() {
		return nil
	}

	failed := make(chan error, 1)
	go func() { // exits within the transport's timeout
		req := &raft.TimeoutNowRequest{
			ProtocolVersion: raft.ProtocolVersionMax,
			ID:              []byte(n.id),
			Addr:            []byte(encodeTerm(term)),
		}
		if err := n.transport.Transport.TimeoutNow(to.ID, to.Address, req, new(raft.TimeoutNowResponse)); err != nil {
			failed <- err
		}
	}()

	if err := await(ctx, n.Raft, deposed, failed); err != nil {
		return fmt.Errorf("wait for %s to start an election: %w", to.ID, err)
	}
	return nil
}

// MatchIndex returns the last index that a follower has accepted in the current term.
func (n *Node) MatchIndex(id raft.ServerID) uint64 {
	return n.transport.follower(id, n.CurrentTerm()).matched
}

// await polls done for at most one election timeout, or until failed delivers an error.
func await(ctx context.Context, r *raft.Raft, done func() bool, failed <-chan error) error {
	ctx, cancel := context.WithTimeout(ctx, r.ReloadableConfig().ElectionTimeout)
	defer cancel()

	for !done() {
		select {
		case <-time.After(time.Millisecond):
		case err := <-failed:
			return err
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

func encodeTerm(term uint64) string { return termPrefix + strconv.FormatUint(term, 10) }

// TimeoutNow refuses Raft's own transfer.
func (t *transport) TimeoutNow(raft.ServerID, raft.ServerAddress, *raft.TimeoutNowRequest, *raft.TimeoutNowResponse) error {
	return errors.New("raftfix: use Node.Transfer to transfer leadership")
}

// timeoutNow accepts a transfer only from the current term's leader. Voters elect its target at once, so a late request would depose
// a later leader during its lease.
//
// The term can still rise before Raft acts. That costs at most an election, because transport.RequestVote then drops the claim.
func (in *inbox) timeoutNow(req *raft.TimeoutNowRequest) (*raft.TimeoutNowResponse, error) {
	term := in.raft.CurrentTerm()

	isCurrent := string(req.Addr) == encodeTerm(term)
	if !strings.HasPrefix(string(req.Addr), termPrefix) { // an earlier release
		_, leader := in.raft.LeaderWithID()
		isCurrent = leader == raft.ServerID(req.ID)
	}
	if !isCurrent {
		return nil, errLateTransfer
	}

	in.transferTerm.Store(term)
	return deliver[*raft.TimeoutNowResponse](in, raft.RPC{Command: req})
}
