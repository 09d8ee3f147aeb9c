package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

// maxUnsealDelay is bounded, because a StatefulSet with OrderedReady starts no second pod until the first is unsealed.
const maxUnsealDelay = time.Minute

// refuseOlderPeers stops a node that was upgraded too early, so that a rollout stops before it takes the quorum.
// The first check comes before the node can unseal or become ready. The checks continue until it reaches a majority.
func (n *Node) refuseOlderPeers() error {
	voters := n.countVoters(n.ctx)
	if err := voters.check(); err != nil {
		return err
	}
	if voters.hasMajority() {
		return nil
	}

	n.Go(func(ctx context.Context) {
		for timing.Sleep(ctx, time.Second) {
			voters := n.countVoters(ctx)
			if err := voters.check(); err != nil {
				n.Fail(err)
				return
			}
			if voters.hasMajority() {
				return
			}
		}
	})
	return nil
}

// delayUnseal waits for a majority if an older release was active last. A new pod may not reach its peers at once, and would
// pass its readiness probe if it unsealed itself meanwhile.
func (n *Node) delayUnseal(ctx context.Context) {
	if m := n.Member(); m == nil || !m.WasLedByOlderRelease(ctx) {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, maxUnsealDelay)
	defer cancel()

	n.logger.Info("an older release was active last, so an automatic unseal waits until most nodes respond", "timeout", maxUnsealDelay)
	for !n.countVoters(ctx).hasMajority() {
		if !timing.Sleep(ctx, time.Second) {
			return
		}
	}
}

// voterCount says which releases the voters run. Those that do not respond count only in the total.
type voterCount struct {
	total    int
	current  int      // including this node
	previous int      // they work with both the current and the older ones
	older    []string // IDs
}

func (v voterCount) hasMajority() bool { return 2*(v.current+v.previous) > v.total }

// check fails if a voter is older, and the nodes that were not upgraded can serve alone. Otherwise the cluster needs this node,
// and the cluster port keeps the older one out.
func (v voterCount) check() error {
	othersCanServe := 2*(v.previous+len(v.older)) > v.total
	if len(v.older) == 0 || !othersCanServe {
		return nil
	}
	return fmt.Errorf("this node cannot run beside node %q: %w. See docs/operations/upgrade-notes.md", slices.Min(v.older), cluster.ErrOlderPeer)
}

func (n *Node) countVoters(ctx context.Context) (count voterCount) {
	m := n.Member()
	if m == nil {
		return count
	}

	var mu sync.Mutex
	var requests sync.WaitGroup
	for _, s := range m.Store.Servers() {
		if !s.Voter {
			continue
		}

		requests.Go(func() {
			state := member.PeerState{RefusesOlder: true}
			var err error
			if s.ID != n.config.NodeID {
				state, err = m.FetchPeerState(ctx, s.Address)
			}

			mu.Lock()
			defer mu.Unlock()
			count.total++
			switch {
			case errors.Is(err, cluster.ErrOlderPeer):
				count.older = append(count.older, s.ID)
			case err != nil:
			case state.RefusesOlder:
				count.current++
			default:
				count.previous++
			}
		})
	}

	requests.Wait()
	return count
}
