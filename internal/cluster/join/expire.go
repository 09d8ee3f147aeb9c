package join

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// An invitation expires after renewalMisses consecutive polls fail to renew it.
const (
	renewalPoll   = 2 * time.Second
	renewalMisses = 3
)

// ExpireInvitations drops the invitation of a cluster that no longer responds, until this node is a member.
// The node is then as it would be after a restart: empty, and looking for a cluster.
func (j *Joiner) ExpireInvitations(ctx context.Context) {
	misses := 0
	for j.node.Member() == nil {
		if slept := timing.Sleep(ctx, renewalPoll); !slept {
			return
		}
		if j.pendingInvitation.Load() == nil || j.order.Load() != nil { // a cluster named in a join request may be outside retry_join
			continue
		}

		release, err := j.lock.Acquire(ctx) // AcceptInvitation's invitation must not expire while it runs
		if err != nil {
			return
		}

		missed := false
		if j.node.Member() == nil {
			renewed := j.PollTargets(ctx)
			missed = !renewed && ctx.Err() == nil
		}
		if missed {
			misses++
		} else {
			misses = 0
		}

		if misses == renewalMisses {
			misses = 0
			j.pendingInvitation.Store(nil)
			j.config.Logger.Warn("the cluster to join no longer responds; searching for it again")
			j.node.Go(j.AwaitInvitation)
		}
		release()
	}
}
