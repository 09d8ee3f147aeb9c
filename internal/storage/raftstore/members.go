package raftstore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

// Server is a member of the cluster.
type Server struct {
	ID      string
	Address string // host:port of its cluster listener
	Voter   bool
	Leader  bool // as far as this node knows
}

// Bootstrap creates a single-node cluster at addr, or at the transport's address if addr is "". It fails if the node has state.
func (s *Store) Bootstrap(addr string) error {
	address := raft.ServerAddress(addr)
	if addr == "" {
		address = s.addr
	}

	f := s.raft.BootstrapCluster(raft.Configuration{Servers: []raft.Server{{ID: s.id, Address: address}}})
	if err := s.await(context.Background(), f.Error); err != nil {
		return fmt.Errorf("raftstore: bootstrap a cluster: %w", err)
	}

	s.electIfAlone()
	return nil
}

// AddVoter adds a voter, or changes a member's address. It returns storage.ErrNotLeader on a follower.
func (s *Store) AddVoter(ctx context.Context, id, addr string) error {
	return s.changeMembership(ctx, "add "+id, func(timeout time.Duration) raft.Future {
		return s.raft.AddVoter(raft.ServerID(id), raft.ServerAddress(addr), 0, timeout)
	})
}

// AddNonvoter adds a member that replicates the log but is not part of the quorum. It returns storage.ErrNotLeader on a follower.
func (s *Store) AddNonvoter(ctx context.Context, id, addr string) error {
	return s.changeMembership(ctx, "add "+id, func(timeout time.Duration) raft.Future {
		return s.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(addr), 0, timeout)
	})
}

// SetAddress changes the address of the member id, and keeps its suffrage. The caller must ensure that id is a member.
// It returns storage.ErrNotLeader on a follower.
func (s *Store) SetAddress(ctx context.Context, id, addr string) error {
	return s.changeMembership(ctx, "change the address of "+id, func(timeout time.Duration) raft.Future {
		return s.raft.AddNonvoter(raft.ServerID(id), raft.ServerAddress(addr), 0, timeout) // never demotes a voter
	})
}

// RemoveServer removes another member. It returns storage.ErrNotLeader on a follower.
//
// A leader must not remove itself. If it is deposed before the change commits, it no longer stands for election,
// but may have the only log that can win.
func (s *Store) RemoveServer(ctx context.Context, id string) error {
	if raft.ServerID(id) == s.id {
		return fmt.Errorf("raftstore: remove %s: a node cannot remove itself; transfer leadership first", id)
	}

	return s.changeMembership(ctx, "remove "+id, func(timeout time.Duration) raft.Future {
		return s.raft.RemoveServer(raft.ServerID(id), 0, timeout)
	})
}

// changeMembership runs one change. Raft allows one at a time, so it may wait for another.
func (s *Store) changeMembership(ctx context.Context, what string, do func(time.Duration) raft.Future) error {
	if err := s.writable(); err != nil {
		return err
	}

	timeout := 10 * time.Second
	if d, ok := ctx.Deadline(); ok {
		timeout = max(time.Until(d), time.Millisecond)
	}

	ctx, cancel := s.commits.untilBlocked(ctx, storage.ErrUnknownOutcome)
	defer cancel()
	if err := s.await(ctx, func() error { return do(timeout).Error() }); err != nil {
		return fmt.Errorf("raftstore: %s: %w", what, toStorageError(err))
	}
	return nil
}

// Servers lists the members in the latest configuration this node knows.
func (s *Store) Servers() []Server {
	leader, _, _ := s.Leader()
	var out []Server
	for _, server := range s.members() {
		out = append(out, Server{
			ID:      string(server.ID),
			Address: string(server.Address),
			Voter:   server.Suffrage == raft.Voter,
			Leader:  string(server.ID) == leader,
		})
	}
	return out
}

// Leader returns the leader as far as this node knows. A node that cannot write never names itself.
func (s *Store) Leader() (id, addr string, ok bool) {
	a, i := s.raft.LeaderWithID()
	if !s.CanWrite() {
		a, i = s.raft.HeardLeader()
	}
	return string(i), string(a), i != ""
}

// Transfer hands leadership to the voter toID, or to the most up-to-date one if toID is "". It rejects writes meanwhile, and returns
// once this node has stepped down. It fails if that voter cannot take over, and returns storage.ErrNotLeader on a follower.
func (s *Store) Transfer(ctx context.Context, toID string) error {
	if err := s.writable(); err != nil {
		return err
	}

	if err := s.transfer(ctx, raft.ServerID(toID)); err != nil {
		return fmt.Errorf("raftstore: transfer leadership: %w", err)
	}
	return nil
}

func (s *Store) transfer(ctx context.Context, id raft.ServerID) error {
	to, err := s.successor(id)
	if err != nil {
		return err
	}

	if busy := s.transferring.Swap(true); busy {
		return errTransferring
	}
	defer s.transferring.Store(false)

	// An entry that is still queued would make the successor's log too short to win. Acquiring all of inflight waits for those.
	drain, cancel := context.WithTimeout(ctx, s.raft.ReloadableConfig().ElectionTimeout)
	defer cancel()
	if err := s.proposals.inflight.Acquire(drain, maxInflight); err != nil {
		return fmt.Errorf("wait for the writes in flight: %w", err)
	}
	s.proposals.inflight.Release(maxInflight)

	if err := s.barrier(drain); err != nil { // follows the barriers of reads, which are not proposals
		return fmt.Errorf("wait for the reads in flight: %w", err)
	}

	return s.raft.Transfer(ctx, to)
}

// successor returns the voter id, or the most up-to-date other voter if id is "".
func (s *Store) successor(id raft.ServerID) (raft.Server, error) {
	var candidates []raft.Server
	for _, server := range s.members() {
		isOtherVoter := server.Suffrage == raft.Voter && server.ID != s.id
		isWanted := id == "" || server.ID == id
		if isOtherVoter && isWanted {
			candidates = append(candidates, server)
		}
	}

	switch {
	case len(candidates) > 0:
		return slices.MaxFunc(candidates, func(a, b raft.Server) int {
			return cmp.Compare(s.raft.MatchIndex(a.ID), s.raft.MatchIndex(b.ID))
		}), nil
	case id == "":
		return raft.Server{}, errors.New("there is no other voter")
	default:
		return raft.Server{}, fmt.Errorf("%q is not one of the other voters", id)
	}
}
