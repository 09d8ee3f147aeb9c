package ceremony

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

const (
	changeName        = "seal change"
	sealsApplyCommand = "\"vault operator seals apply\""

	// copiesTimeout is how long the last response waits for the members' per-node copies.
	copiesTimeout = 10 * time.Second
)

// Why a change was discarded before it was committed.
const (
	reasonReloaded = "the active node's seals were reconfigured after the plan was created"
	reasonRewrite  = "after the plan was created, the stored seals were changed by a rekey, a migration or a new version of a seal's key"
)

// pendingChange is a seal change in progress, exactly as key holders approve it.
type pendingChange struct {
	nonce       string
	seals       []seal.Named // to enroll, without their Auto, which a reload replaces
	plan        sealPlan
	warnings    []string
	sealVersion uint64    // of core/seal
	planProbe   sealProbe // opens only with the seal keys that the plan was created with
	given       seal.Ceremony

	commitWarnings []string // from the last check of the peers; they replace warnings once the change is complete
}

func (c *pendingChange) status(required int) sys.SealChange {
	if c == nil {
		return sys.SealChange{Required: required}
	}
	progress, _ := c.given.Progress()
	return sys.SealChange{Nonce: c.nonce, Started: true, Progress: progress, Required: required, Plan: c.plan, Warnings: c.warnings}
}

// describeSeals returns the fields of the enabled seals that a plan shows. It sorts by name, so that priorities do not affect it.
func describeSeals(configured []seal.Named) []seal.Named {
	var out []seal.Named
	for _, n := range seal.Enabled(configured) {
		out = append(out, seal.Named{Name: n.Name, Type: n.Type, Key: n.Key, PerNode: n.PerNode})
	}
	slices.SortFunc(out, func(a, b seal.Named) int { return strings.Compare(a.Name, b.Name) })
	return out
}

// SealChange enrolls the configured seals with the consent of key holders. Safe for concurrent use.
type SealChange struct {
	leadership *leadership
	node       Node
	ctx        context.Context // done when the node stops
	logger     hclog.Logger

	// Guarded by leadership.
	pending   *pendingChange // nil: none
	discarded struct{ nonce, reason string }
}

func (s *SealChange) clearCeremony() {
	if s.pending != nil {
		s.pending.given.Reset()
		s.pending = nil
	}
	s.discarded.nonce, s.discarded.reason = "", ""
}

// cancelWithReason drops the change in progress, and remembers the reason for holders who come later.
func (s *SealChange) cancelWithReason(reason string) error {
	nonce := s.pending.nonce
	s.clearCeremony()
	s.discarded.nonce, s.discarded.reason = nonce, reason
	s.logger.Warn("seal change discarded", "nonce", nonce, "reason", reason)
	return s.discardedError()
}

func (s *SealChange) discardedError() error {
	return engine.Invalidf("the seal change was discarded: %s. "+
		"The key shares entered for it were discarded too, and nothing was changed. Start again: %s", s.discarded.reason, sealsApplyCommand)
}

// lockCeremonies locks the ceremonies. It discards a change whose plan no longer describes what would happen.
func (s *SealChange) lockCeremonies(ctx context.Context) (*member.Member, seal.Config, func(), error) {
	m, c, release, err := s.leadership.holdSeal()
	if err != nil {
		return m, c, release, err
	}
	if s.pending == nil {
		return m, c, release, nil
	}

	version, err := m.Store.Version(ctx, member.SealPath)
	if err != nil {
		release()
		return nil, c, nil, err
	}

	switch {
	case version != s.pending.sealVersion:
		_ = s.cancelWithReason(reasonRewrite) // the caller reports it
	case !slices.Equal(describeSeals(s.node.ConfiguredSeals()), s.pending.seals):
		_ = s.cancelWithReason(reasonReloaded)
	}
	return m, c, release, nil
}

// Status returns the plan and the progress of the change in progress.
func (s *SealChange) Status(ctx context.Context) (sys.SealChange, error) {
	_, c, release, err := s.lockCeremonies(ctx)
	if err != nil {
		return sys.SealChange{}, err
	}
	defer release()

	st := s.pending.status(c.Threshold)
	if s.discarded.reason != "" {
		st.Warnings = []string{"The previous plan and the key shares entered for it were discarded: " + s.discarded.reason + "."}
	}
	return st, nil
}

// Init creates the plan, and tests it on every member. It starts no change if there is nothing to do.
func (s *SealChange) Init(ctx context.Context) (sys.SealChange, error) {
	m, _, release, err := s.lockCeremonies(ctx)
	if err != nil {
		return sys.SealChange{}, err
	}
	defer release()

	if s.pending != nil {
		return sys.SealChange{}, engine.Invalidf("a seal change is already in progress: "+
			"approve it with %s, or cancel it with -cancel", sealsApplyCommand)
	}
	s.clearCeremony()

	stored, err := readSeals(ctx, m, storage.Begin(m.Store))
	defer stored.zero()
	if err != nil {
		return sys.SealChange{}, err
	}

	configured := s.node.ConfiguredSeals()
	c := &pendingChange{nonce: newNonce(s.leadership.term), seals: describeSeals(configured), sealVersion: stored.version}
	c.plan, err = stored.plan(ctx, configured)
	if err != nil {
		return sys.SealChange{Required: stored.config.Threshold, Plan: c.plan}, err
	}
	if !c.plan.hasChanges() {
		return sys.SealChange{Required: stored.config.Threshold, Plan: c.plan}, nil
	}

	if err := requireHolders(ctx, m); err != nil {
		return sys.SealChange{}, err
	}

	c.planProbe, err = testEnrollment(ctx, configured)
	if err != nil {
		return sys.SealChange{}, unusableSeal(err)
	}

	warnings, err := checkPeers(ctx, m, c.planProbe, c.plan)
	if err != nil {
		return sys.SealChange{}, err
	}

	c.warnings = slices.Concat(c.plan.warnings(stored.config), c.plan.hostWarnings(configured), warnings)
	if !c.plan.hasAction(sys.SealKeep) && !stored.opensWith(ctx, configured) {
		c.warnings = append(c.warnings, "None of the configured seals can unseal the cluster until this plan is approved. "+
			"Do not restart a node before then. "+
			"If the old seal still works, put its seal stanza back in the configuration, with disabled = \"true\".")
	}

	s.pending = c
	s.logger.Info("seal change started", "nonce", c.nonce, "plan", c.plan.String())
	return c.status(stored.config.Threshold), nil
}

// testEnrollment enrolls seals with random keys, so that a failing seal is found before anyone enters a share.
func testEnrollment(ctx context.Context, seals []seal.Named) (sealProbe, error) {
	s, err := seal.Enroll(ctx, seal.EnrollRequest{Seals: seals, Held: seal.Key(secret.NewKey()), RootKey: secret.NewKey()})
	if err != nil {
		return sealProbe{}, err
	}
	return newSealProbe(ctx, s, seal.Enabled(seals))
}

// Cancel drops the change in progress. nonce may be empty.
func (s *SealChange) Cancel(nonce string) error {
	_, release, err := s.leadership.lockCeremonies()
	if err != nil {
		return err
	}
	defer release()

	if c := s.pending; c != nil {
		if nonce != "" && nonce != c.nonce {
			return s.leadership.checkNonce(changeName, nonce, c.nonce, sealsApplyCommand)
		}
		s.logger.Info("seal change cancelled", "nonce", c.nonce)
	}
	s.clearCeremony()
	return nil
}

// Update takes ownership of one share. The last share commits the change and completes the status.
func (s *SealChange) Update(ctx context.Context, nonce string, share []byte) (sys.SealChange, error) {
	defer clear(share)

	st, err := s.takeShare(ctx, nonce, share)
	if st.Complete { // without the lock
		st.Waiting = s.awaitCopies(ctx, st.Plan)
	}
	return st, err
}

func (s *SealChange) takeShare(ctx context.Context, nonce string, share []byte) (sys.SealChange, error) {
	m, config, release, err := s.lockCeremonies(ctx)
	if err != nil {
		return sys.SealChange{}, err
	}
	defer release()

	if nonce != "" && nonce == s.discarded.nonce {
		return sys.SealChange{}, s.discardedError()
	}

	c := s.pending
	before := c.status(config.Threshold)
	if err := s.leadership.checkNonce(changeName, nonce, before.Nonce, sealsApplyCommand); err != nil {
		return sys.SealChange{}, err
	}

	// If a seal or a member fails at the last share, the earlier holders need not come back.
	isLastShare := false
	commit := func(holdersKey seal.Key) error {
		isLastShare = true
		return s.commitChange(ctx, m, c, holdersKey)
	}
	discardsShares := func(err error) bool { return s.pending == nil || errors.Is(err, errWrongShares) }
	err = c.given.Try(share, config.Threshold, commit, discardsShares)
	st := c.status(config.Threshold)

	if !isLastShare {
		if err != nil {
			return st, engine.Invalidf("%v", err)
		}
		if st.Progress == before.Progress {
			return st, engine.Invalidf("%v", seal.ErrRepeated)
		}
		return st, nil
	}

	if err != nil {
		if st.Progress > 0 && engine.KindOf(err) == engine.Invalid {
			return st, engine.Invalidf("%s. The key shares entered before this one still count: "+
				"fix the problem, then enter this share again", strings.TrimSuffix(err.Error(), "."))
		}
		return st, err
	}

	st.Complete = true
	st.Warnings = c.commitWarnings
	st.Progress = config.Threshold
	return st, nil
}

// commitChange commits c. It drops the ceremony unless the same shares may try again.
func (s *SealChange) commitChange(ctx context.Context, m *member.Member, c *pendingChange, holdersKey seal.Key) error {
	if _, _, err := verifyClusterKey(ctx, m, holdersKey); err != nil {
		return err
	}

	configured := s.node.ConfiguredSeals()
	if !slices.Equal(describeSeals(configured), c.seals) {
		return s.cancelWithReason(reasonReloaded)
	}

	err := c.planProbe.firstFailure(ctx, configured)
	if errors.Is(err, secret.ErrOpen) { // another key under the same name and ID
		return s.cancelWithReason(reasonReloaded)
	}
	if err != nil {
		return unusableSeal(err)
	}

	marker, err := c.commit(ctx, m, configured, holdersKey)
	if errors.Is(err, storage.ErrUnknownOutcome) {
		err = resolveUnknownCommit(s.ctx, m, marker, err)
	}
	switch {
	case errors.Is(err, storage.ErrConflict):
		return s.cancelWithReason("before the new seals could be stored, the active node changed, " +
			"or the existing seals or the keyring were modified")
	case errors.Is(err, storage.ErrUnknownOutcome):
		s.clearCeremony()
		return &engine.Error{Kind: engine.Internal, Err: err, Text: "the active node lost leadership while storing the seals, " +
			"so the outcome is unknown: either the old or the new seals are enrolled. " +
			"Keep the old and the new seal stanzas in the configuration " +
			"until \"vault operator seals status\" shows which seals are enrolled"}
	case err != nil:
		return err
	}

	s.clearCeremony()
	if err := m.Barrier.Refresh(s.ctx); err != nil {
		s.logger.Error("cannot load the new keyring", "error", err)
	}
	s.logger.Info("seal change complete", "nonce", c.nonce, "plan", c.plan.String())
	return nil
}

// commit stores the new seals in one batch, after every member has tried them. marker is one of its writes.
func (c *pendingChange) commit(
	ctx context.Context, m *member.Member, configured []seal.Named, holdersKey seal.Key,
) (marker storage.Write, err error) {
	tx := storage.Begin(m.Store)
	stored, err := readSeals(ctx, m, tx)
	defer stored.zero()
	if err != nil {
		return marker, err
	}
	if stored.version != c.sealVersion {
		return marker, storage.ErrConflict
	}

	request := seal.EnrollRequest{
		Seals:     configured,
		Shares:    stored.config.Shares,
		Threshold: stored.config.Threshold,
		Held:      holdersKey,
		RootKey:   stored.root,
	}
	for _, e := range stored.enrollment.Seals {
		if c.plan.keepsSeal(e.Name) { // otherwise a file that a TPM wrapped under the old PCRs would still open the cluster
			request.Previous.Seals = append(request.Previous.Seals, e)
		}
	}

	rotatesRootKey := c.plan.hasAction(sys.SealRemove, sys.SealRekey)
	if rotatesRootKey {
		request.RootKey = secret.NewKey()
		defer request.RootKey.Zero()
	}

	sealing, err := seal.Enroll(ctx, request)
	if err != nil {
		return marker, unusableSeal(err)
	}
	defer sealing.Zero()

	probe, err := newSealProbe(ctx, sealing, seal.Enabled(configured))
	if err != nil {
		return marker, err
	}
	warnings, err := checkPeers(ctx, m, probe, c.plan)
	if err != nil {
		return marker, err
	}
	c.commitWarnings = warnings

	if rotatesRootKey {
		if err := m.Barrier.Rekey(ctx, tx, request.RootKey); err != nil {
			return marker, err
		}
	}

	marker, err = putSealing(tx, m, sealing, holdersKey)
	if err != nil {
		return marker, err
	}
	return marker, tx.Commit(ctx)
}

// awaitCopies waits for every member to have its copy of each per-node seal, and returns those that do not.
func (s *SealChange) awaitCopies(ctx context.Context, plan sealPlan) (waiting []string) {
	perNode := slices.DeleteFunc(slices.Clone(plan), func(step sys.SealStep) bool { return !step.PerNode })
	if len(perNode) == 0 {
		return nil
	}

	waiting = []string{s.node.SealReport().NodeID}
	for _, peer := range s.node.Member().OtherMembers() {
		waiting = append(waiting, peer.ID)
	}

	deadline := time.Now().Add(copiesTimeout)
	for {
		report, err := s.Report(ctx)
		if err != nil {
			return waiting
		}

		for _, n := range report.Nodes {
			lacksCopy := slices.ContainsFunc(perNode, func(step sys.SealStep) bool { return !hasCopy(n, step.Name) })
			if !lacksCopy {
				waiting = slices.DeleteFunc(waiting, func(id string) bool { return id == n.NodeID })
			}
		}
		if len(waiting) == 0 || time.Now().After(deadline) {
			return waiting
		}

		if slept := timing.Sleep(ctx, 200*time.Millisecond); !slept {
			return waiting
		}
	}
}
