package node

import (
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/storage"
)

func TestRestoreRestartsTracking(t *testing.T) {
	ctx := t.Context()
	noError := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	n := New(Config{NodeID: "a", StorageType: "inmem", Logger: hclog.NewNullLogger()})
	noError(n.Start(nil))
	defer n.Close()
	keys, err := n.Init(ctx, founding.InitRequest{Shares: 1, Threshold: 1})
	noError(err)
	noError(n.Unsealer.Unseal(ctx, keys.Shares[0], "", false))
	m := n.Member()
	put := func(store storage.Store, key, value string) {
		noError(store.Apply(ctx, storage.Batch{Writes: []storage.Write{{Key: key, Value: []byte(value)}}}))
	}
	for _, test := range []struct {
		name     string
		event    func()
		restarts bool
	}{
		{"failover", n.endSession, false},
		{"restore", func() { noError(n.ReplaceState(ctx, m, func() error { return nil })) }, true},
	} {
		put(m.Barrier, "core/kv-tracking", `{}`)
		test.event()
		n.Changed()
		n.Unsealer.AwaitActive(ctx, m)
		noError(n.config.Session.Reads.Flush(ctx))
		if version, err := m.Barrier.Version(ctx, "core/kv-tracking"); err != nil || (version == 0) != test.restarts {
			t.Errorf("after a %s, the tracking record has version %d: %v", test.name, version, err)
		}
	}
}
