package instant_test

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"testing"

	"github.com/strongroom/strongroom/internal/operator/vaultclient"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// testRestore replaces the server with an empty one that restores a snapshot. That server has the old cluster ID, but
// its index starts again, so it refuses requests that name the index of an earlier event. It also lacks the tokens
// that are newer than the snapshot.
func testRestore(t *testing.T, w *world) {
	const policy = `path "secret/data/restored" { capabilities = ["read"] }`
	c, older, newer := w.controller(t), w.login(t, "older", policy), w.login(t, "newer", policy)
	older.Address, newer.Address = w.cluster.Nodes[0].Addr, w.cluster.Nodes[0].Addr
	c.live(t, "older", older, "secret/data/restored")
	for i := range 50 { // more writes than the restored server will make
		w.put(t, "filler", fmt.Sprint(i))
	}
	w.put(t, "restored", "before")
	c.wakes(t, "older")
	var snapshot bytes.Buffer
	if err := w.root.Sys().RaftSnapshotWithContext(t.Context(), &snapshot); err != nil {
		t.Fatal(err)
	}
	c.live(t, "newer", newer, "secret/data/restored")

	w.restoreOnEmptyServer(t, &snapshot)

	t.Run("a login that saw an event reads again", func(t *testing.T) {
		poll.Within(t, soon, func() error {
			return w.pool.Do(t.Context(), older, func(ctx context.Context, client *vaultclient.Client) error {
				_, err := client.Read(ctx, "secret/data/restored")
				return err
			})
		})
	})
	t.Run("both streams return", func(t *testing.T) {
		c.live(t, "newer", newer, "secret/data/restored")
		c.live(t, "older", older, "secret/data/restored")
		w.put(t, "restored", "after")
		c.wakes(t, "older", "newer")
	})
	c.Forget(request("older"))
	c.Forget(request("newer"))
}

func (w *world) restoreOnEmptyServer(t *testing.T, snapshot *bytes.Buffer) {
	t.Helper()
	node := w.cluster.Nodes[0]
	node.Kill()
	if err := os.RemoveAll(node.Data); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(node.Data, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := node.Restart(t.Context()); err != nil {
		t.Fatal(err)
	}
	client, err := node.Client("")
	if err != nil {
		t.Fatal(err)
	}
	if err := client.Sys().RaftSnapshotRestoreWithContext(t.Context(), snapshot, false); err != nil {
		t.Fatal(err)
	}
	if err := w.cluster.Unseal(t.Context(), node); err != nil {
		t.Fatal(err)
	}
	if _, err := w.cluster.Leader(t.Context()); err != nil {
		t.Fatal(err)
	}
}
