package active

import (
	"context"
	"io"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/lockout"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// StagingStore is a temporary store that holds an import until it is committed.
type StagingStore interface {
	storage.Store
	io.Closer
}

// importer holds the dependencies of an import, and ensures that only one import runs at a time.
type importer struct {
	busy        atomic.Bool
	openScratch func() (StagingStore, error)
	logger      hclog.Logger
	audit       *audit.Journal
	lockouts    *lockout.Guard
}

// Import imports a Vault or OpenBao snapshot that is already open.
func (s *Session) Import(ctx context.Context, snapshot *vaultstorage.Snapshot, o storageimport.Options) (*mountimport.Report, error) {
	report, err := s.runImport(func(c storageimport.Config) (*mountimport.Report, error) {
		return storageimport.Run(ctx, c, snapshot, o)
	})
	if err == nil && !o.DryRun {
		s.importer.loadLockouts(context.WithoutCancel(ctx), s.store)
	}
	return report, err
}

// loadLockouts applies the user lockouts that were imported from the old server.
func (i *importer) loadLockouts(ctx context.Context, store storage.Store) {
	if err := i.lockouts.LoadImported(ctx, store); err != nil {
		i.logger.Warn("cannot load the imported lockouts; the next active node will load them", "error", err)
	}
}

// ImportRecords imports the records of an export into the namespace o.Namespace.
func (s *Session) ImportRecords(ctx context.Context, records storageimport.Records, o storageimport.Options) (*mountimport.Report, error) {
	return s.runImport(func(c storageimport.Config) (*mountimport.Report, error) {
		return storageimport.FromExport(ctx, c, records, o)
	})
}

// runImport calls run with a new temporary store (a [StagingStore]). It fails if another import is in progress.
func (s *Session) runImport(run func(storageimport.Config) (*mountimport.Report, error)) (*mountimport.Report, error) {
	if acquired := s.importer.busy.CompareAndSwap(false, true); !acquired {
		return nil, engine.Errorf(engine.Unavailable, "another import is in progress: wait until it has finished")
	}
	defer s.importer.busy.Store(false)
	defer s.repairs.Reset()

	scratch, err := s.importer.openScratch()
	if err != nil {
		return nil, err
	}
	defer func() {
		if err := scratch.Close(); err != nil {
			s.importer.logger.Warn("cannot delete the temporary files of an import; the server will delete them when it next starts",
				"error", err)
		}
	}()

	return run(storageimport.Config{
		Store:   s.store,
		Scratch: scratch,
		Mounts:  s.mounts,
		Plugins: s.plugins.Catalog,
		Audit:   s.importer.audit,
		Logger:  s.importer.logger,
	})
}
