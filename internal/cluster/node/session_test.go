package node

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
)

// A Session that ran during a restore would revoke leases and rotate passwords from caches of the replaced state.
func TestNoSessionStartsDuringRestore(t *testing.T) {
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
	if err := n.Unsealer.Unseal(ctx, keys.Shares[0], "", false); err != nil {
		t.Fatal(err)
	}

	m := n.Member()
	replace := func() error {
		// The loop does this if it decided to become active just before the restore.
		if err := n.beginSession(ctx, m); err != nil {
			return err
		}
		if n.Session() != nil {
			return errors.New("a Session is running during the restore")
		}
		if n.Health() != (Health{HasLeader: true}) {
			return errors.New("the node is not a healthy leader, so a liveness probe would restart it")
		}
		return nil
	}

	// Each restore wakes the loop, which then competes with the next one.
	for range 200 {
		if err := n.ReplaceState(ctx, m, replace); err != nil {
			t.Fatal(err)
		}
	}

	n.Unsealer.AwaitActive(ctx, m)
	if n.Session() == nil {
		t.Error("the node is not active after the restores")
	}
}
