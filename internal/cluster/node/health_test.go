package node

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
)

// A liveness probe would otherwise restart the server in the middle of a restore.
func TestLeaderCountsDuringARestore(t *testing.T) {
	ctx := t.Context()
	n := New(Config{NodeID: "a", StorageType: "inmem", Logger: hclog.NewNullLogger()})
	if err := n.Start(nil); err != nil {
		t.Fatal(err)
	}
	defer n.Close()

	keys, err := n.Init(ctx, founding.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}

	var during Health
	unsealErr := n.Unsealer.Unseal(ctx, keys.Shares[0], "", false)
	restoreErr := n.ReplaceState(ctx, n.Member(), func() error {
		during = n.Health()
		return nil
	})
	if err := errors.Join(unsealErr, restoreErr); err != nil {
		t.Fatal(err)
	}

	if want := (Health{HasLeader: true}); during != want {
		t.Errorf("got %+v, want %+v", during, want)
	}
}
