// Package storageimport imports a whole cluster from Vault or OpenBao. It converts the server's own records (mount tables, policies,
// tokens and identities), and each engine converts the data of its mounts. The result is staged and then committed atomically.
//
// docs/format/vault-storage.md describes the source formats.
package storageimport

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/stage"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// Config describes the cluster that receives an import.
type Config struct {
	Store storage.Store // the cluster's storage, behind an unsealed barrier
	// Scratch holds the imported data until the import commits, and must start empty. If Scratch is nil, the import writes
	// directly to Store. Leave Scratch nil only if the cluster is not in use yet, and discard that cluster if the import fails.
	Scratch storage.Store
	Mounts  *mount.Manager
	Plugins *catalog.Catalog
	Audit   *audit.Journal
	Logger  hclog.Logger
}

// Options control an import.
type Options struct {
	DryRun     bool // write nothing
	FailOnLoss bool // write nothing if anything would be lost
	// Namespace is the path of an existing namespace that receives the old root namespace and its
	// descendants. Empty means the root namespace of a new cluster.
	Namespace string
	// InPlace means that this cluster replaces the old one on the same machines, so audit devices are imported too.
	InPlace bool
	// Omitted has the losses and notes about the settings that an export left out. It may be nil.
	Omitted *mountimport.Report
}

type importRun struct {
	Config
	*source
	options  Options
	store    storage.Store             // receives the writes: staging, or Config.Store if staging is nil
	staging  *stage.Store              // nil if Config.Scratch is nil
	prepared map[string]*mount.Mounted // engines cached for importing leases and tokens, by mount UUID
}

// Run imports an unsealed snapshot. If it fails and c.Scratch is set, nothing is imported.
func Run(ctx context.Context, c Config, snapshot *vaultstorage.Snapshot, o Options) (*mountimport.Report, error) {
	if c.Audit == nil {
		return nil, errors.New("migrate: Config.Audit is missing: pass the session's audit journal")
	}

	report, err := runAtomically(ctx, c, o, func(r *importRun) error {
		r.snapshot = snapshot
		if err := r.plan(ctx); err != nil {
			return err
		}
		return r.importAll(ctx)
	})
	if damage, ok := errors.AsType[vaultstorage.RecordError](err); ok { // it already identifies the record, so drop the wrapping
		return nil, damage
	}
	return report, err
}

// importAll runs the steps in dependency order. Tokens and leases need the final mount tables, identities need the
// policies, and leases need their tokens. Settings follow, because that step reports every record that is still unread.
func (r *importRun) importAll(ctx context.Context) error {
	for _, ns := range r.namespaces {
		for _, m := range ns.mounts {
			err := r.importMount(ctx, ns, m)
			if rejection, ok := errors.AsType[*engine.Error](err); ok && rejection.Kind == engine.Invalid {
				err = r.withholdMount(ctx, ns, m, rejection.Error())
			}
			if err != nil {
				return fmt.Errorf("import %s%s: %w", ns.path, m.apiPath(), err)
			}
		}
	}

	steps := []func(context.Context, *oldNamespace) error{
		r.importPolicies, r.importIdentities, r.checkTemplates, r.importTokensAndRoles, r.importLeases, r.importQuotas,
	}
	for _, ns := range r.namespaces {
		for _, step := range steps {
			if err := step(ctx, ns); err != nil {
				return fmt.Errorf("import the namespace %q: %w", cmp.Or(strings.TrimSuffix(ns.path, "/"), "root"), err)
			}
		}
	}

	if err := r.importSettings(ctx); err != nil {
		return err
	}
	return r.saveTables(ctx)
}
