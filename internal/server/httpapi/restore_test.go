package httpapi_test

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/server/httpapi"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

// backup is what is left of a lost cluster. Its secret/data/k has the value "kept".
type backup struct {
	data []byte
	keys []string // unseal or recovery keys
	root string
}

// quickElection is for a node that stays alone, and so never loses an election to a busy machine.
func quickElection(c *node.Config) { c.Raft.Heartbeat = 100 * time.Millisecond }

// lostCluster returns the backup of a cluster with the auto seal s, or with key shares if s is nil.
func lostCluster(t *testing.T, s seal.Auto, options ...func(*node.Config)) (b backup) {
	t.Helper()
	p := cluster(t, 1, append(options, use(s, nil), quickElection)...)[0]
	if s == nil {
		b.keys, b.root = p.initialize()
		p.unseal(b.keys)
	} else {
		b.keys, b.root = p.initializeAuto()
	}
	poll.Until(t, "an active node", func() bool { return p.node.State().Active })
	p.want(204, "", "POST", "sys/mounts/secret", b.root, `{"type":"kv","options":{"version":"2"}}`)
	p.want(200, "", "POST", "secret/data/k", b.root, `{"data":{"v":"kept"}}`)
	b.data = p.save(b.root)
	p.stop()
	return b
}

// rewritten returns the snapshot with other metadata and matching plain checksums. It keeps the sealed ones.
func rewritten(t *testing.T, data []byte, change func(*snapshot.Meta)) []byte {
	t.Helper()
	checked, err1 := snapshot.Check(bytes.NewReader(data), nil)
	meta, state, err2 := snapshot.State(bytes.NewReader(data))
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	change(&meta)
	var out bytes.Buffer
	_ = snapshot.Write(&out, meta, state, func([]byte) ([]byte, error) { return checked.Sealed, nil }) // a false Size cuts it short
	return out.Bytes()
}

func (p *peer) wantEmpty() {
	p.t.Helper()
	p.want(200, `"initialized":false`, "GET", "sys/seal-status", "", "")
	if files, _ := os.ReadDir(p.config.Dir); len(files) > 0 {
		p.t.Fatalf("%s: the data directory has %v", p.config.NodeID, files)
	}
}

func (p *peer) wantRestored(b backup) {
	p.t.Helper()
	poll.Until(p.t, "the restored secret at "+p.config.NodeID, func() bool {
		code, body := p.call("GET", "secret/data/k", b.root, "")
		return code == 200 && strings.Contains(body, `"v":"kept"`)
	})
}

func TestRestoreOnEmptyServers(t *testing.T) {
	t.Parallel()
	b := lostCluster(t, nil)
	peers := cluster(t, 3)
	p := peers[1]
	p.restore(200, "with that cluster's unseal keys", "snapshot", "", b.data)
	p.want(200, `"initialized":true,"sealed":true,"t":3,"n":5`, "GET", "sys/seal-status", "", "")
	p.want(503, "Vault is sealed", "GET", "secret/data/k", b.root, "")
	p.restore(503, "Vault is sealed", "snapshot-force", "", b.data) // nobody swaps it
	peers[0].restore(400, "would start a second cluster", "snapshot-force", "", b.data)
	peers[0].wantEmpty()

	p.stop()
	p.start()
	meta, _, _ := snapshot.State(bytes.NewReader(b.data))
	p.want(200, `"restore":{"state":"restored","snapshot":{"id":"`+meta.ID+`","created":"`+meta.Created.Format(time.RFC3339Nano), "GET", "sys/seal-status", "", "")
	p.give(b.keys, "", 200, "now serves the snapshot of cluster")
	if status := p.want(200, `"cluster_id":"`+meta.ClusterID, "GET", "sys/seal-status", "", ""); strings.Contains(status, "restore") {
		t.Errorf("the restore is still pending: %s", status)
	}
	p.wantRestored(b)
	if n := voters(p, b.root); n != 1 {
		t.Errorf("%d voters before anybody joined", n)
	}
	p.restore(403, "permission denied", "snapshot-force", "", b.data)
	peers[0].unseal(b.keys)
	peers[2].unseal(b.keys)
	poll.Until(t, "three voters", func() bool { return voters(p, b.root) == 3 })
	p.stop()
	peers[2].wantRestored(b)
}

// Whoever has stolen a snapshot and an old token must not get it decrypted by an empty server's seal.
func TestUploadedSnapshotNeedsTheRecoveryKeys(t *testing.T) {
	t.Parallel()
	key, _ := static(t, "1", nil)
	b, other := lostCluster(t, key), lostCluster(t, key)
	peers := cluster(t, 2, use(key, nil))
	p := peers[0]
	p.restore(200, "with that cluster's recovery keys", "snapshot-force", "stale-token", b.data)
	for range 2 {
		time.Sleep(time.Second) // the seal would have tried four times
		p.want(503, "Vault is sealed", "GET", "secret/data/k", b.root, "")
		p.stop()
		p.start()
	}
	p.give(other.keys, "", 400, "unseal failed")
	p.give(b.keys, "", 200, `"sealed":false`)
	poll.Until(t, "two voters", func() bool { return voters(p, b.root) == 2 })
	p.stop()
	p.start()
	p.wantRestored(b) // from now on it unseals itself
}

func TestAlteredSnapshotStaysSealed(t *testing.T) {
	t.Parallel()
	b := lostCluster(t, nil)
	p := cluster(t, 1, quickElection)[0]
	newer := rewritten(t, b.data, func(m *snapshot.Meta) { m.Created, m.ClusterName = m.Created.Add(time.Hour), "a\x1b[2Jb" })
	p.restore(200, "a?[2Jb", "snapshot-force", "", newer)
	for range 2 {
		p.give(b.keys, "", 400, "altered after it was taken")
		p.want(503, "Vault is sealed", "GET", "secret/data/k", b.root, "")
		p.stop()
		p.start()
	}
	p.wipe() // the documented way out
	p.restore(200, "", "snapshot", "", b.data)
	p.unseal(b.keys)
	p.wantRestored(b)
}

func TestRefusedSnapshotLeavesTheServerEmpty(t *testing.T) {
	t.Parallel()
	key, _ := static(t, "1", nil)
	otherKey, _ := static(t, "1", nil)
	shamir, auto := lostCluster(t, nil), lostCluster(t, key)
	flipped := bytes.Clone(shamir.data)
	flipped[len(flipped)/2] ^= 1
	for _, c := range []struct {
		seal seal.Auto
		data []byte
		want string
	}{
		{nil, nil, "truncated"},
		{nil, []byte("not a snapshot at all"), "damaged"},
		{nil, shamir.data[:len(shamir.data)-1], "truncated"},
		{nil, flipped, "damaged"},
		{nil, rewritten(t, shamir.data, func(m *snapshot.Meta) { m.ServerVersion = "" })[:len(shamir.data)/2], "vault operator import"},
		{nil, auto.data, `seal is \"static\", but this server's seal is \"shamir\"`},
		{key, shamir.data, `seal is \"shamir\", but this server's seal is \"static\"`},
		{otherKey, auto.data, "static seal cannot decrypt the snapshot"},
		{key, rewritten(t, auto.data, func(m *snapshot.Meta) { m.Index++ }), "altered after it was taken"},
	} {
		p := cluster(t, 1, use(c.seal, nil), quickElection)[0]
		p.restore(400, c.want, "snapshot-force", "", c.data)
		p.wantEmpty()
		if c.seal == nil {
			p.initialize()
		} else {
			p.initializeAuto() // it would wait for keys if the restore were still pending
			allUnsealed(t, []*peer{p})
		}
		p.stop()
	}
}

func TestUploadGivesNoMoreThanInit(t *testing.T) {
	t.Parallel()
	key, _ := static(t, "1", nil)
	b := lostCluster(t, key)

	plan := new(declare.Plan)
	if err := plan.Add(declare.Request{Stanza: "base", Name: "kv", Operation: "update", Path: "sys/mounts/secret"}); err != nil {
		t.Fatal(err)
	}
	p := cluster(t, 1, use(key, nil), func(c *node.Config) { c.Founding.Declared = plan })[0]
	p.restore(400, "is set up by the initialize blocks", "snapshot", "", b.data)
	p.wantEmpty()

	p = cluster(t, 1, use(key, nil))[0]
	if code, _, body := p.send("POST", "sys/storage/raft/snapshot", "", bytes.NewReader(b.data), "X-Vault-Namespace", "team"); code != 404 {
		t.Errorf("in a namespace: %d %s", code, body)
	}
	p.serve.Store(httpapi.New(p.node, httpapi.Config{MaxBody: 1 << 20, MaxDuration: time.Minute, NoSetup: true}, p.config.Logger))
	p.restore(403, "disable_unseal_endpoints", "snapshot", "", b.data)
	p.wantEmpty()
}

func TestUploadNeverReplacesData(t *testing.T) {
	t.Parallel()
	b := lostCluster(t, nil)
	p := cluster(t, 1, func(c *node.Config) {
		volumes.Unpack(t, "crashed-0", c.Dir, "127.0.0.1:00001", "127.0.0.1:00002", "127.0.0.1:00003") // nothing is dialed
		var err error
		if c.Volume, err = volumeimport.Open(c.Dir); err != nil {
			t.Fatal(err)
		}
	})[0]
	p.restore(400, "over Vault's data", "snapshot-force", "", b.data)

	p = cluster(t, 1, quickElection)[0]
	p.initialize()
	p.stop()
	identity := filepath.Join(p.config.Dir, "node-identity.pem")
	if err := os.Rename(identity, identity+".moved"); err != nil {
		t.Fatal(err)
	}
	p.start()
	p.restore(400, "First try to put node-identity.pem back", "snapshot-force", "", b.data)
	p.stop()
	if err := os.Rename(identity+".moved", identity); err != nil {
		t.Fatal(err)
	}
	p.start()
	poll.Until(t, "the data from before", func() bool { return p.node.State().Threshold == 3 })
}

func TestUnfinishedUploadDoesNotBlockInit(t *testing.T) {
	t.Parallel()
	b := lostCluster(t, nil)
	p := cluster(t, 1, quickElection)[0]
	body, sender := io.Pipe()
	defer sender.Close()
	result := make(chan error)
	go func() {
		_, err := p.node.Restorer.Upload(t.Context(), body)
		result <- err
	}()
	sender.Write(b.data[:100]) // returns once the server has read it
	p.restore(http.StatusServiceUnavailable, "already receiving a snapshot", "snapshot", "", b.data)
	keys, root := p.initialize()
	go func() { sender.Write(b.data[100:]); sender.Close() }()
	if err := <-result; err == nil || !strings.Contains(err.Error(), "already initialized") {
		t.Errorf("the upload that init overtook: %v", err)
	}
	p.unseal(keys)
	p.want(200, "", "GET", "auth/token/lookup-self", root, "")
}

// A crash leaves a prefix of the steps: the record, the Raft data, the identity.
func TestInterruptedRestoreLeavesAnEmptyServer(t *testing.T) {
	t.Parallel()
	b := lostCluster(t, nil)
	for _, missing := range [][]string{{"node-identity.pem"}, {"node-identity.pem", "raft"}} {
		p := cluster(t, 1, quickElection)[0]
		p.restore(200, "", "snapshot", "", b.data)
		p.stop()
		for _, name := range missing {
			if err := os.RemoveAll(filepath.Join(p.config.Dir, name)); err != nil {
				t.Fatal(err)
			}
		}
		p.start()
		p.wantEmpty()
		p.restore(200, "", "snapshot", "", b.data)
		p.unseal(b.keys)
		p.wantRestored(b)
	}
}
