package httpapi_test

import (
	"bytes"
	"context"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	session "github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const (
	snapshotPrefix = "prod"
	oneShare       = `{"secret_shares":1,"secret_threshold":1}`
)

// store uploads a snapshot with a receipt. It may change what the object's name says.
func store(t *testing.T, s3 *s3test.Server, data []byte, changes ...func(*offsite.Upload)) offsite.Snapshot {
	t.Helper()
	meta, _, _ := snapshot.State(bytes.NewReader(data))
	catalog, err := offsite.Open(s3.Config(snapshotPrefix))
	if err != nil {
		t.Fatal(err)
	}
	defer catalog.Close()
	upload := offsite.Upload{File: bytes.NewReader(data), Size: int64(len(data)), Writer: offsite.Writer{ClusterID: meta.ClusterID, ID: "w"}, FilePrefix: "vault", Created: meta.Created, Index: meta.Index}
	for _, change := range changes {
		change(&upload)
	}
	s, err := catalog.Upload(t.Context(), upload)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// restoreBlock gives every node a restore block. The first node is the founder.
func restoreBlock(s3 *s3test.Server, changes ...func(*restore.Source)) func(*node.Config) {
	return func(c *node.Config) {
		source := &restore.Source{URL: s3.URL(snapshotPrefix), Endpoint: s3.Endpoint, CACertFile: s3.CACertFile,
			Getenv: s3test.Getenv(map[string]string{"AWS_ACCESS_KEY_ID": s3.AccessKeyID, "AWS_SECRET_ACCESS_KEY": s3.SecretAccessKey})}
		for _, change := range changes {
			change(source)
		}
		c.Founding.Restore, c.Founding.Founder = source, c.NodeID == "n0"
	}
}

func (p *peer) awaitStatus(text string) (status string) {
	p.t.Helper()
	defer func() {
		if p.t.Failed() {
			p.t.Log(status)
		}
	}()
	poll.Until(p.t, p.config.NodeID+" reports "+text, func() bool {
		_, status = p.call("GET", "sys/seal-status", "", "")
		return strings.Contains(status, text)
	})
	return status
}

// wantWaiting checks that p is empty for the reason, and that nobody can initialize it.
func (p *peer) wantWaiting(reason string) {
	p.t.Helper()
	if status := p.awaitStatus(reason); !strings.Contains(status, `"initialized":false`) || strings.Contains(status, "s3://") || strings.Contains(status, "127.0.0.1") {
		p.t.Errorf("the public status is %s", status)
	}
	advice := "server.restore.url"
	if reason == "another node has data" {
		advice = "unseal that cluster's nodes"
	}
	p.want(400, advice, "PUT", "sys/init", "", oneShare)
	p.want(400, "is waiting for the restore", "PUT", "sys/unseal", "", `{"key":"abcd"}`)
	p.restore(400, advice, "snapshot-force", "", nil)
}

// wipe restarts p with a new volume.
func (p *peer) wipe() {
	p.t.Helper()
	p.stop()
	if err := os.RemoveAll(p.config.Dir); err != nil {
		p.t.Fatal(err)
	}
	p.start()
}

// The same configuration serves the first installation, the loss of one volume, and the loss of all.
func TestRestoreBlockWaitsForEveryPeer(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t, s3test.Options{TLS: true})
	peers, keys, root := three(t, restoreBlock(s3))
	peers[0].want(200, "", "POST", "secret/data/k", root, `{"data":{"v":"older"}}`)
	store(t, s3, peers[0].save(root))
	peers[0].want(200, "", "POST", "secret/data/k", root, `{"data":{"v":"kept"}}`)
	b := backup{peers[0].save(root), keys, root}
	for _, p := range peers {
		p.stop()
	}

	peers[0].wipe()
	peers[0].wantWaiting("only 1 of 3 nodes")
	peers[1].wipe()
	peers[1].wantWaiting("only the first node restores it")
	peers[0].wantWaiting("only 2 of 3 nodes") // a majority is not enough
	peers[2].start()
	peers[0].wantWaiting("another node has data")
	store(t, s3, b.data)
	peers[2].wipe()

	peers[0].awaitStatus(`"source":"bucket"`)
	peers[1].want(200, `"initialized":false`, "GET", "sys/init", "", "")
	for _, p := range peers {
		p.unseal(keys)
		p.wantRestored(b)
	}
	poll.Until(t, "three voters", func() bool { return voters(peers[0], root) == 3 })
}

// Each empty node is first invited by the nodes that still have their volumes.
func TestRestoreBlockAfterVolumesAreLostOneByOne(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t)
	peers, keys, root := three(t, restoreBlock(s3))
	peers[0].want(200, "", "POST", "secret/data/k", root, `{"data":{"v":"kept"}}`)
	b := backup{peers[0].save(root), keys, root}
	store(t, s3, b.data)
	peers[0].wipe()
	peers[0].awaitStatus(`"initialized":true`)
	peers[0].want(400, "already initialized", "PUT", "sys/init", "", oneShare)
	peers[1].wipe()
	peers[2].wipe()

	peers[0].awaitStatus(`"source":"bucket"`)
	for _, p := range peers {
		p.unseal(keys)
		p.wantRestored(b)
	}
}

func TestRestoreBlockWithAutoSealNeedsNobody(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t)
	key, _ := static(t, "1", nil)
	plan := new(declare.Plan)
	for _, r := range []declare.Request{
		{Stanza: "base", Name: "kv", Operation: "update", Path: "sys/mounts/secret", Data: map[string]any{"type": "kv-v2"}},
		{Stanza: "base", Name: "value", Operation: "update", Path: "secret/data/k", Data: map[string]any{"data": map[string]any{"v": "declared"}}},
	} {
		if err := plan.Add(r); err != nil {
			t.Fatal(err)
		}
	}
	declared := func(c *node.Config) { c.Founding.Declared = plan }
	first := cluster(t, 1, use(key, nil), declared, restoreBlock(s3), quickElection)[0]
	allUnsealed(t, []*peer{first})
	poll.Until(t, "a token in place of a declared login", func() bool { // it can conflict with the declared mount
		_, err := session.IssueRoot(t.Context(), first.node.Member().Barrier, "admin")
		return err == nil
	})
	poll.Until(t, "the first installation", func() bool { code, _ := first.call("GET", "secret/data/k", "admin", ""); return code == 200 })
	first.want(200, "", "POST", "secret/data/k", "admin", `{"data":{"v":"kept"}}`)
	b := backup{data: first.save("admin"), root: "admin"}
	store(t, s3, b.data)
	first.stop()

	outage := s3.Inject(s3test.Fault{Action: s3test.Refuse})
	first.wipe() // a node without peers would initialize itself at once
	first.wantWaiting("the bucket cannot be read")
	time.Sleep(1500 * time.Millisecond) // it would have tried twice
	first.wantEmpty()
	first.stop()
	outage.Release()

	peers := cluster(t, 3, use(key, nil), declared, restoreBlock(s3))
	for _, p := range peers { // step by step, so that a busy machine has time for each
		p.awaitStatus(`"initialized":true`)
		p.awaitStatus(`"sealed":false`)
	}
	poll.Until(t, "three voters", func() bool { return voters(peers[0], b.root) == 3 })
	peers[2].wantRestored(b)
	peers[2].want(200, `"current_version":2`, "GET", "secret/metadata/k", b.root, "") // the declared write did not run again
}

func TestRestoreBlockNeverGuesses(t *testing.T) {
	t.Parallel()
	b, other := lostCluster(t, nil), lostCluster(t, nil)
	key, _ := static(t, "1", nil)
	sealed := lostCluster(t, key)
	later := func(u *offsite.Upload) { u.Created, u.Index = u.Created.Add(time.Hour), u.Index+1 }
	for name, c := range map[string]struct {
		reason  string
		prepare func(*testing.T, *s3test.Server, *restore.Source) (repair func())
	}{
		"unreachable": {"the bucket is unreachable", func(t *testing.T, s3 *s3test.Server, _ *restore.Source) func() {
			return s3.Inject(s3test.Fault{Action: s3test.Refuse, Status: 503}).Release
		}},
		"download fails": {"the bucket is unreachable", func(t *testing.T, s3 *s3test.Server, _ *restore.Source) func() {
			return s3.Inject(s3test.Fault{Action: s3test.Refuse, Status: 500, Op: s3test.Get, Suffix: ".snap"}).Release
		}},
		"two clusters": {"several clusters", func(t *testing.T, s3 *s3test.Server, _ *restore.Source) func() {
			s := store(t, s3, other.data)
			return func() { s3.DeleteObject(s.Key + ".json"); s3.DeleteObject(s.Key) }
		}},
		"newest is damaged": {"the snapshot is damaged", func(t *testing.T, s3 *s3test.Server, _ *restore.Source) func() {
			s := store(t, s3, b.data, later)
			s3.SetObject(s.Key, b.data[:len(b.data)/2])
			return func() { s3.SetObject(s.Key, b.data) }
		}},
		"other seal": {"cannot use the snapshot", func(t *testing.T, s3 *s3test.Server, source *restore.Source) func() {
			source.URL = store(t, s3, sealed.data).URL
			return nil
		}},
		"wrong credentials": {"the bucket cannot be read", func(t *testing.T, s3 *s3test.Server, source *restore.Source) func() {
			source.Getenv = s3test.Getenv(map[string]string{"AWS_ACCESS_KEY_ID": s3.AccessKeyID, "AWS_SECRET_ACCESS_KEY": "wrong"})
			return nil
		}},
		"a time, but an empty prefix": {"no snapshot in the bucket matches", func(t *testing.T, s3 *s3test.Server, source *restore.Source) func() {
			source.URL, source.At = s3.URL("typo"), time.Now()
			return nil
		}},
		"a false name": {"no snapshot in the bucket matches", func(t *testing.T, s3 *s3test.Server, source *restore.Source) func() {
			source.ClusterID = store(t, s3, other.data, func(u *offsite.Upload) { u.Writer.ClusterID = "expected" }).ClusterID
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s3 := s3test.New(t)
			store(t, s3, b.data)
			var repair func()
			p := cluster(t, 1, quickElection, restoreBlock(s3, func(s *restore.Source) { repair = c.prepare(t, s3, s) }))[0]
			p.wantWaiting(c.reason)
			if repair != nil {
				repair()
				p.awaitStatus(`"state":"restored"`)
				p.unseal(b.keys)
				p.wantRestored(b)
			}
		})
	}
}

func TestRestoreBlockCountsEachNodeOnce(t *testing.T) {
	t.Parallel()
	s3, b := s3test.New(t), lostCluster(t, nil)
	store(t, s3, b.data)
	discover := func(c *node.Config) { // as auto_join does, and it finds each node twice
		found := append(c.Join.Targets, c.Join.Targets...)
		c.Join.Targets = []join.Target{{Resolve: func(context.Context) ([]join.Target, error) { return found, nil }}}
	}
	p := cluster(t, 2, discover, restoreBlock(s3), quickElection)[0]
	restartWithNodes := func(n int) {
		p.stop()
		p.config.Founding.Restore.Nodes = n
		p.start()
	}
	p.wantWaiting("must set the nodes parameter")
	restartWithNodes(3)
	stranger := cluster(t, 1)[0] // an address from a request does not count
	p.want(200, "", "POST", "sys/storage/raft/join", "", `{"retry":true,"leader_api_addr":"`+stranger.api.URL+`"}`)
	time.Sleep(1500 * time.Millisecond) // the next poll
	p.wantWaiting("only 2 of 3 nodes")
	restartWithNodes(2)
	p.awaitStatus(`"state":"restored"`)

	threeAddresses := func(c *node.Config) {
		c.Join.Targets = append(c.Join.Targets, join.Target{LeaderAPIAddr: "http://" + freeport.Addr(t)}, join.Target{LeaderAPIAddr: "http://" + freeport.Addr(t)})
	}
	p = cluster(t, 1, threeAddresses, restoreBlock(s3), quickElection)[0]
	p.wantWaiting("only 1 of 3 nodes")
	restartWithNodes(1)
	p.awaitStatus(`"state":"restored"`)
}

func TestInitChecksTheBucketAgain(t *testing.T) {
	t.Parallel()
	s3, b := s3test.New(t), lostCluster(t, nil)
	p := cluster(t, 1, restoreBlock(s3), quickElection)[0]
	p.awaitStatus(`"state":"no-snapshot"`)
	store(t, s3, b.data)
	before, start := len(s3.Requests()), time.Now()
	poll.Until(t, "a refusal", func() bool {
		_, body := p.call("PUT", "sys/init", "", `{}`) // invalid, so that it founds nothing
		return strings.Contains(body, "remove the restore block")
	})
	if n := len(s3.Requests()) - before; n > 10+int(time.Since(start).Seconds()) {
		t.Errorf("calls of sys/init caused %d requests to the bucket", n)
	}
	p.awaitStatus(`"state":"restored"`)
}
