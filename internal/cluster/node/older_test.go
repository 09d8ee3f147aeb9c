package node

import (
	"errors"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster"
)

func TestNodeExitsOnlyIfTheOthersCanServe(t *testing.T) {
	one, two := []string{"a"}, []string{"a", "b"}
	for name, test := range map[string]struct {
		voters voterCount
		exits  bool
	}{
		"the first node is upgraded too far":      {voterCount{total: 3, current: 1, older: two}, true},
		"one node has missed the last upgrade":    {voterCount{total: 3, current: 1, previous: 1, older: one}, true},
		"an ordinary upgrade":                     {voterCount{total: 3, current: 1, previous: 2}, false},
		"a forgotten node boots first":            {voterCount{total: 3, current: 1, older: one}, false},
		"a forgotten node boots during a rollout": {voterCount{total: 5, current: 3, previous: 1, older: one}, false},
	} {
		if err := test.voters.check(); errors.Is(err, cluster.ErrOlderPeer) != test.exits {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
