// Package migrate owns the import of a whole cluster from Vault or OpenBao. It converts the server's own records (mount tables,
// policies, tokens, identities), and has each engine convert its mounts. It stages all of that, and commits it at once.
//
// docs/format/foreign.md describes what it reads.
package migrate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/foreign"
	"github.com/strongroom/strongroom/internal/storage/stage"
)

// Config is where an import goes.
type Config struct {
	Store storage.Store // an open barrier
	// Scratch is an empty store that holds the import until it is committed. Without one, the import writes directly to Store:
	// that is for a cluster that nobody uses yet, and that the caller discards after an error.
	Scratch storage.Store
	Mounts  *mount.Manager
	Plugins *catalog.Catalog
	Audit   *audit.Journal
	Logger  hclog.Logger
}

// Options say how.
type Options struct {
	DryRun     bool // write nothing
	FailOnLoss bool // write nothing if anything would be lost
	// Namespace is the path of one of a running cluster that takes the old root namespace, with the others below it; "": the root of a new cluster.
	Namespace string
	// InPlace says that this cluster replaces the old one on the same machines, so its audit devices are imported too.
	InPlace bool
}

// run is one import.
type run struct {
	Config
	*source
	options Options
	store   storage.Store             // what it writes to: staging, or else Config.Store
	staging *stage.Store              // nil without Config.Scratch
	lenders map[string]*mount.Mounted // engines that read leases and logins, by the UUIDs of their mounts
}

// Run imports the opened snapshot from. After an error the cluster is unchanged.
func Run(ctx context.Context, c Config, from *foreign.Snapshot, o Options) (*takeover.Report, error) {
	if c.Audit == nil {
		return nil, errors.New("migrate: Config.Audit is missing: pass the session's audit journal")
	}
	report, err := atomically(ctx, c, o, func(r *run) error {
		r.from = from
		if err := r.plan(ctx); err != nil {
			return err
		}
		return r.work(ctx)
	})
	if damage, ok := errors.AsType[foreign.RecordError](err); ok { // it names the record, so the step that read it adds nothing
		return nil, damage
	}
	return report, err
}

// work does all that plan has found.
func (r *run) work(ctx context.Context) error {
	for _, in := range r.realms {
		for _, m := range in.mounts {
			err := r.mount(ctx, in, m)
			if refusal, ok := errors.AsType[*engine.Error](err); ok && refusal.Kind == engine.Invalid {
				err = r.leaveOut(ctx, in, m, refusal.Error())
			}
			if err != nil {
				return fmt.Errorf("import %s%s: %w", in.path, m.apiPath(), err)
			}
		}
	}
	for _, in := range r.realms {
		for _, part := range []func(context.Context, *realm) error{r.policies, identityStore{r}.identities, identityStore{r}.checkTemplates, holders{r}.tokens, holders{r}.leases, r.quotas} {
			if err := part(ctx, in); err != nil {
				return fmt.Errorf("import the namespace %q: %w", cmp.Or(strings.TrimSuffix(in.path, "/"), "root"), err)
			}
		}
	}
	if err := r.rest(ctx); err != nil {
		return err
	}
	return r.saveTables(ctx)
}
