package unseal

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// rewrap wraps the unseal key again if n has a newer key version than opened, the copy that it has just unwrapped.
// Only the active node can store the result.
func (s *sealManager) rewrap(ctx context.Context, in *checkInput, n seal.Named, opened []byte) error {
	if n.PerNode || n.Disabled {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, sealTimeout)
	defer cancel()

	tx := storage.Begin(in.member.Store) // whatever changes the enrollment also writes core/seal, which fails the commit
	var c seal.Config
	if _, err := storage.GetJSON(ctx, tx, member.SealPath, &c); err != nil {
		return err
	}

	target, err := rewrapTarget(ctx, in, &c, n, opened)
	if err != nil {
		return err
	}
	if target == nil {
		return nil
	}

	stale, err := n.Auto.Stale(ctx, opened)
	if err != nil {
		return err
	}
	if !stale {
		return nil
	}

	key, err := s.unwrapCopy(ctx, n, seal.Copy{Sealed: opened}, opensRootKey(ctx, c))
	if err != nil {
		return err
	}
	defer clear(key)

	*target, err = seal.WrapChecked(ctx, n.Auto, key)
	if err != nil {
		return err
	}
	if stale, _ := n.Auto.Stale(ctx, *target); stale { // storing it would start the next rewrap at once
		return errors.New("the seal is still encrypting with an old version of its key")
	}

	if err := storage.PutJSON(tx, member.SealPath, c); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: store the rewrapped unseal key: %w", err)
	}

	s.logger.Info("rewrapped the unseal key with the seal's newest key", "seal", n.Name)
	return nil
}

// rewrapTarget returns the field of c that holds opened. It is nil if c has changed since, or if n's key awaits consent.
func rewrapTarget(ctx context.Context, in *checkInput, c *seal.Config, n seal.Named, opened []byte) (*[]byte, error) {
	enrollment, err := readEnrollment(ctx, in.member)
	defer enrollment.Zero()
	if err != nil {
		return nil, err
	}

	isSingleSealCopy := c.Type == n.Type && bytes.Equal(c.Sealed, opened)
	if isSingleSealCopy {
		// The single-seal format names no key, and a key service may decrypt with any key of its account. So a second
		// stanza of the same type, which awaits consent, can open this copy too.
		ambiguous := in.seals.Multi && slices.ContainsFunc(in.seals.Configured, func(o seal.Named) bool {
			return o.Type == n.Type && o.Name != n.Name
		})
		if ambiguous || len(enrollment.Seals) > 0 {
			return nil, nil
		}
		return &c.Sealed, nil
	}

	i := slices.IndexFunc(c.Copies, func(p seal.Copy) bool { return bytes.Equal(p.Sealed, opened) })
	if i < 0 {
		return nil, nil
	}
	if _, ok := enrollment.Find(seal.Named{Name: c.Copies[i].Name, Type: n.Type, Key: n.Key}); !ok {
		return nil, nil
	}
	return &c.Copies[i].Sealed, nil
}
