package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

// maxUnsealDelay is bounded, because a StatefulSet with OrderedReady starts no second pod until the first is unsealed.
const maxUnsealDelay = time.Minute

// refuseOlderPeers stops a node that was upgraded while a voter is older, so that a rollout stops before it takes the quorum.
// The first check comes before the node can unseal or become ready. The checks continue until all voters have responded.
func (n *Node) refuseOlderPeers() error {
	isDone, err := n.checkPeerReleases(n.ctx)
	if isDone {
		return err
	}

	n.Go(func(ctx context.Context) {
		for timing.Sleep(ctx, time.Second) {
			isDone, err := n.checkPeerReleases(ctx)
			if err != nil {
				n.Fail(err)
			}
			if isDone {
				return
			}
		}
	})
	return nil
}

// checkPeerReleases fails if a voter is older, unless this release has been active. The cluster then depends on this node,
// and the cluster port alone keeps the older one out.
func (n *Node) checkPeerReleases(ctx context.Context) (isDone bool, err error) {
	m := n.Member()
	if m == nil {
		return false, nil
	}
	if last, _ := m.LastLeader(ctx); last.RefusesOlder {
		return true, nil
	}

	voters := n.pingVoters(ctx, m)
	for id, err := range voters {
		if errors.Is(err, cluster.ErrOlderPeer) {
			return true, fmt.Errorf("this node cannot run beside node %q: %w. See docs/operations/upgrade-notes.md", id, cluster.ErrOlderPeer)
		}
	}

	hasJoined := len(voters) > 0
	return hasJoined && voters.reached() == len(voters), nil
}

// delayUnseal waits for a majority if an older release was active last. A new pod may not reach its peers at once, and would
// pass its readiness probe if it unsealed itself meanwhile.
func (n *Node) delayUnseal(ctx context.Context) {
	m := n.Member()
	if m == nil {
		return
	}
	if last, found := m.LastLeader(ctx); !found || last.MarksChanges {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, maxUnsealDelay)
	defer cancel()

	n.logger.Info("an older release was active last, so an automatic unseal waits until most nodes respond", "timeout", maxUnsealDelay)
	for {
		if voters := n.pingVoters(ctx, m); 2*voters.reached() > len(voters) {
			return
		}
		if !timing.Sleep(ctx, time.Second) {
			return
		}
	}
}

// pings has the result of a request to each voter, by ID.
type pings map[string]error

func (p pings) reached() (count int) {
	for _, err := range p {
		if err == nil {
			count++
		}
	}
	return count
}

// pingVoters counts this node as reached.
func (n *Node) pingVoters(ctx context.Context, m *member.Member) pings {
	errs := pings{}
	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, s := range m.Store.Servers() {
		if !s.Voter {
			continue
		}

		requests.Go(func() {
			var err error
			if s.ID != n.config.NodeID {
				_, err = m.FetchPeerState(ctx, s.Address)
			}

			mu.Lock()
			defer mu.Unlock()
			errs[s.ID] = err
		})
	}

	requests.Wait()
	return errs
}
