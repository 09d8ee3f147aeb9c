package founding

import (
	"context"
	"fmt"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/fileimport"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage"
)

// CreateFromSnapshot creates a cluster with a new membership. The active node replaces the snapshot's CA after
// the first unseal. Saving the identity commits the restore.
func (f *Founder) CreateFromSnapshot(ctx context.Context, open func() (io.Reader, error), accept func(*member.Member) error) (err error) {
	pending, err := f.bootstrap(ctx)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			f.rollBackInit(pending)
		}
	}()

	if err := pending.Store.Restore(ctx, open, fileimport.IsMembership); err != nil {
		return fmt.Errorf("node: restore: %w", err)
	}
	if err := accept(pending.Member); err != nil {
		return err
	}

	tx := storage.Begin(pending.Store)
	if err := member.RecordFounder(tx, pending.ca, pending.identity); err != nil {
		return err
	}
	if err := tx.Commit(ctx); err != nil {
		return fmt.Errorf("node: restore: %w", err)
	}

	if err := f.files.SaveIdentity(pending.identity); err != nil {
		return err
	}
	f.unsealer.DiscardShares()
	f.node.AdoptMember(pending.Member)
	return nil
}
