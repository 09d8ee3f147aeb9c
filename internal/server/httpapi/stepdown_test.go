package httpapi_test

import (
	"strings"
	"testing"

	"github.com/hashicorp/raft"
)

// stepDownPatiently repeats a step-down that gave up. A handover blocks writes, so it waits only briefly for a slow successor.
func stepDownPatiently(t *testing.T, p *peer, token string) {
	t.Helper()
	for range 3 {
		code, body := p.call("PUT", "sys/step-down", token, "")
		if code != 204 && !strings.Contains(body, "no other node accepted leadership") {
			t.Fatalf("step-down: %d %s", code, body)
		}

		if p.node.Member().Store.Raft().State() != raft.Leader {
			return
		}
		if code == 204 {
			t.Fatal("the step-down succeeded, but the node still leads")
		}
	}
	t.Fatal("the node still leads after three step-downs")
}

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

	stepDownPatiently(t, old, root)
	old.want(429, `"standby":true`, "GET", "sys/health?haunhealthycode=429", "", "")
	old.want(200, `"is_self":false`, "GET", "sys/leader", "", "")
}
