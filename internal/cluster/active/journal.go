package active

import (
	"context"
	"fmt"

	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/storage"
)

// openJournal opens the root namespace's audit journal. The first active node creates its stored state.
func openJournal(ctx context.Context, c Config) (*audit.Journal, error) {
	log := c.Audit
	if log == nil {
		var err error
		if log, err = audit.Open(nil, audit.Options{}); err != nil {
			return nil, err
		}
	}
	if !c.Standby {
		tx := storage.Begin(c.Store)
		err := audit.Initialize(ctx, tx, namespace.RootID)
		if err == nil && tx.Dirty() {
			err = tx.Commit(ctx)
		}
		if err != nil {
			return nil, fmt.Errorf("active: prepare the audit log: %w", err)
		}
	}
	journal := log.Journal(namespace.RootID)
	journal.Peers, _ = c.Node.(audit.Peers)
	return journal, nil
}

// ScanAudit reads this node's audit log for a search on another node.
func (s *Session) ScanAudit(ctx context.Context, r audit.ScanRequest) (audit.Scan, error) {
	return s.importer.audit.Scan(ctx, storage.Begin(s.store), r)
}

// AuditDevices returns this node's audit devices, or nil if it has none.
func (s *Session) AuditDevices(ctx context.Context) (*audit.Devices, error) {
	return s.importer.audit.Devices(ctx, storage.Begin(s.store))
}

// IsAuditFailing reports whether the last write to every audit device failed. It does no I/O.
func (s *Session) IsAuditFailing() bool { return s.importer.audit.IsFailing() }
