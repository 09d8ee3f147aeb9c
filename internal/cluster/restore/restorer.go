package restore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/backup/schedule"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// Node is what a Restorer needs of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
	// CreateCluster starts a cluster of this one node with the state that open returns. It makes the node a member only if accept succeeds.
	CreateCluster(ctx context.Context, open func() (io.Reader, error), accept func(*member.Member) error) error
	// Fail makes the process exit.
	Fail(error)
}

// Seals are the node's configured seals.
type Seals interface {
	Configured() []seal.Named
	// MultiSeal reports whether enable_multiseal is set.
	MultiSeal() bool
	// UnsealKey returns the unseal key of c from the first seal that opens it. It logs each seal's failure.
	UnsealKey(ctx context.Context, c seal.Config) (seal.Key, error)
	// Progress returns the number of key shares entered.
	Progress() (shares int, nonce string)
}

type Config struct {
	Node    Node
	Joiner  *join.Joiner
	Pending *Pending
	Files   member.Files
	Volume  *volumeimport.Volume // may be nil
	Lock    member.Lock
	Seals   Seals
	Logger  hclog.Logger

	Source          *Source // nil: the configuration has no restore block
	Founder         bool    // the only node that may create the cluster automatically
	SelfInitializes bool    // the cluster refuses sys/init
	Trial           bool    // an empty bucket is an error, because a new cluster would look like a successful trial

	CheckSettings func(context.Context) Change // may be nil
}

// Restorer restores a snapshot on a node without data. It is safe for concurrent use.
type Restorer struct {
	config    Config
	ctx       context.Context // canceled when the node stops
	uploading sync.Mutex
	progress  *progress

	changeText atomic.Value              // a string: the last result of FollowSettings
	joinAfter  atomic.Pointer[time.Time] // see DelaysJoin
	sawData    bool                      // a peer has had data; only FollowSettings uses it
}

// New returns the Restorer of a node that runs until ctx is canceled.
func New(ctx context.Context, c Config) *Restorer {
	return &Restorer{config: c, ctx: ctx, progress: newProgress(c.Source, c.Founder, c.Logger)}
}

// Resume runs at startup, before the node opens its data.
func (r *Restorer) Resume() error { return r.config.Pending.resume() }

// EmptyID is the value of join.EmptyHeader, or "" if this node has data.
func (r *Restorer) EmptyID() string {
	if r.checkEmpty() != nil {
		return ""
	}
	return r.config.Joiner.EmptyID()
}

// checkEmpty refuses a restore on a node that has data of any kind, or is about to join a cluster.
func (r *Restorer) checkEmpty() error {
	c := r.config
	if c.Node.Member() != nil {
		return engine.Invalidf("this server is already initialized; nothing was changed. " +
			"To replace its data, unseal the server and send the restore request with a token")
	}
	if _, invited := c.Joiner.Invitation(); invited {
		return engine.Invalidf("this server has found a cluster to join; nothing was changed. " +
			"To join that cluster, unseal this server. " +
			"To restore the snapshot into that cluster, send it the restore request with a token. " +
			"If that cluster no longer exists, restart this server")
	}
	if notice := c.Volume.Notice(); notice != nil {
		return engine.Invalidf("a snapshot cannot be restored over Vault's data. %s", notice.Text)
	}
	if c.Files.Dir != "" && exists(c.Files.RaftDir()) {
		return engine.Invalidf("either this server is being initialized, " +
			"or its data directory has Raft data but no identity file (node-identity.pem); nothing was changed. " +
			"Keep the subdirectory \"raft\", which may be the only copy, and newer than the snapshot. " +
			"First try to put node-identity.pem back: docs/operations/nodes.md#a-file-is-damaged")
	}
	return nil
}

// uploadLimit is how long one upload may block others.
const uploadLimit = time.Hour

// Upload restores the snapshot in body, for a client without a token. It is allowed only where sys/init is.
// It returns the next steps for the client. After an error the node is as it was.
func (r *Restorer) Upload(ctx context.Context, body io.Reader) (warnings []string, err error) {
	if locked := r.uploading.TryLock(); !locked {
		return nil, engine.Errorf(engine.Unavailable, "this server is already receiving a snapshot; nothing was changed. "+
			"Try again when that upload has finished, or restart the server")
	}
	defer r.uploading.Unlock()

	if err := r.admitUpload(ctx); err != nil {
		return nil, err
	}

	receiving, cancel := context.WithTimeoutCause(ctx, uploadLimit,
		engine.Invalidf("the upload took more than an hour; nothing was changed. Send the snapshot from a machine closer to the server"))
	defer cancel()
	a, err := receiveSnapshot(receiving, r.config.Files.Path(), whileEmpty{r, body})
	if err != nil {
		return nil, err
	}
	defer a.file.Close()

	var peers join.Survey
	checkPeers := func() error {
		peers = r.config.Joiner.Survey(ctx)
		return checkNoData(peers)
	}
	if err := r.installSnapshot(ctx, a, fromUpload, checkPeers); err != nil {
		return nil, err
	}

	if status := r.Status(); status != nil {
		warnings = append(warnings, status.Text)
	}
	if n := len(peers.Unknown); n > 0 {
		warnings = append(warnings, fmt.Sprintf("%d of the nodes in retry_join did not confirm that they are empty. "+
			"If a node still has data, it will not join this cluster, and its data may be newer than the snapshot.", n))
	}
	return warnings, nil
}

// admitUpload refuses an upload before any of it is read.
func (r *Restorer) admitUpload(ctx context.Context) error {
	if err := r.checkEmpty(); err != nil {
		return err
	}
	if err := r.AllowInit(ctx); err != nil {
		return err
	}
	if r.config.SelfInitializes { // otherwise a stranger could take over the cluster with their own snapshot
		return engine.Invalidf("this cluster is set up by the initialize blocks in its configuration, " +
			"so it does not accept unauthenticated snapshot uploads. " +
			"Specify the snapshot in a restore block (with Helm, server.restore.url), or remove the initialize blocks")
	}
	return checkNoData(r.config.Joiner.Survey(ctx))
}

// whileEmpty is a reader that fails once the node is a member. An upload holds no lock, so sys/init can overtake it.
type whileEmpty struct {
	restorer *Restorer
	from     io.Reader
}

// Read implements io.Reader.
func (w whileEmpty) Read(p []byte) (int, error) {
	if w.restorer.config.Node.Member() != nil {
		return 0, w.restorer.checkEmpty()
	}
	return w.from.Read(p)
}

// installSnapshot makes the node a sealed single-node cluster with the state in a. It calls checkPeers again under the
// lock, because the transfer may have taken long.
func (r *Restorer) installSnapshot(ctx context.Context, a *archive, source string, checkPeers func() error) error {
	c := r.config
	release, err := c.Lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	if err := checkPeers(); err != nil {
		return err
	}
	if err := r.checkEmpty(); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return err
	}

	if err := c.Volume.Prepare(c.Files.NodeID); err != nil {
		return err
	}

	rec := newRecord(a.Checked, source)
	unlock, err := c.Pending.begin(rec)
	if err != nil {
		r.abortInstall()
		return err
	}
	defer unlock()

	// From here on the restore finishes, even if the client disconnects.
	err = c.Node.CreateCluster(r.ctx, a.state, func(m *member.Member) error {
		if err := r.checkSeal(r.ctx, m, rec); err != nil {
			return err
		}
		if err := schedule.RecordLastRestore(r.ctx, m.Store, a.Meta.Created); err != nil {
			return err
		}
		return a.inheritChanges(r.ctx, m.Store)
	})
	if err != nil {
		r.abortInstall()
		return err
	}

	c.Pending.log("restored a snapshot", rec)
	return nil
}

// abortInstall removes what a failed installSnapshot has written.
func (r *Restorer) abortInstall() {
	if err := r.config.Pending.abort(); err != nil {
		r.config.Node.Fail(err) // the next start cleans up; until then the node must not join or found a cluster
	}
}

// checkSeal refuses a snapshot that this server could never unseal. If an auto seal opens it, it also verifies the sealed checksums.
func (r *Restorer) checkSeal(ctx context.Context, m *member.Member, rec *record) error {
	c, ok, err := m.Seal()
	_, nameErr := m.Name(ctx)
	hasValidSeal := err == nil && ok && c.Validate() == nil && len(c.Wrapped) > 0
	if !hasValidSeal || nameErr != nil {
		return engine.Invalidf("the snapshot has no valid seal configuration or cluster name; nothing was changed")
	}

	enabled := seal.Enabled(r.config.Seals.Configured())
	isMultiSeal := r.config.Seals.MultiSeal() || c.Type == seal.Multi
	if !isMultiSeal && c.Type != enabled[0].Type {
		return engine.Invalidf("the snapshot's seal is %q, but this server's seal is %q; nothing was changed. "+
			"Configure the seal that the snapshot was taken with. You can migrate to another seal after the restore",
			sanitizeText(c.Type), enabled[0].Type)
	}

	// Anyone who can write to the bucket can plant a snapshot sealed with their own shares. A server with only auto seals refuses it.
	uploaded := rec.Source == fromUpload
	acceptsShares := uploaded || slices.ContainsFunc(enabled, func(n seal.Named) bool { return n.Type == seal.Shamir })
	sharesSuffice := c.SharesUnseal() && acceptsShares
	waitsForShares := uploaded || !c.Auto()
	if sharesSuffice && waitsForShares {
		return nil // the first unseal verifies it
	}

	key, err := r.config.Seals.UnsealKey(ctx, c)
	defer clear(key)
	if err != nil {
		switch {
		case sharesSuffice:
			return nil
		case !isMultiSeal:
			return engine.Invalidf("this server's %s seal cannot decrypt the snapshot; nothing was changed. "+
				"Check that the seal is reachable and has the key that was in use when the snapshot was taken", enabled[0].Type)
		case c.SharesUnseal():
			return engine.Invalidf("none of this server's seals can decrypt the snapshot, which is sealed with %s; "+
				"nothing was changed. To decrypt the snapshot with key shares, add seal \"shamir\" to the configuration", c.Describe())
		default:
			return engine.Invalidf("none of this server's seals can decrypt the snapshot, which is sealed with %s; "+
				"nothing was changed. Configure one of the snapshot's seals. "+
				"Check that the seal is reachable and has the key that was in use when the snapshot was taken. "+
				"A TPM seal cannot decrypt a snapshot from another server", c.Describe())
		}
	}

	err = rec.verifyWithUnsealKey(ctx, m, key, c.Wrapped)
	if errors.Is(err, errAltered) || errors.Is(err, secret.ErrOpen) {
		return engine.Invalidf("%v; nothing was changed", errAltered)
	}
	return err
}

// verifyWithUnsealKey unwraps the root key, and checks the sealed checksums with it.
func (r *record) verifyWithUnsealKey(ctx context.Context, m *member.Member, key seal.Key, wrappedRoot []byte) error {
	root, err := key.Unwrap(ctx, wrappedRoot)
	defer clear(root)
	if err != nil {
		return err
	}
	return r.verify(ctx, m, root)
}
