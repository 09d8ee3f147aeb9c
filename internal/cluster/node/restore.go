package node

import (
	"context"
	"fmt"
	"io"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/restore"
	"github.com/strongroom/strongroom/internal/cluster/transfer"
	"github.com/strongroom/strongroom/internal/storage"
)

// restoreTarget is the node as a restore.Restorer sees it.
type restoreTarget struct{ *Node }

func newRestorer(n *Node, pending *restore.Pending) *restore.Restorer {
	f := n.founder
	return restore.New(n.ctx, restore.Config{Node: restoreTarget{n}, Joiner: n.Joiner, Pending: pending, Files: f.files, Volume: f.volume, Lock: f.lock, Seals: n.Unsealer,
		Logger: n.logger.Named("restore"), Source: f.Restore, Founder: f.Founder, SelfInitializes: f.selfInitializes(), Trial: n.config.Session.Trial,
		CheckSettings: n.config.CheckSettings})
}

// CreateCluster implements restore.Node. It creates a new membership, and the active node replaces the snapshot's CA after
// the first unseal. Saving the identity commits the restore.
func (t restoreTarget) CreateCluster(ctx context.Context, open func() (io.Reader, error), accept func(*member.Member) error) (err error) {
	made, err := t.founder.bootstrap(ctx)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			t.founder.rollBackInit(made)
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
	if err := t.founder.files.SaveIdentity(made.identity); err != nil {
		return err
	}
	t.Unsealer.DiscardShares()
	t.adoptMember(made.Member)
	return nil
}
