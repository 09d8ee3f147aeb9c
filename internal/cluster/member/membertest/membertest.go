// Package membertest creates single-node clusters for tests.
package membertest

import (
	"errors"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// ID is the node ID that StartLeader uses.
const ID = "n0"

// StartLeader returns the unsealed leader of a single-node cluster with a cluster port. kind is the seal type. held is
// the unseal or recovery key, which has one share.
func StartLeader(t *testing.T, kind string) (m *member.Member, files member.Files, held seal.Key) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	files = member.Files{Dir: t.TempDir(), NodeID: ID}
	ca, err := cluster.NewCA()
	check(err)
	identity, err := ca.Issue(ID)
	check(err)
	check(files.SaveIdentity(identity))

	m, err = member.Open(t.Context(), member.Config{
		Files:    files,
		Bind:     "127.0.0.1:0",
		Address:  "127.0.0.1:1",
		Identity: identity,
		Logger:   hclog.NewNullLogger(),
	})
	check(err)
	t.Cleanup(func() { m.Close() }) // a test may have closed a part of it
	check(m.Bootstrap())
	m.SetTerm(<-m.Store.Leadership())

	root := secret.NewKey()
	key := seal.Key(secret.NewKey())
	c := seal.Config{Type: kind, Shares: 1, Threshold: 1}
	c.Wrapped, err = key.Wrap(t.Context(), root)
	check(err)
	ring, err := m.Barrier.Initialize(root)
	check(err)
	text, err := ca.Marshal()
	check(err)

	barrierTx, rawTx := storage.Begin(m.Barrier), storage.Begin(m.Store)
	barrierTx.Put(barrier.RootKeyPath, root)
	barrierTx.Put(member.CAPath, text)
	barrierTx.Put(member.JoinKeyPath, key.JoinKey())
	barrierTx.Put(member.RecoveryKeyPath, key.Verifier())
	rawTx.Put(barrier.KeyringPath, ring)
	check(errors.Join(storage.PutJSON(rawTx, member.SealPath, c), member.RecordFounder(rawTx, ca, identity)))
	check(barrierTx.Commit(t.Context()))
	check(rawTx.Commit(t.Context()))
	return m, files, key
}
