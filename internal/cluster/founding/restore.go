package founding

import (
	"context"
	"fmt"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/transfer"
	"github.com/strongroom/strongroom/internal/storage"
)

// CreateFromSnapshot creates a cluster with a new membership. The active node replaces the snapshot's CA after
// the first unseal. Saving the identity commits the restore.
func (f *Founder) CreateFromSnapshot(ctx context.Context, open func() (io.Reader, error), accept func(*member.Member) error) (err error) {
	made, err := f.bootstrap(ctx)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			f.rollBackInit(made)
		}
	}()

	if err := made.Store.Restore(ctx, open, transfer.IsMembership); err != nil {
		return fmt.Errorf("node: restore: %w", err)
	}
	if err := accept(made.Member); err != nil {
		return err
	}

	tx := storage.Begin(made.Store)
	if err := member.RecordFounder(tx, made.ca, made.identity); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: restore: %w", err)
	}

	if err := f.files.SaveIdentity(made.identity); err != nil {
		return err
	}
	f.unsealer.DiscardShares()
	f.node.AdoptMember(made.Member)
	return nil
}
