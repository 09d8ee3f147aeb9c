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

// refuseOlderPeers stops a node that was upgraded too far, so that a rollout stops before it takes the older nodes' quorum.
// It closes the channel once the node has reached a majority. From then on, the cluster port refuses an older node, and this
// one keeps running.
func (n *Node) refuseOlderPeers() (<-chan struct{}, error) {
	hasMajority, err := n.checkPeerReleases(n.ctx)
	if err != nil {
		return nil, err
	}

	reached := make(chan struct{})
	n.Go(func(ctx context.Context) {
		for !hasMajority && timing.Sleep(ctx, time.Second) {
			var err error
			hasMajority, err = n.checkPeerReleases(ctx)
			if err != nil {
				n.Fail(err)
				return
			}
		}
		close(reached)
	})
	return reached, nil
}

// delayUnseal waits for a majority if an older release was active last. A new pod may not reach its peers at once, and would
// pass its readiness probe if it unsealed itself meanwhile.
func (n *Node) delayUnseal(ctx context.Context, hasMajority <-chan struct{}) {
	if m := n.Member(); m == nil || !m.WasLedByOlderRelease(ctx) {
		return
	}

	select {
	case <-hasMajority:
	case <-time.After(maxUnsealDelay):
	case <-ctx.Done():
	}
}

// checkPeerReleases reports whether this node reaches a majority of the voters. If not, it fails if one of them is older.
func (n *Node) checkPeerReleases(ctx context.Context) (hasMajority bool, err error) {
	m := n.Member()
	if m == nil {
		return false, nil
	}

	errs := n.pingVoters(ctx, m)
	reached := 0
	for _, err := range errs {
		if err == nil {
			reached++
		}
	}
	if 2*reached > len(errs) {
		return true, nil
	}

	for id, err := range errs {
		if errors.Is(err, cluster.ErrOlderPeer) {
			return false, fmt.Errorf("this node cannot run beside node %q, because %w. See docs/operations/upgrade-notes.md",
				id, cluster.ErrOlderPeer)
		}
	}
	return false, nil
}

// pingVoters returns the result of a request to each voter, by ID. That of this node is nil.
func (n *Node) pingVoters(ctx context.Context, m *member.Member) map[string]error {
	errs := map[string]error{}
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
