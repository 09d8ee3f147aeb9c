package membership

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/member/membertest"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// fakeNode is active whenever it has a member.
type fakeNode struct{ member *member.Member }

func (f fakeNode) Member() *member.Member { return f.member }
func (f fakeNode) Active() (*member.Member, error) {
	if f.member == nil {
		return nil, storage.ErrNotLeader
	}
	return f.member, nil
}
func (fakeNode) Fail(error) {}

func (fakeNode) Fault() *health.Fault { return nil }

func (fakeNode) HasMajorityTime() bool { return true }

func (fakeNode) IsClockOutvoted() bool { return false }

// withoutLoops returns the membership of a single active node with a cluster port.
// No background loop runs, so only the test changes the node's identity and its file.
func withoutLoops(t *testing.T) (*Membership, *member.Member) {
	t.Helper()
	m, files, _ := membertest.StartLeader(t, seal.Shamir)
	return New(fakeNode{m}, Config{Files: files, ClusterAddr: "127.0.0.1:1", Seal: func(context.Context) error { m.Barrier.Seal(); return nil }, Logger: hclog.NewNullLogger()}), m
}

// one returns such a membership, and runs SyncTrust and RunMaintenance until the test ends.
func one(t *testing.T) (*Membership, *member.Member) {
	t.Helper()
	n, m := withoutLoops(t)
	ctx, stop := context.WithCancel(t.Context())
	var done sync.WaitGroup
	done.Go(func() { n.SyncTrust(ctx) })
	done.Go(func() { n.RunMaintenance(ctx) })
	t.Cleanup(func() {
		stop()
		done.Wait()
	})
	return n, m
}

// After a restore the barrier holds another cluster's CA. It is neither used nor
// trusted; a new one takes over from the CA that the members have.
func TestForeignCA(t *testing.T) {
	t.Parallel()
	n, m := one(t)
	before, err := m.TrustedCAs(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := cluster.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	text, err := foreign.Marshal()
	if err != nil {
		t.Fatal(err)
	}
	tx := storage.Begin(m.Barrier)
	tx.Put(member.CAPath, text)
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "a CA of its own", func() bool {
		now, err := m.TrustedCAs(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if now.Has(foreign.ID()) {
			t.Fatal("the CA of another cluster is trusted")
		}
		return len(now.IDs()) == 1 && now.Issuing() != before.Issuing()
	})
	poll.Until(t, "a certificate of it", func() bool {
		id := m.Port.Identity()
		return id.Issuer() == id.Trust().Issuing() && len(id.Trust().IDs()) == 1 && id.Issuer() != before.Issuing()
	})
	saved, err := n.config.Files.LoadIdentity()
	if err != nil || saved.Serial() != m.Port.Identity().Serial() {
		t.Errorf("the new identity is not on disk: %v", err)
	}
}

// An active node that died between the two steps of a removal has left a record
// without a member; its successor revokes it.
func TestRemovalIsCompleted(t *testing.T) {
	t.Parallel()
	_, m := one(t)
	tx := storage.Begin(m.Store)
	if err := storage.PutJSON(tx, member.RecordPrefix+"ghost", member.Record{Certs: []member.Certificate{{Serial: "abc", Issuer: "x"}, {Serial: "def", Issuer: "x"}}}); err != nil {
		t.Fatal(err)
	}
	if err := tx.Commit(t.Context()); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the revocation", func() bool {
		return errors.Is(m.CheckCertificate("abc"), cluster.ErrRemoved) && errors.Is(m.CheckCertificate("def"), cluster.ErrRemoved)
	})
	if _, known, err := member.ReadRecord(t.Context(), m.Store, "ghost"); err != nil || known {
		t.Errorf("the record is still there: %v", err)
	}
	if err := m.CheckCertificate(m.Port.Identity().Serial()); err != nil {
		t.Errorf("the node refuses itself: %v", err)
	}
}

// A state that is older than the identity, as after a restart, takes no trust back.
func TestTrustDoesNotGoBack(t *testing.T) {
	t.Parallel()
	n, m := one(t)
	poll.Until(t, "the first set", func() bool { return m.Port.Identity().Trust().Version > 0 })
	other, err := cluster.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	newer, err := cluster.ParseTrust(m.Port.Identity().Trust().Add(other).PEM(), m.Port.Identity().Trust().Version+1000)
	if err != nil {
		t.Fatal(err)
	}
	n.credentials.mu.Lock()
	m.Port.SetIdentity(m.Port.Identity().With(newer))
	n.credentials.mu.Unlock()
	if err := n.credentials.adoptTrust(t.Context(), m); err != nil {
		t.Fatal(err)
	}
	if !m.Port.Identity().Trust().Has(other.ID()) {
		t.Error("an older set replaced a newer one")
	}
}

// A node whose store cannot be asked does not know who was removed: it is stopping, or
// its disk fails. It calls nobody removed, itself least of all.
func TestUnknownIsNotRemoved(t *testing.T) {
	t.Parallel()
	n, m := one(t)
	ca, trust, err := loadIssuingCA(t.Context(), m)
	if err != nil {
		t.Fatal(err)
	}
	key, csr, err := cluster.NewCSR("n1")
	if err != nil {
		t.Fatal(err)
	}
	cert, err := ca.Sign(csr)
	if err != nil {
		t.Fatal(err)
	}
	identity, err := cluster.NewIdentity(key, cert, trust.PEM())
	if err != nil {
		t.Fatal(err)
	}
	other, err := cluster.Listen(cluster.Config{Listen: "127.0.0.1:0", Identity: identity})
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	if out, err := other.Removed(t.Context(), m.Port.Addr().String()); err != nil || out {
		t.Fatalf("a genuine node is told: removed %t, %v", out, err)
	}
	if err := m.Store.Close(); err != nil { // the port is still open, as while a node stops
		t.Fatal(err)
	}
	if out, err := other.Removed(t.Context(), m.Port.Addr().String()); err == nil || out {
		t.Errorf("by a node that cannot know: removed %t, %v", out, err)
	}
	n.Departure.detectRemoval(t.Context(), m)
	if n.Departure.Removed() {
		t.Error("a node that cannot read its own state takes itself for removed")
	}
}

// A vote that is asked for while the asker is being removed is not given.
func TestRemovedIsNotPromoted(t *testing.T) {
	t.Parallel()
	n, m := one(t)
	if err := m.Store.AddNonvoter(t.Context(), "n9", "127.0.0.1:9"); err != nil {
		t.Fatal(err)
	}
	n.Roster.mu.Lock()
	answer := make(chan error)
	go func() { answer <- n.Roster.promote(t.Context(), "n9") }()
	select {
	case err := <-answer:
		t.Errorf("promoted in the middle of a removal: %v", err)
	case <-time.After(100 * time.Millisecond):
	}
	if err := m.Store.RemoveServer(t.Context(), "n9"); err != nil {
		t.Fatal(err)
	}
	n.Roster.mu.Unlock()
	if err := <-answer; err == nil {
		t.Error("a removed node was promoted")
	}
	if servers := m.Store.Servers(); len(servers) != 1 {
		t.Errorf("the members are %v", servers)
	}
}

// A node that cannot keep a new certificate asks for none. Else the cluster would
// remember a new one every second, for as long as the disk is full.
func TestCertificateThatCannotBeKept(t *testing.T) {
	t.Parallel()
	n, m := withoutLoops(t)
	if err := os.Remove(n.config.Files.IdentityPath()); err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(filepath.Join(n.config.Files.IdentityPath(), "x"), 0o700); err != nil { // nothing takes its place
		t.Fatal(err)
	}
	before, _, err := member.ReadRecord(t.Context(), m.Store, "n0")
	if err != nil {
		t.Fatal(err)
	}
	other, err := cluster.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	trust := m.Port.Identity().Trust().First(other)
	trust.Version = 1 << 40
	m.Port.SetIdentity(m.Port.Identity().With(trust)) // a CA issues that is not its certificate's
	for range 3 {
		if err := n.credentials.renew(t.Context(), m); err == nil {
			t.Error("renewed, and not kept")
		}
	}
	after, _, err := member.ReadRecord(t.Context(), m.Store, "n0")
	if err != nil || len(after.Certs) != len(before.Certs) {
		t.Errorf("the cluster remembers %d certificates of the node instead of %d, %v", len(after.Certs), len(before.Certs), err)
	}
}
