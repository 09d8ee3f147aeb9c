package unseal

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// How often a sealed node checks whether it can unseal itself, and its longest pause after a failed attempt.
const (
	sealedPollInterval   = 250 * time.Millisecond
	maxAutoUnsealBackoff = 30 * time.Second
)

func pollInterval(m *member.Member) time.Duration {
	if m != nil && !m.Barrier.Sealed() {
		return time.Second
	}
	return sealedPollInterval
}

// keepUnsealed uses the auto seals whenever this node is sealed, unless it was sealed on purpose. It runs until
// ctx is done. A change to the configured or stored seals resets the backoff.
func (u *Unsealer) keepUnsealed(ctx context.Context) {
	var lastLogged string
	var failedInput *checkInput
	var nextAttempt time.Time
	var backoff time.Duration
	for {
		select {
		case <-ctx.Done():
			return
		case <-timing.NextTick(pollInterval(u.node.Member())):
		}

		in := u.currentInput()
		if !in.equal(failedInput) {
			backoff = 0
		} else if time.Now().Before(nextAttempt) {
			continue
		}

		err := u.tryAutoUnseal(ctx, in)
		if err == nil || ctx.Err() != nil {
			lastLogged = ""
			failedInput = nil
			continue
		}

		if in.member == nil && u.node.Member() == nil {
			u.joiner.PollTargets(ctx) // the cluster may have changed its seals since it invited this node
		}
		backoff = timing.NextBackoff(backoff, sealedPollInterval, maxAutoUnsealBackoff)
		failedInput = in
		nextAttempt = time.Now().Add(backoff)

		if err.Error() == lastLogged {
			continue
		}
		lastLogged = err.Error()
		if errors.Is(err, errNeedsShares) {
			u.logger.Warn(lastLogged)
		} else {
			u.logger.Error("this node cannot unseal itself; trying again", "error", err, "key_shares_unseal", in.stored.SharesUnseal())
		}
	}
}

var errNeedsShares = errors.New("none of this node's auto seals has a usable copy of the unseal key: run \"vault operator unseal\". " +
	"Then run \"vault operator seals\" to see whether a seal is waiting for approval")

// tryAutoUnseal unseals this node with an auto seal, if that is allowed. It takes the lock only once it has the
// unseal key, so that a slow seal does not delay people with key shares.
func (u *Unsealer) tryAutoUnseal(ctx context.Context, in *checkInput) error {
	m := in.member
	c := in.stored
	sealingsAtStart := u.sealings.Load()
	knowsCluster := c.Type != ""
	if !in.sealed || !knowsCluster {
		return nil
	}
	if m != nil && u.byHand.Load() { // sealed on purpose
		return nil
	}
	if !in.seals.HasAuto() || u.restore.NeedsKeys() {
		return nil
	}
	if m == nil && u.delaysJoin() {
		return nil
	}

	seals, migrate, err := in.seals.openers(ctx, c)
	if err != nil {
		return err
	}
	if migrate {
		if first := u.saidMigrating.CompareAndSwap(false, true); first {
			u.logger.Warn("entering seal migration mode; this node will not unseal itself: "+
				"enter the cluster's unseal or recovery keys with \"vault operator unseal -migrate\"",
				"from", c.Type, "to", in.seals.Type())
		}
		return nil
	}
	if len(seals) == 0 {
		return errNeedsShares
	}

	unwrapped, err := u.clusterKey(ctx, m, seals, c)
	if err != nil {
		return err
	}
	defer clear(unwrapped.key)

	release, err := u.lock.Acquire(ctx)
	if err != nil {
		return err
	}
	defer release()

	// An init, a restore or a person may have come first.
	if u.node.Member() != m {
		return nil
	}
	if m != nil {
		if !m.Barrier.Sealed() || u.byHand.Load() {
			return nil
		}
	}
	if u.sealings.Load() != sealingsAtStart || u.restore.NeedsKeys() {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	if _, err := u.openWith(ctx, m, unwrapped.key, nil); err != nil {
		return err
	}
	if u.sealings.Load() != sealingsAtStart { // sealed on purpose while it was unsealing
		return u.Seal(ctx)
	}

	u.DiscardShares()
	u.logger.Info("unsealed by an auto seal", "seal", unwrapped.seal.Name, "type", unwrapped.seal.Type)
	return nil
}

// unsealKeyOf returns the unseal key, given the key held that the shares combine to. If shares unseal, it calls no
// seal. Otherwise a seal returns the key, and the caller must still verify held as the recovery key.
func (s *sealManager) unsealKeyOf(
	ctx context.Context, m *member.Member, c seal.Config, seals []seal.Named, held seal.Key,
) (seal.Key, error) {
	if c.SharesUnseal() {
		return c.UnsealKeyOf(held)
	}
	got, err := s.clusterKey(ctx, m, seals, c)
	return got.key, err
}
