package membership

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
)

// announceTimeout limits one announcement, including the receiver's checks.
const announceTimeout = 5 * time.Second

// Addresses keeps the addresses in the member list equal to the nodes' cluster_addr. It works on sealed nodes too.
type Addresses struct {
	roster       *Roster
	ownAddr      string // this node's cluster_addr
	podByAddress bool
	removed      func() bool

	warning atomic.Pointer[string]
}

// Warning says why the member list lacks this node's cluster_addr, and what to do. It is empty if there is no such problem.
func (a *Addresses) Warning() string {
	if text := a.warning.Load(); text != nil {
		return *text
	}
	return ""
}

// Run announces this node's address whenever the other members may not know it, until ctx is done.
func (a *Addresses) Run(ctx context.Context) {
	for timing.Sleep(ctx, timing.UntilTick(maintenanceInterval)) {
		err := a.reconcile(ctx, a.roster.node.Member())
		if ctx.Err() != nil {
			return
		}

		text := ""
		if err != nil {
			text = fmt.Sprintf("The cluster's member list does not have this node's cluster_addr %s: %v", a.ownAddr, err)
		}
		if text != "" && text != a.Warning() {
			a.roster.logger.Warn("cannot update this node's address in the member list", "cluster_addr", a.ownAddr, "error", err)
		}
		a.warning.Store(&text)

		if rpc.Status(err) == statusDuplicate {
			return // a copy of a member's disk must not take the member's place when the member restarts
		}
	}
}

// reconcile makes one attempt to get this node's address into the member list.
func (a *Addresses) reconcile(ctx context.Context, m *member.Member) error {
	if m == nil || m.Port == nil || a.removed() {
		return nil
	}

	self, isMember := m.FindMember(a.roster.id)
	leader, hasLeader := m.Leader()
	addressIsListed := self.Address == a.ownAddr
	upToDate := addressIsListed && hasLeader // without a leader, this node's copy of the list may be outdated
	if !isMember || upToDate {
		return nil
	}

	var peers []string
	for _, s := range m.OtherMembers() {
		peers = append(peers, s.Address)
	}

	accepted, refusal := a.announce(ctx, m, peers)
	for _, response := range accepted { // the leader may have moved too
		if addr := response.LeaderAddr; addr != "" && addr != a.ownAddr && !slices.Contains(peers, addr) {
			more, err := a.announce(ctx, m, []string{addr})
			accepted = append(accepted, more...)
			if rpc.Status(err) == statusDuplicate {
				refusal = errors.Join(err, refusal) // Run sees only the first status
			} else {
				refusal = errors.Join(refusal, err)
			}
			break
		}
	}

	if slices.ContainsFunc(accepted, func(r addressResponse) bool { return r.Updated }) {
		return nil
	}
	if refusal != nil {
		return refusal
	}

	alone := len(peers) == 0
	confirmed := len(accepted) > 0 || alone // only another node can confirm the address
	switch {
	case leader.Self && confirmed:
		return a.update(ctx, m, a.roster.id, a.ownAddr)
	case addressIsListed || alone:
		return nil
	case len(accepted) > 0:
		return fmt.Errorf("it has %s, and no leader has updated it yet. "+
			"Check that a majority of the nodes is running", self.Address)
	}
	return fmt.Errorf("it has %s, and no other member accepts the change at its listed address. Start the other nodes. "+
		"If all of their addresses changed too, list the new ones in raft/peers.json on every node, as for a lost quorum", self.Address)
}

// announce sends this node's address to the nodes at addrs. It returns the responses of those that accepted it, and one refusal,
// if there is any. Unreachable nodes do neither.
func (a *Addresses) announce(ctx context.Context, m *member.Member, addrs []string) (accepted []addressResponse, refusal error) {
	responses := make([]addressResponse, len(addrs))
	errs := make([]error, len(addrs))
	var requests sync.WaitGroup
	for i, addr := range addrs {
		requests.Go(func() {
			responses[i], errs[i] = addressRoute.Call(ctx, m, addr, addressRequest{a.ownAddr})
		})
	}
	requests.Wait()

	for i, err := range errs {
		if err == nil {
			accepted = append(accepted, responses[i])
			continue
		}

		status := rpc.Status(err)
		isFirstRefusal := status == statusRefused && refusal == nil
		if status == statusDuplicate || isFirstRefusal { // a duplicate takes precedence, because it makes Run stop
			refusal = fmt.Errorf("the node at %s responded %w", addrs[i], err)
		}
	}
	return accepted, refusal
}
