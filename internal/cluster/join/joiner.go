// Package join brings a new node into a cluster. The node requests a challenge, called an invitation, from the API
// of a node in retry_join. It solves the challenge with the unseal key, which proves that it can unseal the
// cluster. It then receives a certificate for the cluster port, and becomes a non-voter.
//
// It asks to become a voter only once it is unsealed and has caught up, so a node that dies while joining never
// costs the quorum. The active node's side is in package membership.
package join

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/cluster/wait"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// Target is a node that may know the cluster to join.
type Target struct {
	LeaderAPIAddr string
	TLS           *tls.Config // nil: the system's roots
	// Resolve, if set, expands this target into actual nodes; see Discover.
	Resolve func(ctx context.Context) ([]Target, error)
	// Err is set by Resolve for a node that cannot be asked, such as a pod that is not running. Such a node may have data.
	Err error
}

// Options say which cluster a new node joins, and as what.
type Options struct {
	Targets  []Target // retry_join
	NonVoter bool     // stay a non-voter permanently
}

type Config struct {
	Options
	Files       member.Files
	Volume      *volumeimport.Volume // nil without a storage directory, or if the member's data is at its top level
	ClusterAddr string               // "" for a node without a cluster port
	APIAddr     string
	Trial       bool
	Logger      hclog.Logger
}

// Node is what a Joiner needs of the node.
type Node interface {
	// Member is nil while the node belongs to no cluster.
	Member() *member.Member
	// StartAsMember starts the node as a member.
	StartAsMember(*cluster.Identity) (*member.Member, error)
	// Go runs task until the node stops.
	Go(task func(context.Context))
}

// Joiner looks for the cluster that a new node is to join. Safe for concurrent use.
type Joiner struct {
	node   Node
	lock   member.Lock
	config Config

	emptyID    string // see EmptyHeader
	surveying  sync.Mutex
	lastSurvey atomic.Pointer[Survey]

	pendingInvitation atomic.Pointer[invitation]
	order             atomic.Pointer[Order]  // set by sys/storage/raft/join
	lastFailedPoll    atomic.Int64           // time of the last failed PollTargets, in Unix nanoseconds
	lastResolveError  atomic.Pointer[string] // the last logged failure to resolve a target
	lastRefusal       atomic.Pointer[string] // the last logged reason to refuse an invitation
	vaultDataAddr     atomic.Pointer[string] // a target that had Vault's data at the last PollTargets
}

func New(node Node, lock member.Lock, c Config) *Joiner {
	return &Joiner{node: node, lock: lock, config: c, emptyID: rand.Text()}
}

// Invitation returns the seal of the cluster that invited this node, or false if none has.
func (j *Joiner) Invitation() (seal.Config, bool) {
	if inv := j.pendingInvitation.Load(); inv != nil {
		return inv.Seal, true
	}
	return seal.Config{}, false
}

// IsUnsealKey reports whether key is the unseal key of the cluster that invited this node.
func (j *Joiner) IsUnsealKey(key seal.Key) bool {
	inv := j.pendingInvitation.Load()
	if inv == nil {
		return false
	}

	joinKey := key.JoinKey()
	defer joinKey.Zero()
	return inv.Challenge.Challenge.OpensWith(joinKey)
}

// invitation is a challenge and where it came from.
type invitation struct {
	membership.Challenge
	target Target
}

// Order is a sys/storage/raft/join request.
type Order struct {
	Target   Target
	NonVoter bool
	Retry    bool // keep trying if the cluster does not respond
}

// Join adds order's target to those of retry_join, and reports whether it invited this node. The node joins once
// it has the unseal key, from shares or an auto seal.
func (j *Joiner) Join(ctx context.Context, order Order) (found bool, err error) {
	release, err := j.lock.Acquire(ctx)
	if err != nil {
		return false, err
	}
	defer release()

	if j.node.Member() != nil {
		return false, engine.Invalidf("this node already belongs to a cluster: to join another, %s", member.RejoinSteps)
	}
	if j.config.ClusterAddr == "" {
		return false, membership.ErrAlone
	}

	inv, err := j.askAny(ctx, order.Target)
	if err != nil && !order.Retry {
		return false, engine.Errorf(engine.Invalid, "failed to join raft cluster: no node accepted the join request: %v", err)
	}

	previous := j.order.Swap(&order)
	if err == nil {
		j.pendingInvitation.Store(inv)
		return true, nil
	}

	if previous == nil && len(j.config.Targets) == 0 { // AwaitInvitation is not running yet
		j.node.Go(j.AwaitInvitation)
	}
	j.config.Logger.Warn("the cluster to join is not responding yet; retrying in the background", "error", err)
	return false, nil
}

// askAny resolves t, and returns the first invitation from its nodes.
func (j *Joiner) askAny(ctx context.Context, t Target) (*invitation, error) {
	targets := []Target{t}
	if t.Resolve != nil {
		var err error
		targets, err = t.Resolve(ctx)
		if err != nil {
			return nil, err
		}
	}

	lastErr := errors.New("no nodes were found")
	for _, t := range targets {
		inv, err := j.requestInvitation(ctx, t)
		if err == nil {
			return inv, nil
		}
		lastErr = fmt.Errorf("%s: %w", t.LeaderAPIAddr, err)
	}
	return nil, lastErr
}

func (j *Joiner) targets() []Target {
	if o := j.order.Load(); o != nil {
		return append([]Target{o.Target}, j.config.Targets...)
	}
	return j.config.Targets
}

// resolveAutoJoin expands each auto_join in named.
func (j *Joiner) resolveAutoJoin(ctx context.Context, named []Target) []Target {
	var targets []Target
	for _, t := range named {
		if t.Resolve == nil {
			targets = append(targets, t)
			continue
		}

		attempt, cancel := context.WithTimeout(ctx, autoJoinLimit)
		found, err := t.Resolve(attempt)
		cancel()
		if err == nil {
			targets = append(targets, found...)
			continue
		}

		targets = append(targets, Target{LeaderAPIAddr: "auto_join", Err: err})
		if ctx.Err() != nil {
			continue
		}

		if changed := storeErrorText(&j.lastResolveError, err); changed {
			j.config.Logger.Warn("cannot find nodes to join; trying again", "error", err)
		}
	}
	return targets
}

// storeErrorText stores the text of err in last, so that the caller logs a repeated error only once.
func storeErrorText(last *atomic.Pointer[string], err error) (changed bool) {
	text := err.Error()
	previous := last.Swap(&text)
	return previous == nil || *previous != text
}

func (j *Joiner) wantsNoVote() bool {
	if o := j.order.Load(); o != nil && o.NonVoter {
		return true
	}
	return j.config.NonVoter
}

// AwaitInvitation polls until a cluster invites this node, or the node becomes a member.
func (j *Joiner) AwaitInvitation(ctx context.Context) {
	tick := time.NewTicker(2 * time.Second)
	defer tick.Stop()

	for j.node.Member() == nil {
		if invited := j.PollTargets(ctx); invited {
			break
		}

		j.Survey(ctx) // for NextStep
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
	}

	if inv := j.pendingInvitation.Load(); inv != nil && j.node.Member() == nil {
		j.config.Logger.Info("found the cluster to join: unseal this node so that it can join", "leader_api_addr", inv.target.LeaderAPIAddr)
	}
}

// Invited reports whether a cluster has invited this node. If none has, it polls again, no sooner than 250 ms after the last poll.
func (j *Joiner) Invited(ctx context.Context) bool {
	if j.pendingInvitation.Load() != nil {
		return true
	}

	nextPoll := time.Unix(0, j.lastFailedPoll.Load()).Add(250 * time.Millisecond)
	if slept := timing.Sleep(ctx, time.Until(nextPoll)); !slept {
		return false
	}
	return j.PollTargets(ctx)
}

// PollTargets asks all targets concurrently, and reports whether one invited this node.
func (j *Joiner) PollTargets(ctx context.Context) bool {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	targets := j.resolveAutoJoin(ctx, j.targets())
	invitations := make(chan *invitation, len(targets))
	asked := 0
	var vaultDataAddr atomic.Pointer[string]
	for _, t := range targets {
		if j.isSelf(t) {
			continue
		}

		asked++
		go func() { // exits with PollTargets, or after 5 s
			inv, err := j.requestInvitation(ctx, t)
			if err != nil {
				j.config.Logger.Debug("cannot get a join challenge from the cluster", "leader_api_addr", t.LeaderAPIAddr, "error", err)
			}
			// A node whose Vault data awaits its import responds with 409.
			if refusal, ok := errors.AsType[*apiError](err); ok && refusal.status == http.StatusConflict {
				vaultDataAddr.Store(&t.LeaderAPIAddr)
			}
			invitations <- inv
		}()
	}

	for range asked {
		if inv := <-invitations; inv != nil {
			j.pendingInvitation.Store(inv)
			return true
		}
	}

	j.vaultDataAddr.Store(vaultDataAddr.Load())
	j.lastFailedPoll.Store(time.Now().UnixNano())
	return false
}

func (j *Joiner) isSelf(t Target) bool {
	return strings.TrimSuffix(t.LeaderAPIAddr, "/") == strings.TrimSuffix(j.config.APIAddr, "/")
}

// requestInvitation requests an invitation from t.
func (j *Joiner) requestInvitation(ctx context.Context, t Target) (*invitation, error) {
	if t.Err != nil {
		return nil, t.Err
	}

	inv := &invitation{target: t}
	request := map[string]string{"server_id": j.config.Files.NodeID}
	if err := callAPI(ctx, t, "sys/storage/raft/bootstrap/challenge", request, &inv.Challenge); err != nil {
		return nil, err
	}

	if err := j.checkInvitation(inv); err != nil {
		if changed := storeErrorText(&j.lastRefusal, err); changed {
			j.config.Logger.Warn(err.Error(), "leader_api_addr", t.LeaderAPIAddr)
		}
		return nil, err
	}
	return inv, nil
}

func (j *Joiner) checkInvitation(inv *invitation) error {
	if inv.Trial != j.config.Trial {
		return membership.ErrTrialMismatch
	}
	return j.config.Volume.CheckJoin(inv.Origin)
}

// VaultDataAt returns the address of a node that had unimported Vault data at the last PollTargets, or "".
func (j *Joiner) VaultDataAt() string {
	if address := j.vaultDataAddr.Load(); address != nil {
		return *address
	}
	return ""
}

// AcceptInvitation joins the inviting cluster with the unseal key.
func (j *Joiner) AcceptInvitation(ctx context.Context, key seal.Key) (*member.Member, error) {
	if invited := j.PollTargets(ctx); !invited { // the first challenge has probably expired
		return nil, engine.Errorf(engine.Unavailable, "the cluster to join does not respond: "+
			"check that its active node is unsealed and reachable. "+
			"The address comes from retry_join or \"operator raft join\". Then unseal this node again")
	}

	inv := j.pendingInvitation.Load()
	joinKey := key.JoinKey()
	defer joinKey.Zero()
	joiner, answer, err := cluster.AnswerChallenge(joinKey, inv.Challenge.Challenge,
		j.config.Files.NodeID, j.config.ClusterAddr, j.wantsNoVote())
	if err != nil {
		return nil, engine.Invalidf("unseal failed: at least one of these %d keys is wrong, "+
			"but the server cannot tell which; enter them again", inv.Seal.Threshold)
	}
	answer.Trial = j.config.Trial

	if inv.Origin != nil { // Vault needs raft/ if it returns to this volume
		j.config.Volume.UseSubdirectory()
	}
	if err := j.config.Volume.Prepare(j.config.Files.NodeID); err != nil {
		return nil, err
	}

	var welcome cluster.Welcome
	if err := sendAnswer(ctx, inv.target, answer, &welcome); err != nil {
		return nil, engine.Errorf(engine.Upstream, "the cluster did not admit this node: %v", err)
	}

	identity, err := joiner.Accept(welcome)
	if err != nil {
		return nil, engine.Errorf(engine.Upstream, "cannot authenticate the cluster's response to the join request: %v", err)
	}

	if err := j.config.Files.SaveIdentity(identity); err != nil {
		return nil, err
	}
	return j.node.StartAsMember(identity)
}

// admitLimit is how long a node retries its solved challenge, so that people need not enter their shares again.
// The cluster cannot admit nodes during a failover, or until its CA is replaced after a restore.
const admitLimit = 15 * time.Second

func sendAnswer(ctx context.Context, to Target, answer *cluster.Answer, welcome *cluster.Welcome) error {
	deadline := time.Now().Add(admitLimit)
	for {
		err := callAPI(ctx, to, "sys/storage/raft/bootstrap/answer", answer, welcome)
		refusal, ok := errors.AsType[*apiError](err)
		retryable := ok && refusal.status == http.StatusServiceUnavailable
		if !retryable || time.Now().After(deadline) {
			return err
		}

		if slept := timing.Sleep(ctx, 250*time.Millisecond); !slept {
			return err
		}
	}
}

// AskForVote asks the leader to promote this node, for up to ten minutes. Only the leader knows whether it is a
// voter: the node's own Raft configuration is stale while it catches up.
func (j *Joiner) AskForVote(ctx context.Context, m *member.Member) {
	var pause time.Duration
	var refusal error
	err := wait.Until(ctx, 10*time.Minute, func() (bool, error) {
		l, ok := m.Leader()
		if !ok || m.Barrier.Sealed() {
			return false, nil
		}
		if l.Self {
			return true, nil
		}
		if m.NonVoter(ctx, j.config.Files.NodeID) {
			return true, nil
		}
		// A lagging voter that is missing from its own configuration would block elections.
		if !m.CaughtUp() {
			return false, nil
		}

		_, refusal = membership.VoteRoute.Call(ctx, m, l.ClusterAddr, rpc.None{})
		if refusal != nil { // the leader logs each one
			pause = timing.NextBackoff(pause, 20*time.Millisecond, 5*time.Second)
			timing.Sleep(ctx, pause)
			return false, nil
		}
		return true, nil
	})
	if err != nil && ctx.Err() == nil {
		j.config.Logger.Error("this node has not been promoted to voter; run 'vault operator doctor'", "error", cmp.Or(refusal, err))
	}
}
