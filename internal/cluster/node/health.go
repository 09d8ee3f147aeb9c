package node

import (
	"cmp"
	"context"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// Health is the one answer to "can this node do its job?" (ADR 47).
type Health struct {
	Fault       *health.Fault // nil on a healthy node
	Active      bool          // it leads, is unsealed, and can commit
	HasLeader   bool          // some node leads, and can commit; this one need not be active yet, as during a restore
	Unavailable bool          // it can neither write nor forward, so clients must go elsewhere
}

// Health touches neither the disk nor the network.
func (n *Node) Health() Health {
	h := Health{Fault: n.Fault()}
	m := n.Member()
	if m == nil {
		return h
	}

	canForward := n.canForward(m)
	canBecomeActive := m.Term() != 0 && n.canBeActive(m) && m.Store.Leads()
	h.Active = n.isActive(m)
	h.HasLeader = h.Active || canBecomeActive || canForward
	h.Unavailable = !m.Store.CanWrite() && !canForward
	return h
}

func (n *Node) canForward(m *member.Member) bool {
	leaderID, _, hasLeader := m.Store.Leader()
	return hasLeader && leaderID != n.config.NodeID && !n.polledState(leaderID).LeadsWithoutQuorum
}

// isActive asks the store too, because the Session outlives a step-down: Raft writes to disk before it announces one.
func (n *Node) isActive(m *member.Member) bool { return n.session.Load() != nil && m.Store.Leads() }

// Fault returns Health.Fault.
func (n *Node) Fault() *health.Fault {
	return cmp.Or(n.storageFault(), n.faults.auditFault.Load(), n.ClockFault())
}

func (n *Node) storageFault() *health.Fault {
	if n.config.StorageFault != nil {
		return n.config.StorageFault()
	}
	if m := n.Member(); m != nil {
		return m.Store.Fault()
	}
	return nil
}

// canServe reports whether m may serve requests from its own data.
func canServe(m *member.Member) bool {
	return !m.Barrier.Sealed() && !m.Diverged() && m.Store.CanWrite()
}

func (n *Node) canBeActive(m *member.Member) bool { return canServe(m) && !n.IsClockOutvoted() }

// Outage adds the known faults of all members to the reason for a refusal. Anyone may read the result.
// The request may have seen faults that no monitor has confirmed yet. Those may be nil.
func (n *Node) Outage(reason health.Reason, seen ...*health.Fault) health.Outage {
	o := health.Outage{Reason: reason}
	m := n.Member()
	if m == nil {
		if fault := n.ClockFault(); fault != nil { // it may keep the node from joining or restoring
			o.Faults = []health.Fault{fault.Public()}
		}
		return o
	}

	o.LeadsWithoutQuorum = m.LeadsWithoutQuorum()
	o.Addresses = map[string]string{}
	for _, s := range m.Store.Servers() {
		fault := n.knownFault(m, s.ID)
		for _, other := range seen {
			if other != nil && other.NodeID == s.ID {
				fault = cmp.Or(fault, other)
			}
		}

		// A fork does not replace the member's other fault, because each has its own cure.
		if n.isKnownForked(m, s.ID) && !fault.HasKind(health.DataForked) {
			fork := health.Fault{Kind: health.DataForked, NodeID: s.ID}
			o.Faults = append(o.Faults, fork.Public())
		}
		if fault == nil {
			continue
		}

		o.Faults = append(o.Faults, fault.Public())
		if fault.IsVolumeDown() {
			o.Namespace = n.config.Checkup.Namespace
			o.Addresses[s.ID] = s.Address
		}
	}
	return o
}

// LacksQuorum reports whether too few voters can write. Waiting for an election is then useless.
func (n *Node) LacksQuorum() bool {
	m := n.Member()
	if m == nil {
		return false
	}
	if m.LeadsWithoutQuorum() {
		return true
	}

	voters, unwritable := 0, 0
	for _, s := range m.Store.Servers() {
		if !s.Voter {
			continue
		}

		voters++
		if fault := n.knownFault(m, s.ID); fault != nil && fault.Unwritable {
			unwritable++
		}
	}
	return unwritable > 0 && 2*unwritable >= voters
}

func (n *Node) knownFault(m *member.Member, id string) *health.Fault {
	if id == n.config.NodeID {
		return n.Fault()
	}
	return cmp.Or(m.Store.FollowerFault(id), n.polledState(id).Fault)
}

func (n *Node) isKnownForked(m *member.Member, id string) bool {
	if id == n.config.NodeID {
		return m.Store.IsForked()
	}
	return m.Store.IsForkedFollower(id) || n.polledState(id).IsForked()
}

// polledState returns zeros unless watchHealth has just asked that member.
func (n *Node) polledState(id string) member.PeerState {
	if states := n.peerStates.Load(); states != nil {
		return (*states)[id]
	}
	return member.PeerState{}
}

// watchHealth publishes the node's condition, and asks the other members for their faults while this one cannot serve.
// It neither reads nor logs, so it continues if the node's loop waits for a disk.
func (n *Node) watchHealth(ctx context.Context) {
	var previous raftstore.Stats
	for timing.Sleep(ctx, timing.UntilTick(faultCheckInterval)) {
		n.notifyWatchers()
		m := n.Member()
		if m == nil {
			continue
		}

		// This is all that a standby sees of a leader whose other followers cannot write.
		stats := m.Store.Stats()
		isStuck := stats.CommitIndex == previous.CommitIndex && stats.CommitIndex < previous.LastIndex
		previous = stats

		isWorkingStandby := n.canForward(m) && m.Store.CanWrite() && !isStuck
		if n.isActive(m) || isWorkingStandby {
			n.peerStates.Store(nil)
		} else {
			n.peerStates.Store(new(m.FetchPeerStates(ctx)))
		}
	}
}
