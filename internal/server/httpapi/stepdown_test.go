package httpapi_test

import (
	"testing"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A client that still saw the node as active would repeat the step-down, and depose the successor.
func TestNodeIsNotActiveAfterStepDown(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t)
	old := peers[0]

	// Raft stores the new term and its vote before it announces the lost leadership. Block it there, like a slow disk.
	old.node.Member().Store.Raft().RegisterObserver(raft.NewObserver(nil, false, func(o *raft.Observation) bool {
		if o.Data == raft.Follower {
			<-t.Context().Done()
		}
		return false
	}))

	poll.Until(t, "a step-down succeeds", func() bool {
		old.call("PUT", "sys/step-down", root, "") // a busy cluster may refuse it
		return old.node.Member().Store.Raft().State() != raft.Leader
	})
	old.want(429, `"standby":true`, "GET", "sys/health?haunhealthycode=429", "", "")
	old.want(200, `"is_self":false`, "GET", "sys/leader", "", "")
}
