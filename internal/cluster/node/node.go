// Package node owns what state this server is in: uninitialized, sealed, standby or
// active. One goroutine builds and drops the Session as leadership and the seal come and
// go. What changes the state has a package of its own: founding a cluster or joining one,
// unsealing, leaving. It serves no requests itself.
package node

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/ceremony"
	"github.com/strongroom/strongroom/internal/cluster/inplace"
	"github.com/strongroom/strongroom/internal/cluster/join"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/observe/history"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/stale"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/stage"
)

// Config describes a node.
type Config struct {
	NodeID      string
	Dir         string           // of its data; "" keeps everything in memory
	Volume      *inplace.Volume  // if set, Volume.Dir replaces Dir
	StorageType string           // as configured: "raft", "file" or "inmem"
	ClusterBind string           // address the cluster port listens on; "" for a node that stays alone
	ClusterAddr string           // the same as other nodes reach it, host:port
	APIAddr     string           // as clients reach it, a URL
	Raft        raftstore.Config // timeouts only; the rest is filled in
	Founding    Founding
	Join        join.Options
	Unseal      unseal.Options
	Session     active.Config     // Store, Node, Logger and Standby are filled in
	History     *history.Recorder // nil: the node keeps no history
	Logger      hclog.Logger
}

func (c Config) files() member.Files {
	f := member.Files{Dir: c.Dir, NodeID: c.NodeID}
	if c.Volume != nil {
		f.Locate = c.Volume.Dir
	}
	return f
}

// Session is what serves requests while the node is active.
type Session = *active.Session

// Node is one server. Safe for concurrent use.
type Node struct {
	Ceremonies *ceremony.Ceremonies
	InPlace    *InPlace
	Joiner     *join.Joiner
	Membership *membership.Membership
	Restorer   *restore.Restorer
	Snapshots  *Snapshots
	Unsealer   *unseal.Unsealer

	tasks
	config  Config
	logger  hclog.Logger
	founder *founder
	forward http.Handler // serves what other nodes forward

	member    atomic.Pointer[member.Member]
	session   atomic.Pointer[active.Session]
	reader    atomic.Pointer[active.Session] // serves reads on an unsealed standby
	declaring declaring
	flags

	loop
	watch  watch
	failed chan error // why the node can go on no more
}

// flags are the conditions that any goroutine may set or read.
type flags struct {
	restoring         atomic.Bool // a snapshot is being restored: no Session begins
	sealedWithPending atomic.Bool // changes were waiting for a backup when the node was last sealed
}

// loop is the state of the goroutine that owns the Session.
type loop struct {
	changed chan struct{} // tells the loop to look again
	retryAt time.Time     // the loop's: when to try again to become active
}

// tasks are the goroutines that end with the node.
type tasks struct {
	ctx  context.Context
	stop context.CancelFunc
	done sync.WaitGroup
}

// Go runs a task that ends with the node.
func (t *tasks) Go(task func(context.Context)) { t.done.Go(func() { task(t.ctx) }) }

// New makes a node; Start makes it run.
func New(config Config) *Node {
	n := &Node{config: config, logger: config.Logger, loop: loop{changed: make(chan struct{}, 1)}, failed: make(chan error, 1)}
	n.ctx, n.stop = context.WithCancel(context.Background())
	files, lock := config.files(), member.NewLock()
	joining := join.Config{Options: config.Join, Files: files, Volume: config.Volume, APIAddr: config.APIAddr, Logger: n.logger}
	if config.ClusterBind != "" {
		joining.ClusterAddr = config.ClusterAddr
	}
	n.Joiner = join.New(n, lock, joining)
	n.Membership = membership.New(n, membership.Config{Files: files, ClusterAddr: config.ClusterAddr, APIAddr: config.APIAddr, Version: config.Session.Version,
		PodByAddress: config.Unseal.Peers != nil && config.Unseal.Peers.PodByAddress,
		Rejoins:      len(config.Join.Targets) > 0, Seal: func(ctx context.Context) error { return n.Unsealer.Seal(ctx) }, Logger: n.logger})
	pending := restore.NewPending(files, n.logger.Named("restore"))
	n.Unsealer = unseal.New(unseal.Config{Options: config.Unseal, NodeID: config.NodeID, Files: files, Node: n, Joiner: n.Joiner, Removed: n.Membership.Departure.Removed,
		Restore: pending, Lock: lock, Logger: n.logger})
	n.Ceremonies = ceremony.New(n.ctx, ceremonyNode{n}, n.Active, n.logger)
	n.Snapshots = &Snapshots{node: n, lock: lock, logger: n.logger, files: files, version: config.Session.Version, types: config.Session.Types, ctx: n.ctx}
	n.founder = &founder{Founding: config.Founding, node: n, joiner: n.Joiner, unsealer: n.Unsealer, files: files, volume: config.Volume, lock: lock, logger: n.logger}
	n.Restorer = newRestorer(n, pending)
	n.founder.restorer = n.Restorer
	n.InPlace = &InPlace{node: n, volume: config.Volume, lock: lock}
	n.watch.last, n.watch.changed = n.condition(), make(chan struct{})
	n.config.Session.APIAddr, n.config.Session.Host = config.APIAddr, scheduleHost(n.Member, files)
	n.config.Session.Reads = stale.NewRecorder(kvReads{n}.store)
	n.config.Session.Loading.Dir = files.Path()
	n.config.Session.Loading.Decrypt = func(key string, box []byte) ([]byte, error) { return n.Member().Barrier.Decrypt(key, box) }
	n.config.Session.Scratch = func() (active.Scratch, error) { return stage.OpenScratch(files.Path()) }
	n.config.Session.Node, n.config.Session.Logger = system{n.Membership, n.Snapshots, ceremony.Keyring{Member: n.Member, Logger: n.logger}, drainer{n}}, n.logger
	if config.History != nil {
		n.config.Session.History = clusterHistory{n}.report
	}
	config.Session.Metrics.Watch(func(emit metrics.Emit) { gauges(n.ctx, emit, n.State(), n.Unsealer.Report(), n.Member(), n.Session()) })
	return n
}

// Start brings the node to the state its data has it in, and serves what other
// nodes forward with forwarded. Close ends it.
func (n *Node) Start(forwarded http.Handler) error {
	n.forward = forwarded
	if n.config.Volume.Stale() { // it only says so, and touches neither copy of the data
		_, err := n.InPlace.start()
		return err
	}
	if err := errors.Join(n.config.Volume.Resume(), n.Membership.Departure.Resume(), n.Restorer.Resume()); err != nil {
		return err
	}
	identity, err := n.config.files().LoadIdentity()
	if err != nil {
		return err
	}
	if identity != nil {
		if _, err := n.Enter(identity); err != nil {
			return err
		}
		if err := stage.RemoveLeftovers(n.config.files().Path()); err != nil { // now that this process has locked the folder
			return err
		}
	}
	waits, err := n.InPlace.start()
	if err != nil {
		return err
	}
	if identity == nil && len(n.config.Join.Targets) > 0 {
		n.Go(n.Joiner.Seek)
	}
	n.Go(n.Unsealer.Run)
	if !waits {
		n.Go(n.Restorer.Run)
	}
	if n.founder.expected() && !waits {
		n.Go(n.founder.selfInitialize)
	}
	if n.config.Founding.EmergencyTokenFile != "" {
		n.Go(emergencyToken{n}.run)
	}
	n.Go(n.run)
	n.Go(func(ctx context.Context) { n.config.Session.Reads.Run(ctx, n.logger) })
	n.Go(n.Membership.Follow)
	n.Go(n.Membership.Tend)
	n.Go(n.Membership.Addresses.Run)
	if n.config.History != nil {
		n.Go(clusterHistory{n}.run)
	}
	return nil
}

// Close stops the node; what it acknowledged is on disk.
func (n *Node) Close() error {
	n.HandOver()
	kvReads{n}.flushBeforeExit()
	n.stop()
	n.done.Wait()
	defer n.Unsealer.Close()
	n.InPlace.releasePort()
	n.endSession()
	m := n.member.Load()
	if m == nil {
		return nil
	}
	m.Barrier.Seal()
	return m.Close()
}

// Member is the node's part in its cluster; nil if it belongs to none.
func (n *Node) Member() *member.Member { return n.member.Load() }

// Session serves requests if this node is active; nil otherwise.
func (n *Node) Session() Session { return n.session.Load() }

// Reader serves reads from this standby's own state, each after CatchUp; nil if
// this node is sealed, or active.
func (n *Node) Reader() Session { return n.reader.Load() }

// Failed yields an error when the node can do nothing more before a restart: its
// storage can apply nothing, or it has to join anew. The process should end with it.
func (n *Node) Failed() <-chan error { return n.failed }

// Fail makes Failed yield err, unless the process ends already.
func (n *Node) Fail(err error) {
	select {
	case n.failed <- err:
	default:
	}
}

// Active is Member while this node leads and serves; else the error is storage.ErrNotLeader.
func (n *Node) Active() (*member.Member, error) {
	m := n.member.Load()
	if m == nil || m.Term() == 0 || n.session.Load() == nil {
		return nil, storage.ErrNotLeader
	}
	return m, nil
}

// Init makes a new cluster of this one node. It stays sealed, unless it is one
// that unseals itself. A node that is to initialize itself obeys nobody else.
func (n *Node) Init(ctx context.Context, r InitRequest) (*InitResult, error) {
	if notice := n.InPlace.Notice(); notice != nil {
		return nil, engine.Invalidf("Vault is already initialized. %s", notice.Text)
	}
	return n.founder.Init(ctx, r)
}

// Changed makes the loop look again.
func (n *Node) Changed() {
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

// Enter makes this node a running member under identity.
func (n *Node) Enter(identity *cluster.Identity) (*member.Member, error) {
	m, err := n.open(identity)
	if err == nil {
		n.adopt(m)
	}
	return m, err
}

// adopt makes m this node's part in its cluster.
func (n *Node) adopt(m *member.Member) {
	n.member.Store(m)
	n.Changed()
}

// open starts the cluster port, Raft and a sealed barrier over it.
func (n *Node) open(identity *cluster.Identity) (*member.Member, error) {
	n.InPlace.releasePort()
	c := member.Config{Files: n.config.files(), Bind: n.config.ClusterBind, Address: n.config.ClusterAddr, Identity: identity, Raft: n.config.Raft, Drain: drainer{n}.drain, Logger: n.logger}
	if c.Bind != "" { // the port serves the other nodes: what they forward, and what they ask
		mux := http.NewServeMux()
		n.Membership.Serve(mux)
		n.Unsealer.Serve(mux)
		n.Ceremonies.Seals.Serve(mux)
		mux.Handle("POST "+kvReadsPath, kvReads{n})
		mux.Handle("POST "+emergencyPath, emergencyToken{n})
		mux.Handle("POST "+finalBackupPath, finalBackup{n})
		if n.config.History != nil {
			mux.Handle("GET "+historyPath, clusterHistory{n})
		}
		mux.Handle("/v1/", n.forward)
		c.Handler = mux
	}
	return member.Open(n.ctx, c)
}
