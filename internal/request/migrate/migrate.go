// Package migrate owns the import of a whole cluster from a snapshot of Vault or
// OpenBao. It reads what is the server's own there (mount tables, policies,
// tokens, identities), and has each engine take over its mounts. What is written
// is served once all of it is there.
//
// docs/format/foreign.md describes what it reads.
package migrate

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/foreign"
)

// Config is where an import goes.
type Config struct {
	Store  storage.Store // an open barrier
	Mounts *mount.Manager
	Logger hclog.Logger
}

// Options say how.
type Options struct {
	DryRun     bool // write nothing
	FailOnLoss bool // write nothing if anything cannot come along
	// Namespace is the path of one of a running cluster that takes the old root namespace, with the others below it; "": the root of a new cluster.
	Namespace string
	// InPlace says that this cluster replaces the old one on the same machines, so its audit devices are imported too.
	InPlace bool
}

// run is one import.
type run struct {
	Config
	*source
	store   storage.Store // what it writes to: Config.Store, or a rehearsal of it
	journal journal
	lenders map[string]*mount.Mounted // engines that read leases, by the UUIDs of their mounts
}

// shownLosses is how many losses an error lists; a dry run lists all.
const shownLosses = 100

// Run imports the opened snapshot from into a new cluster.
func Run(ctx context.Context, c Config, from *foreign.Snapshot, o Options) (*takeover.Report, error) {
	if o.DryRun || o.FailOnLoss {
		report, err := once(ctx, c, from, o.Namespace, true)
		if err != nil || o.DryRun {
			return report, err
		}
		if !report.Whole() {
			return nil, engine.Invalidf("nothing was imported: fail_on_loss is set, and this would not come along:\n%s", report.Losses(shownLosses))
		}
		from.Forget()
	}
	return once(ctx, c, from, o.Namespace, false)
}

func once(ctx context.Context, c Config, from *foreign.Snapshot, into string, dry bool) (*takeover.Report, error) {
	home, err := findHome(ctx, c.Store, into)
	if err != nil {
		return nil, err
	}
	r := &run{Config: c, source: &source{from: from, home: home, report: takeover.NewReport(dry)}, store: c.Store, lenders: map[string]*mount.Mounted{}}
	if dry {
		r.store = rehearse(c.Store)
	}
	if err := r.plan(ctx); err != nil {
		return nil, err
	}
	var mounts []string
	for _, in := range r.realms {
		for _, m := range in.mounts {
			mounts = append(mounts, m.UUID)
		}
	}
	if err := r.begin(ctx, mounts); err != nil {
		return nil, err
	}
	if err := r.work(ctx); err != nil {
		r.abandon(ctx)
		return nil, err
	}
	return r.report, nil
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
				return fmt.Errorf("migrate: take over %s%s: %w", in.path, m.apiPath(), err)
			}
		}
	}
	for _, in := range r.realms {
		for _, part := range []func(context.Context, *realm) error{r.policies, r.identities, holders{r}.tokens, holders{r}.leases, r.quotas} {
			if err := part(ctx, in); err != nil {
				return fmt.Errorf("migrate: take over the namespace %q: %w", strings.TrimSuffix(in.path, "/"), err)
			}
		}
	}
	if err := r.rest(); err != nil {
		return err
	}
	return r.reveal(ctx, nil)
}
