package pluginmount

import (
	"context"
	"errors"
	"fmt"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
)

type Selection func(id catalog.ID, ns, mountUUID string) bool

func selectAll(catalog.ID, string, string) bool { return true }

// Reload restarts the selected plugins from their current catalog entries. It verifies all binaries first, and restarts nothing if one
// fails.
func (h *Host) Reload(ctx context.Context, selected Selection) error {
	backends, databases := h.selectInstances(selected)

	checked := map[string]bool{}
	verify := func(id catalog.ID, command func(context.Context) (pluginhost.Command, error)) error {
		c, err := command(ctx)
		key := id.String() + " " + c.Version
		if err == nil && !checked[key] {
			checked[key] = true
			err = c.Verify()
		}
		if err != nil && !errors.Is(err, errDisabled) {
			return engine.Invalidf("nothing was reloaded, because the %s cannot start: %v", id, err)
		}
		return nil
	}

	var instances []*pluginhost.Instance
	for _, r := range backends {
		if err := verify(r.id, r.command); err != nil {
			return err
		}
		instances = append(instances, r.Instance)
	}
	for _, d := range databases {
		if err := verify(d.id, d.command); err != nil {
			return err
		}
		instances = append(instances, d.instance)
	}

	for _, i := range instances { // stop all before starting any, so that they share the new process
		i.Restart()
	}

	var errs []error
	for _, r := range backends { // a database plugin starts with its next call
		if err := r.start(ctx); err == nil {
			go r.runPeriodic()
		} else if !errors.Is(err, errDisabled) {
			errs = append(errs, fmt.Errorf("%s: %w", r.id, err))
		}
	}
	if len(errs) > 0 {
		return engine.Errorf(engine.Upstream, "%d of the reloaded mounts did not start; the first failure was in the %v",
			len(errs), errs[0])
	}
	return nil
}

func (h *Host) selectInstances(selected Selection) (backends []*mountInstance, databases []*database) {
	h.mu.Lock()
	defer h.mu.Unlock()

	for _, r := range h.backends {
		if selected(r.id, r.ns, r.uuid) {
			backends = append(backends, r)
		}
	}
	for d := range h.databases {
		if selected(d.id, d.ns, d.uuid) {
			databases = append(databases, d)
		}
	}
	return backends, databases
}
