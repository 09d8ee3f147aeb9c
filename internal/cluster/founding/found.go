// Package founding creates a cluster of one node: empty, from a snapshot, or from the data that Vault left on its volume.
package founding

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"time"
	"uuid"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Options configures how a new cluster is created.
type Options struct {
	ClusterName string // "" generates one
	RootToken   string // for development servers: the initial root token
	// Declared is applied to a new cluster, and may be nil. If it is set, a node with Founder and an auto seal initializes itself.
	Declared *declare.Plan
	Founder  bool
	Restore  *restore.Source // the restore block; may be nil

	EmergencyTokenFile string // see peerapi.EmergencyToken; "" for none
}

type Config struct {
	Options
	Joiner   *join.Joiner
	Unsealer *unseal.Unsealer
	Files    member.Files
	Volume   *volumeimport.Volume // may be nil
	Lock     member.Lock
	Logger   hclog.Logger
}

// Node is what a Founder needs of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
	// OpenMember starts the cluster port, Raft and a sealed barrier.
	OpenMember(*cluster.Identity) (*member.Member, error)
	// AdoptMember makes the node a member.
	AdoptMember(*member.Member)
	// SessionConfig returns the configuration of a Session that serves from store.
	SessionConfig(store storage.Store, standby bool) active.Config
}

// Founder creates a new single-node cluster.
type Founder struct {
	Options
	Restorer *restore.Restorer // set it after New, because each needs the other

	node     Node
	joiner   *join.Joiner
	unsealer *unseal.Unsealer
	files    member.Files
	volume   *volumeimport.Volume // may be nil
	lock     member.Lock
	logger   hclog.Logger
}

func New(node Node, c Config) *Founder {
	return &Founder{
		Options:  c.Options,
		node:     node,
		joiner:   c.Joiner,
		unsealer: c.Unsealer,
		files:    c.Files,
		volume:   c.Volume,
		lock:     c.Lock,
		logger:   c.Logger,
	}
}

// SelfInitializes reports whether this cluster initializes itself.
func (f *Founder) SelfInitializes() bool {
	return f.unsealer.Seals().Type() != seal.Shamir && !f.Declared.Empty()
}

// Init creates the cluster for the first caller. With an auto seal, it waits briefly for an active node.
func (f *Founder) Init(ctx context.Context, r InitRequest) (*InitResult, error) {
	if err := f.Restorer.AllowInit(ctx); err != nil {
		return nil, err
	}
	if !r.selfInit && f.SelfInitializes() { // otherwise anyone faster than the founder would own the cluster
		return nil, engine.Invalidf("this cluster initializes itself from the initialize stanzas in its configuration: " +
			"wait for the initialization to finish (see \"vault status\"), or remove the stanzas")
	}

	release, err := f.lock.Acquire(ctx)
	if err != nil {
		return nil, err
	}
	res, err := f.initialize(ctx, r)
	release()
	if err != nil {
		return res, err
	}

	if m := f.node.Member(); m != nil && res.Auto {
		f.unsealer.AwaitActive(ctx, m) // the auto seal is polled several times a second
	}
	return res, nil
}

// initialize is Init under the lock.
func (f *Founder) initialize(ctx context.Context, r InitRequest) (*InitResult, error) {
	seals := f.unsealer.Seals()
	c, to, err := r.parse(seals)
	if err != nil {
		return nil, err
	}

	if f.node.Member() != nil {
		return nil, engine.Invalidf("Vault is already initialized")
	}
	if err := f.checkPeers(ctx, r); err != nil {
		return nil, err
	}

	if err := f.volume.Prepare(f.files.NodeID); err != nil {
		return nil, err
	}
	pending, err := f.bootstrap(ctx)
	if err != nil {
		return nil, err
	}

	keys := seal.EnrollRequest{Seals: seals.Configured, Shares: c.Shares, Threshold: c.Threshold}
	res, err := f.writeInitialData(ctx, pending, keys, to)
	if err != nil {
		f.rollBackInit(pending)
		return nil, fmt.Errorf("node: initialization failed and was undone: %w", err)
	}

	f.logger.Info("initialized", "seal", c.Type, "shares", c.Shares, "threshold", c.Threshold)
	return res, nil
}

// pendingCluster is a cluster that is being created.
type pendingCluster struct {
	*member.Member
	ca       *cluster.CA
	identity *cluster.Identity
}

// bootstrap starts Raft on this node, under an identity that is not saved yet.
func (f *Founder) bootstrap(ctx context.Context) (*pendingCluster, error) {
	if f.files.Dir != "" {
		if _, err := os.Stat(f.files.RaftDir()); err == nil {
			return nil, engine.Errorf(engine.Internal, "the directory %s has data, but %s is missing. "+
				"If this node was a member, keep the data, and see docs/operations/nodes.md#a-file-is-damaged. "+
				"Only after an incomplete initialization, move the directory elsewhere and try again",
				f.files.RaftDir(), f.files.IdentityPath())
		}
	}

	ca, err := cluster.NewCA()
	if err != nil {
		return nil, err
	}
	identity, err := ca.Issue(f.files.NodeID)
	if err != nil {
		return nil, err
	}

	m, err := f.node.OpenMember(identity)
	if err != nil {
		return nil, err
	}
	pending := &pendingCluster{Member: m, ca: ca, identity: identity}
	if err := m.Bootstrap(); err != nil {
		f.rollBackInit(pending)
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, 15*time.Second)
	defer cancel()
	for {
		select {
		case term := <-m.Store.Leadership():
			if term != 0 {
				m.SetTerm(term)
				return pending, nil
			}
		case <-ctx.Done():
			f.rollBackInit(pending)
			return nil, engine.Errorf(engine.Unavailable, "this node could not become the leader of a new cluster: "+
				"check its log to see why Raft did not start")
		}
	}
}

// rollBackInit undoes a failed initialization. It deletes the identity first: a node with an identity but no data would act as a member.
func (f *Founder) rollBackInit(pending *pendingCluster) {
	pending.Close()
	if f.files.Dir == "" {
		return
	}

	if err := os.Remove(f.files.IdentityPath()); err != nil && !errors.Is(err, os.ErrNotExist) {
		f.logger.Error("cannot undo a failed initialization: move the directory elsewhere and try again",
			"folder", f.files.Path(), "error", err)
		return
	}

	os.RemoveAll(f.files.RaftDir())
	os.Remove(f.files.Path(unseal.NodeKeysFile))
}

// writeInitialData writes the initial data. It saves the identity last, because that commits the node as a member.
func (f *Founder) writeInitialData(
	ctx context.Context, pending *pendingCluster, keys seal.EnrollRequest, to recipients,
) (*InitResult, error) {
	holdersKey, shares, err := seal.Deal(seal.Config{Shares: keys.Shares, Threshold: keys.Threshold})
	if err != nil {
		return nil, err
	}
	defer secret.Bytes(holdersKey).Zero()
	keys.Held = holdersKey

	res := &InitResult{Shares: shares, Recovery: to.recovery}
	for _, n := range seal.Enabled(keys.Seals) {
		if n.Auto != nil {
			res.Auto = true
		} else {
			res.SharesUnseal = true
		}
	}

	err = f.writeCluster(ctx, pending, keys, f.newClusterName(), func(barrierTx *storage.Tx) (err error) {
		if to.nobody {
			barrierTx.Put(member.NoRecoveryKeyPath, holdersKey.Verifier())
		} else {
			res.RootToken, err = active.IssueFirstRoot(ctx, pending.Barrier, f.RootToken)
		}
		return errors.Join(err, declare.Await(barrierTx))
	})
	pending.Barrier.Seal()
	if err != nil {
		return nil, err
	}

	if err := to.encrypt(res); err != nil {
		return nil, err
	}

	if err := f.files.SaveIdentity(pending.identity); err != nil {
		return nil, err
	}
	f.node.AdoptMember(pending.Member)
	return res, nil
}

// writeCluster generates keys.RootKey, writes the records that every cluster starts with, and leaves the barrier
// unsealed. writeContents writes the rest, through the barrier or with barrierTx. The seal is written last.
func (f *Founder) writeCluster(
	ctx context.Context, pending *pendingCluster, keys seal.EnrollRequest, name member.Name,
	writeContents func(barrierTx *storage.Tx) error,
) error {
	rootKey := secret.NewKey()
	defer rootKey.Zero()
	keys.RootKey = rootKey

	sealing, err := f.enrollSeals(ctx, keys)
	defer sealing.Zero()
	if err != nil {
		return err
	}
	c := sealing.Config

	keyring, err := pending.Barrier.Initialize(rootKey)
	if err != nil {
		return err
	}
	if err := active.WriteInitialState(ctx, pending.Barrier); err != nil {
		return err
	}

	barrierTx := storage.Begin(pending.Barrier)
	if err := writeContents(barrierTx); err != nil {
		return err
	}

	caKey, err := pending.ca.Marshal()
	if err != nil {
		return err
	}
	defer caKey.Zero()
	joinKey := sealing.UnsealKey.JoinKey()
	defer joinKey.Zero()

	barrierTx.Put(member.CAPath, caKey)
	barrierTx.Put(barrier.RootKeyPath, rootKey)
	barrierTx.Put(member.JoinKeyPath, joinKey)
	if c.Auto() {
		barrierTx.Put(member.RecoveryKeyPath, keys.Held.Verifier())
	}
	if c.Type == seal.Multi {
		if err := storage.PutJSON(barrierTx, member.EnrollmentPath, sealing.Enrollment); err != nil {
			return err
		}
	}
	if err := barrierTx.Commit(ctx); err != nil {
		return err
	}

	rawTx := storage.Begin(pending.Store)
	rawTx.Put(barrier.KeyringPath, keyring)
	err = errors.Join(
		storage.PutJSON(rawTx, member.SealPath, c),
		storage.PutJSON(rawTx, member.NamePath, name),
		member.RecordFounder(rawTx, pending.ca, pending.identity),
	)
	if err != nil {
		return err
	}
	return rawTx.Commit(ctx)
}

// enrollSeals protects the root key with every enabled seal, and stores this node's keys for the per-node ones.
func (f *Founder) enrollSeals(ctx context.Context, keys seal.EnrollRequest) (seal.Sealing, error) {
	sealing, err := seal.Enroll(ctx, keys)
	if err != nil {
		return sealing, enrollmentError(ctx, err)
	}

	if err := f.unsealer.InitNodeKeys(ctx, seal.Enabled(keys.Seals), sealing.Enrollment); err != nil {
		return sealing, enrollmentError(ctx, err)
	}
	return sealing, nil
}

// enrollmentError converts a seal's failure for the client.
func enrollmentError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return err
	}

	// A seal's own error can name its server and its key, so only the log gets it.
	text := "a seal does not work"
	if failed, ok := errors.AsType[*seal.Error](err); ok {
		text = fmt.Sprintf("seal %q does not work (%s)", failed.Name, seal.Problem(err))
	} else if errors.Is(err, seal.ErrOnlyPerNode) {
		return engine.Invalidf("%v", err)
	}

	return &engine.Error{
		Kind: engine.Unavailable,
		Text: text + ", so nothing was created. The server's log explains how to fix the seal",
		Err:  err,
	}
}

// newClusterName returns the new cluster's name and a new ID.
func (f *Founder) newClusterName() member.Name {
	name := member.Name{Name: f.ClusterName, ID: uuid.NewV4().String()}
	if name.Name == "" {
		var b [4]byte
		rand.Read(b[:])
		name.Name = "vault-cluster-" + hex.EncodeToString(b[:])
	}
	return name
}
