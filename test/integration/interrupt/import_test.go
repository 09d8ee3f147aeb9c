//go:build integration

package interrupt

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"maps"
	"mime/multipart"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/vaultdata"
)

// steps are the lines that a server logs during an import. The empty string stands for the moment when the server has received
// half of the request.
var steps = []string{"", "importing a snapshot", "the import is staged", "the import is committed"}

type fixture struct {
	*cluster.Cluster
	t   *testing.T
	old *vaultdata.Cluster
}

func (f fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f fixture) leader() (*cluster.Node, *api.Client) {
	f.t.Helper()
	n, err := f.Leader(f.t.Context())
	f.must(err)
	client, err := n.Client(f.Keys.Root)
	f.must(err)
	return n, client
}

// state returns a snapshot of the cluster, and the encrypted values in that snapshot. The map omits values that change
// over time, after a leader election or with each rollback.
func (f fixture) state() (saved []byte, values map[string]string) {
	f.t.Helper()
	_, client := f.leader()
	var file bytes.Buffer
	f.must(client.Sys().RaftSnapshotWithContext(f.t.Context(), &file))
	_, stream, err := snapshot.State(bytes.NewReader(file.Bytes()))
	f.must(err)
	values = map[string]string{}
	f.must(raftstore.ReadPairs(stream, func(key string, value []byte) error {
		if !slices.Contains([]string{"core/clock", "core/leader", "core/key-usage", "core/last-restore"}, key) && !changes.IsRecord(key) {
			values[key] = string(value)
		}
		return nil
	}))
	return file.Bytes(), values
}

// send asks a node to import the old cluster's snapshot. If halfway is not nil, send transmits only half of the request
// and then calls halfway.
func (f fixture) send(ctx context.Context, to *cluster.Node, halfway func()) error {
	var form bytes.Buffer
	w := multipart.NewWriter(&form)
	if err := errors.Join(w.WriteField("key", base64.StdEncoding.EncodeToString(f.old.UnsealKeys[0])), w.WriteField("snapshot", string(f.old.Snapshot)), w.Close()); err != nil {
		return err
	}
	body := io.Reader(&form)
	if halfway != nil {
		body = io.MultiReader(io.LimitReader(&form, int64(form.Len()/2)), cut(halfway))
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, to.Addr+"/v1/sys/storage/raft/snapshot-import", body)
	if err != nil {
		return err
	}
	req.Header = http.Header{"X-Vault-Token": {f.Keys.Root}, "Content-Type": {w.FormDataContentType()}}
	req.Close = true
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if resp.StatusCode != http.StatusOK {
		return errors.New(string(text))
	}
	return err
}

// cut is a reader that interrupts a request body. Its Read method calls the function and then returns an error.
type cut func()

func (c cut) Read([]byte) (int, error) {
	c()
	return 0, io.ErrClosedPipe
}

// interrupt starts an import, and calls kill when the import reaches the given step. It returns the client's result.
func (f fixture) interrupt(step string, kill func(leader *cluster.Node, client context.CancelFunc)) error {
	leader, _ := f.leader()
	ctx, cancel := context.WithCancel(f.t.Context())
	defer cancel()
	reached, result := make(chan struct{}), make(chan error, 1)
	var halfway func()
	if step == "" {
		halfway = func() {
			close(reached)
			<-ctx.Done()
		}
	}
	started, finished := f.watch(leader, step), f.watch(leader, "the import has finished")
	go func() { result <- f.send(ctx, leader, halfway) }()
	if step == "" {
		<-reached
	} else {
		started()
	}
	kill(leader, cancel)
	if step == "" {
		cancel()
	} else if leader.Running() {
		finished()
	}
	return <-result
}

// watch returns a function that waits until n's log has a new occurrence of text.
// A kill must follow within the same step, so it does not back off as poll does.
func (f fixture) watch(n *cluster.Node, text string) (wait func()) {
	count := func() int {
		log, err := os.ReadFile(n.Log())
		f.must(err)
		return strings.Count(string(log), text)
	}
	before := count()
	return func() {
		for deadline := time.Now().Add(time.Minute); count() == before; time.Sleep(100 * time.Microsecond) {
			if time.Now().After(deadline) {
				f.t.Fatalf("%s never logged %q", n.Name, text)
			}
		}
	}
}

// settle restarts killed nodes, and waits until every node has removed the import's temporary files.
func (f fixture) settle() {
	for _, n := range f.Nodes {
		if !n.Running() {
			f.must(n.Restart(f.t.Context()))
			f.must(f.Unseal(f.t.Context(), n))
		}
		poll.Within(f.t, poll.Timeout, func() error {
			left, err := filepath.Glob(filepath.Join(n.Data, ".import-*"))
			f.must(err)
			if len(left) > 0 {
				return fmt.Errorf("%s keeps %v", n.Name, left)
			}
			return nil
		})
	}
}

// The test interrupts an import at each step. Afterwards, the cluster must either be unchanged byte for byte or contain the
// whole import. An acknowledged import is never lost.
func TestKillsDuringAnImport(t *testing.T) {
	for name, c := range map[string]struct {
		nodes int
		kill  func(*cluster.Node, context.CancelFunc)
	}{
		"the client":      {1, func(_ *cluster.Node, client context.CancelFunc) { client() }},
		"the only server": {1, func(leader *cluster.Node, _ context.CancelFunc) { leader.Kill() }},
		"the leader":      {3, func(leader *cluster.Node, _ context.CancelFunc) { leader.Kill() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := fixture{cluster.NewReady(t, c.nodes), t, vaultdata.Load(t, "atomic")}
			saved, before := f.state()
			for _, step := range steps {
				result := f.interrupt(step, c.kill)
				f.settle()
				_, after := f.state()
				unchanged := maps.Equal(after, before)
				t.Logf("at %q: unchanged: %v; the client got: %v", step, unchanged, result)
				if unchanged && (result == nil || step == steps[3]) || !unchanged && step == "" {
					t.Fatalf("at %q: unchanged is %v, and the client got %v", step, unchanged, result)
				}
				f.finish(saved, after, unchanged)
			}
		})
	}
}

// finish runs an uninterrupted import. If the earlier, interrupted import changed the cluster, finish checks that both imports
// wrote the same storage keys. At the end, finish restores the saved snapshot.
func (f fixture) finish(saved []byte, left map[string]string, unchanged bool) {
	restore := func() {
		_, client := f.leader()
		f.must(client.Sys().RaftSnapshotRestoreWithContext(f.t.Context(), bytes.NewReader(saved), false))
	}
	if !unchanged {
		restore()
	}
	leader, client := f.leader()
	f.must(f.send(f.t.Context(), leader, nil))
	if _, whole := f.state(); !unchanged && !slices.Equal(timelessKeys(left), timelessKeys(whole)) {
		f.t.Fatalf("the import has left\n%v\nand a whole one has\n%v", timelessKeys(left), timelessKeys(whole))
	}
	client.SetToken(f.old.Value(f.t, "app"))
	if secret, err := client.KVv2("secret").Get(f.t.Context(), "app"); err != nil || secret.Data["password"] != "imported" {
		f.t.Fatalf("an old token reads %v, %v", secret, err)
	}
	restore()
}

var taskDueTime = regexp.MustCompile(`^(lease/due/work:[^/]+)/\d+/`)

// timelessKeys returns the sorted storage keys, without the times at which background tasks are due.
// The imported OIDC key is overdue for rotation, so the server soon reschedules that task.
func timelessKeys(values map[string]string) []string {
	keys := map[string]bool{}
	for key := range values {
		keys[taskDueTime.ReplaceAllString(key, "$1/")] = true
	}
	return slices.Sorted(maps.Keys(keys))
}
