// Package unseal owns how this node's barrier is opened: by key shares, by a seal that
// needs no people, or by a peer. It also moves the cluster from one seal to another.
package unseal

import (
	"bytes"
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Node is what an Unsealer needs of the node.
type Node interface {
	// Member is its part in the cluster; nil as long as it belongs to none.
	Member() *member.Member
	// Session serves requests while the node is active; else it is nil.
	Session() *active.Session
	// Changed has the node look at its state.
	Changed()
	// Go runs a task that ends with the node.
	Go(task func(context.Context))
}

// Joiner brings a node without a cluster into one.
type Joiner interface {
	// Invited says whether a cluster has invited this node, and Invitation which seal that has.
	Invited(context.Context) bool
	Invitation() (seal.Config, bool)
	// Look asks for a fresh invitation, and reports whether it got one.
	Look(context.Context) bool
	// NextStep tells the owner of an uninitialized node what to do.
	NextStep() string
	// Opens says whether the key is that cluster's.
	Opens(seal.Key) bool
	// Enter joins it with the unseal key.
	Enter(context.Context, seal.Key) (*member.Member, error)
	// AskForVote makes this node a voter, if it is none.
	AskForVote(context.Context, *member.Member)
}

// Restore is a restored snapshot that waits for its first unseal.
type Restore interface {
	// NeedsKeys reports whether an auto seal must wait for the recovery keys.
	NeedsKeys() bool
	// Verify checks the snapshot, if there is one, with the root key.
	Verify(ctx context.Context, m *member.Member, rootKey secret.Bytes) error
}

// Config is what an Unsealer works with.
type Config struct {
	Options
	NodeID  string
	Files   member.Files
	Node    Node
	Joiner  Joiner
	Restore Restore
	Removed func() bool // this node from its cluster
	Lock    member.Lock
	Logger  hclog.Logger
}

// Unsealer opens and seals one node. Safe for concurrent use.
type Unsealer struct {
	*sealManager
	peers   *Peers // nil: none
	id      string
	restore Restore
	lock    member.Lock

	shares        seal.Ceremony
	given         seal.Pool     // the same shares, and those of collections that have failed
	byHand        atomic.Bool   // sealed by somebody: it waits for a restart, or for shares
	sealings      atomic.Uint64 // how often somebody sealed it
	saidMigrating atomic.Bool   // that there is a migration to do
}

// New makes the Unsealer of one node.
func New(c Config) *Unsealer {
	return &Unsealer{sealManager: newSealManager(c), peers: c.Peers, id: c.NodeID, restore: c.Restore, lock: c.Lock}
}

// Run does what opens this node without shares, until ctx ends.
func (u *Unsealer) Run(ctx context.Context) {
	var all sync.WaitGroup
	all.Go(func() { u.renewTokens(ctx) })
	all.Go(func() { u.monitor(ctx) })
	all.Go(func() { u.keepUnsealed(ctx) })
	if u.peers != nil {
		all.Go(func() { u.askPeers(ctx) })
	}
	all.Wait()
}

// Progress is how many shares have been given, and the nonce of their collection.
func (u *Unsealer) Progress() (shares int, nonce string) { return u.shares.Progress() }

var errRemoved = engine.Errorf(engine.Unavailable, "this node was removed from the cluster: to let it join again, %s", member.RejoinSteps)

// Reset begins the collection anew and forgets what source has given. What others gave
// still counts: nobody without a key can make them begin again.
func (u *Unsealer) Reset(source string) {
	u.shares.Reset()
	u.given.Forget(source)
}

// Forget drops all shares: the barrier has been opened, or sealed.
func (u *Unsealer) Forget() {
	u.shares.Reset()
	u.given.Reset()
}

// Unseal takes one share of the unseal or recovery key, which source has given. With
// enough of them it opens the barrier; a node without a cluster joins one first. Then it waits a little for an
// active node, so that the next command of whoever unseals is served. migrate must be
// true exactly when this node's configuration names another seal than the cluster has.
func (u *Unsealer) Unseal(ctx context.Context, share []byte, source string, migrate bool) error {
	if m := u.node.Member(); m != nil {
		if _, err := u.config(ctx, m); err != nil { // it may take a while, and holds nobody up
			return err
		}
		// Where there is a leader, shares are judged by the seal of now: this node may
		// have missed a rekey or a restore. Without one, they are judged by the last
		// seal that it knows.
		if m.Barrier.Sealed() {
			m.CaughtUp()
		}
	}
	end, err := u.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	m, err := u.takeShare(ctx, share, source, migrate)
	end()
	if m != nil {
		u.StoreNodeKeys(ctx)
		u.AwaitActive(ctx, m)
	}
	return err
}

// takeShare is Unseal under the lock. It returns the member if this share has opened it.
func (u *Unsealer) takeShare(ctx context.Context, share []byte, source string, migrate bool) (*member.Member, error) {
	m := u.node.Member()
	if m == nil && !u.joiner.Invited(ctx) {
		return nil, engine.Invalidf("Vault is not initialized: %s", u.joiner.NextStep())
	}
	if m != nil && !m.Barrier.Sealed() {
		return nil, nil
	}
	c, err := u.config(ctx, m)
	if err != nil {
		return nil, err
	}
	configured := u.Seals()
	seals, migrating, err := configured.openers(ctx, c)
	switch {
	case migrate && configured.byConsent(c):
		return nil, errNoMigration
	case err != nil:
		return nil, err
	case migrating && !migrate:
		return nil, engine.Invalidf("'migrate' parameter must be set true in JSON body when in seal migration mode")
	case migrate && !migrating:
		return nil, engine.Invalidf("'migrate' parameter set true in JSON body when not in seal migration mode")
	}
	var opened *member.Member
	open := func(held seal.Key) error {
		m, err := u.openWithHeld(ctx, m, c, seals, held)
		if errors.Is(err, secret.ErrOpen) {
			err = engine.Invalidf("unseal failed: at least one of these %d keys is wrong, but the server cannot tell which; enter them again", c.Threshold)
		}
		if err != nil {
			return err
		}
		if opened = m; migrate {
			key := seal.Key(bytes.Clone(held))
			u.node.Go(func(ctx context.Context) { u.migrate(ctx, m, configured, key) })
		}
		u.Forget()
		return nil
	}
	if c.SharesUnseal() {
		if key := u.given.Find(share, source, c.Threshold, heldKeyCheck(c, u.keyCheck(ctx, m, c))); key != nil {
			defer secret.Bytes(key).Zero()
			err = open(key)
			return opened, err
		}
	}
	enough := false
	err = u.shares.Try(share, c.Threshold, func(held seal.Key) error { enough = true; return open(held) },
		func(err error) bool { return engine.KindOf(err) == engine.Invalid })
	if err != nil && !enough {
		err = engine.Invalidf("%v", err)
	}
	return opened, err
}

// heldKeyCheck recognizes the key that the shares of c combine to. Shares must unseal c.
func heldKeyCheck(c seal.Config, isUnsealKey keyCheck) keyCheck {
	return func(held seal.Key) bool {
		key, err := c.UnsealKeyOf(held)
		defer clear(key)
		return err == nil && isUnsealKey(key)
	}
}

// openWithHeld is openWith for the key that people's shares combine to. seals are asked only if shares do not unseal c.
func (u *Unsealer) openWithHeld(ctx context.Context, m *member.Member, c seal.Config, seals []seal.Named, held seal.Key) (*member.Member, error) {
	if m == nil && c.SharesUnseal() && u.joiner.Look(ctx) { // a change of seals since the invitation has replaced the unseal key
		if fresh, _ := u.joiner.Invitation(); fresh.SharesUnseal() {
			c = fresh
		}
	}
	key, err := u.unsealKeyOf(ctx, m, c, seals, held)
	if err != nil {
		return nil, err
	}
	defer clear(key)
	if c.SharesUnseal() {
		held = nil // opening the root key proves it
	}
	return u.openWith(ctx, m, key, held)
}

// openWith joins the cluster if this node is in none, and opens the barrier with the unseal key.
// If recovery is not nil, it must be the cluster's recovery key.
func (u *Unsealer) openWith(ctx context.Context, m *member.Member, key, recovery seal.Key) (*member.Member, error) {
	c, err := u.config(ctx, m)
	if err != nil {
		return nil, err
	}
	if m == nil {
		if m, err = u.joiner.Enter(ctx, key); err != nil {
			return nil, err
		}
		if c, err = u.joinedConfig(ctx, m, key); err != nil {
			return nil, err
		}
	}
	root, err := key.Unwrap(ctx, c.Wrapped)
	if err != nil {
		return nil, err
	}
	defer clear(root)
	if recovery != nil {
		if err := checkRecovery(ctx, m, root, c, recovery); err != nil {
			return nil, err
		}
	}
	return m, u.open(ctx, m, root)
}

// checkRecovery looks at the recovery key's verifier through a barrier of its own,
// so that nobody is served before it is found right.
func checkRecovery(ctx context.Context, m *member.Member, root secret.Bytes, c seal.Config, held seal.Key) error {
	b := barrier.New(m.Store)
	defer b.Seal()
	if err := b.Unseal(ctx, root); err != nil {
		return err
	}
	return member.CheckHeld(ctx, b, c, held)
}

var errDataAway = engine.Errorf(engine.Unavailable, "this node has not received the cluster's data yet: check that a majority of the nodes are running and can reach this node's cluster port, then unseal again")

// config is the seal of the cluster. A node that has just come up waits for its copy
// while it catches up. One without a cluster has it from the invitation.
func (u *Unsealer) config(ctx context.Context, m *member.Member) (seal.Config, error) {
	if m == nil {
		c, _ := u.joiner.Invitation()
		return c, nil
	}
	var c seal.Config
	err := wait.Until(ctx, 30*time.Second, func() (ok bool, err error) { // the keyring comes in the same batch
		c, ok, err = m.Seal()
		return ok, err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return c, errDataAway
	}
	return c, err
}

// joinedConfig is config for a node that has just joined by proving that it holds key.
// What it has received so far may be older than a rekey or a restore.
func (u *Unsealer) joinedConfig(ctx context.Context, m *member.Member, key seal.Key) (seal.Config, error) {
	c, err := u.config(ctx, m)
	if err != nil {
		return c, err
	}
	m.CaughtUp()
	err = wait.Until(ctx, 30*time.Second, func() (bool, error) {
		if c, err = u.config(ctx, m); err != nil {
			return false, err
		}
		root, err := key.Unwrap(ctx, c.Wrapped)
		clear(root)
		if errors.Is(err, secret.ErrOpen) {
			return false, nil
		}
		return err == nil, err
	})
	if errors.Is(err, context.DeadlineExceeded) {
		return c, errDataAway
	}
	return c, err
}

// open is the end of every way to unseal: with the root key, whoever gave it.
func (u *Unsealer) open(ctx context.Context, m *member.Member, root secret.Bytes) error {
	if u.removed() {
		return errRemoved
	}
	if err := u.restore.Verify(ctx, m, root); err != nil {
		return err
	}
	if err := m.Barrier.Unseal(ctx, root); err != nil {
		return err
	}
	if m.Barrier.Sealed() { // by somebody else, meanwhile
		return nil
	}
	u.byHand.Store(false)
	u.logger.Info("unsealed", "node_id", u.id)
	if m.Port != nil { // it may have just joined, or stopped before it had its vote
		u.node.Go(func(ctx context.Context) { u.joiner.AskForVote(ctx, m) })
	}
	u.node.Changed()
	return nil
}

// AwaitActive waits until some node serves: this one, or another that leads and
// is unsealed. A cluster that cannot elect one is no reason to fail the unseal.
func (u *Unsealer) AwaitActive(ctx context.Context, m *member.Member) {
	wait.Until(ctx, 5*time.Second, func() (bool, error) {
		if u.node.Session() != nil {
			return true, nil
		}
		l, ok := m.Leader()
		if !ok || l.Self {
			return false, nil
		}
		st, err := m.AskState(ctx, l.ClusterAddr)
		return err == nil && st.Active, nil
	})
}

// Seal forgets all keys and stops serving; Raft goes on, on ciphertext.
func (u *Unsealer) Seal(ctx context.Context) error {
	m := u.node.Member()
	if m == nil {
		return member.ErrNoSeal
	}
	u.sealings.Add(1)
	u.byHand.Store(true) // or it would open at once
	m.Barrier.Seal()
	u.Forget()
	u.logger.Info("sealed", "node_id", u.id)
	u.node.Changed()
	// Somebody may unseal it at once: what was under way, as a rekey, has to be forgotten by then.
	_ = wait.Until(ctx, 5*time.Second, func() (bool, error) { return u.node.Session() == nil, nil })
	return nil
}
