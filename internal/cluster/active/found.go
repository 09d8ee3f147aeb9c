package active

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/request/storageimport"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// ImportFounding imports a snapshot directly into c.Store, which must be fresh from WriteInitialState and unused. After an
// error, the caller must discard the store.
func ImportFounding(ctx context.Context, c Config, from *vaultstorage.Snapshot, o storageimport.Options) (*mountimport.Report, error) {
	c.Standby = true // no background work: it must not revoke leases for a cluster that may be discarded
	s, err := Open(ctx, c)
	if err != nil {
		return nil, err
	}
	defer s.Close()

	return storageimport.Run(ctx, storageimport.Config{
		Store:   c.Store,
		Mounts:  s.mounts,
		Plugins: s.plugins.Catalog,
		Audit:   s.importer.audit,
		Logger:  c.Logger,
	}, from, o)
}
