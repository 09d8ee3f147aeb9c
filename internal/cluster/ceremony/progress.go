package ceremony

import (
	"context"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// InProgress returns the ceremonies that are waiting for key shares. It returns when ctx is done, even if a slow seal holds the lock.
func (c *Ceremonies) InProgress(ctx context.Context) (doctor.Ceremonies, error) {
	var found doctor.Ceremonies
	var err error
	done := make(chan struct{})
	go func() { // exits once the current holder releases the lock
		defer close(done)
		found, err = c.readProgress(ctx)
	}()

	select {
	case <-done:
		return found, err
	case <-ctx.Done():
		return doctor.Ceremonies{}, fmt.Errorf("a rekey or seal change is still running: %w", ctx.Err())
	}
}

func (c *Ceremonies) readProgress(ctx context.Context) (doctor.Ceremonies, error) {
	m, config, release, err := c.leadership.holdSeal()
	if err != nil {
		return doctor.Ceremonies{}, err
	}
	defer release()

	found := doctor.Ceremonies{AnonymousRoots: len(c.Root.anonymous.attempts)}
	if attempt := c.Root.shared; attempt != nil {
		found.Root = countShares(&attempt.given, config.Threshold)
	}

	if r := c.Rekey.now; r != nil {
		found.RecoveryRekey = r.recovery
		if r.key == nil {
			found.Rekey = countShares(&r.given, config.Threshold)
		} else {
			found.Verification = countShares(&r.verified, r.to.Threshold)
		}
	}

	if change := c.Seals.now; change != nil {
		version, err := m.Store.Version(ctx, member.SealPath)
		if err != nil {
			return doctor.Ceremonies{}, err
		}

		// An outdated plan blocks nothing, because the next request discards it.
		if version == change.version && slices.Equal(describeSeals(c.Seals.node.ConfiguredSeals()), change.seals) {
			found.SealChange = countShares(&change.given, config.Threshold)
		}
	}
	return found, nil
}

func countShares(given *seal.Ceremony, required int) *doctor.Progress {
	entered, _ := given.Progress()
	return &doctor.Progress{Entered: entered, Required: required}
}
