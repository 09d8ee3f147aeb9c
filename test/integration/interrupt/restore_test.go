//go:build integration

package interrupt

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// A server is killed at each step of its restore from a bucket. After a restart it has all of the snapshot.
func TestKilledDuringRestore(t *testing.T) {
	old := fixture{Cluster: cluster.NewReady(t, 1), t: t}
	_, client := old.leader()
	values := map[string]string{}
	for i := range 16 { // several Raft entries
		path, value := fmt.Sprint("cubbyhole/", i), make([]byte, 256<<10)
		rand.Read(value)
		values[path] = base64.StdEncoding.EncodeToString(value)
		_, err := client.Logical().WriteWithContext(t.Context(), path, map[string]any{"v": values[path]})
		old.must(err)
	}
	var saved bytes.Buffer
	old.must(client.Sys().RaftSnapshotWithContext(t.Context(), &saved))
	old.Nodes[0].Kill()

	s3 := s3test.New(t)
	s3.SetObject("backup.snap", saved.Bytes())
	config := fmt.Sprintf(`restore "aws-s3" { url = %q endpoint = %q }`, s3.URL("backup.snap"), s3.Endpoint)
	stall := s3.Inject(s3test.Fault{Action: s3test.Stall, Op: s3test.Get, Suffix: ".snap", Skip: 2}) // two selections come first
	f := fixture{Cluster: cluster.NewWith(t, cluster.Options{Config: config, Env: s3.Environ()}), t: t}
	f.Keys = old.Keys
	n := f.Nodes[0]
	select {
	case <-stall.Reached():
	case <-time.After(time.Minute):
		t.Fatalf("the download did not start\n%s", f.Tails())
	}
	n.Kill()
	stall.Release()

	for _, step := range []string{"", "restore.json", "raft", "raft/manifest", "node-identity.pem"} {
		if step != "" {
			f.must(errors.Join(os.RemoveAll(n.Data), n.Restart(t.Context())))
			f.awaitFile(filepath.Join(n.Data, step))
			n.Kill()
		}
		f.must(n.Restart(t.Context()))
		f.await("the restore", func() bool {
			client, err := n.Client("")
			f.must(err)
			initialized, _ := client.Sys().InitStatusWithContext(t.Context())
			return initialized
		})
		f.must(f.Unseal(t.Context(), n))
		_, client := f.leader()
		for path, want := range values {
			if got, err := client.Logical().ReadWithContext(t.Context(), path); err != nil || got == nil || got.Data["v"] != want {
				t.Fatalf("killed at %q: %s differs: %v", step, path, err)
			}
		}
		n.Kill()
	}
}

// awaitFile waits until path exists. A kill must follow within the same step, so it does not back off as poll does.
func (f fixture) awaitFile(path string) {
	f.t.Helper()
	for deadline := time.Now().Add(poll.Timeout); ; time.Sleep(time.Millisecond) {
		if _, err := os.Stat(path); err == nil {
			return
		} else if time.Now().After(deadline) {
			f.t.Fatalf("%v\n%s", err, f.Tails())
		}
	}
}

// await polls until done, and prints the logs if it times out.
func (f fixture) await(what string, done func() bool) {
	f.t.Helper()
	if err := poll.Wait(f.t.Context(), func(context.Context) error {
		if !done() {
			return errors.New("still waiting for " + what)
		}
		return nil
	}); err != nil {
		f.t.Fatalf("%v\n%s", err, f.Tails())
	}
}
