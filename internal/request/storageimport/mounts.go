package storageimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// planMount adds m to the mount table of ns, or reports why m is not imported.
func (r *importRun) planMount(ctx context.Context, ns *oldNamespace, m *oldMount) error {
	e := m.entry()
	apiPath := ns.path + m.apiPath()
	if e.Fixed() {
		return r.tuneBuiltin(ns, m, e)
	}

	// Remove any existing mount at this path, even if m is not imported. Otherwise, the policies, tokens and leases imported for m
	// could apply to the existing mount.
	if err := r.clearMountPath(ctx, ns, e); err != nil {
		return err
	}

	t, known := r.Mounts.Type(e.Type, e.Auth())
	if !known && !m.Tainted {
		plugin, err := registeredPlugin(ctx, r, m, apiPath)
		if err != nil {
			return err
		}
		e.Plugin = plugin
		t = mount.Type{Auth: e.Auth()}
		known = plugin != nil
	}
	inAuthTable := m.Table == "auth"
	mountable := known && !t.System && !t.Personal
	sameKind := t.Auth == e.Auth() && t.Auth == inAuthTable

	report := r.report.AddLoss
	switch {
	case m.Tainted:
		m.lossReason = "not imported: the old server was disabling this mount"
		report = r.report.Note
	case !mountable || !sameKind:
		description := "secrets engine"
		if inAuthTable {
			description = "auth method, so its clients cannot log in"
		}
		m.lossReason = fmt.Sprintf("not imported: this server has no %q %s", e.Type, description)
		if !mount.IsReservedType(r.Mounts.Types(), e.Type) {
			m.lossReason += ". To import the mount, first register its plugin, using the mount's type as the plugin name"
		}

		unused, err := r.isUnusedBuiltin(ns, m)
		if err != nil {
			return err
		}
		if unused {
			return nil
		}
	case len(m.Config.unknown) > 0:
		m.lossReason = "not imported: " + unknownTuningReason(m)
		report = r.report.Alert
	default:
		if err := ns.table.Add(e); err != nil {
			m.lossReason = "not imported: " + err.Error()
		}
	}

	if m.lossReason != "" {
		report(apiPath, m.lossReason)
	}
	return nil
}

func unknownTuningReason(m *oldMount) string {
	return fmt.Sprintf("it has tuning settings that this server does not support: %s. These settings may restrict access. "+
		"Reset them on the old server, and import again", strings.Join(m.Config.unknown, ", "))
}

// tuneBuiltin applies the settings of m to a built-in mount. Unlike a mount with a mountimport.Importer, it keeps its current UUID.
func (r *importRun) tuneBuiltin(ns *oldNamespace, m *oldMount, e mount.Entry) error {
	if len(m.Config.unknown) > 0 { // a built-in mount cannot be left out of the import
		return engine.Invalidf("nothing was imported: the built-in mount %s%s can be neither skipped nor imported, because %s",
			ns.path, e.Path, unknownTuningReason(m))
	}

	existing, ok := ns.table.Find(e.Path)
	if !ok {
		return nil
	}

	defaults := mount.System()
	untuned, _ := defaults.Find(e.Path)
	alreadyTuned := untuned != nil && !sameJSON(existing.Config, untuned.Config)
	if alreadyTuned && !sameJSON(existing.Config, e.Config) {
		return engine.Invalidf("nothing was imported: %s%s is already tuned on this cluster, and an import never overwrites settings. "+
			"Reset the mount's settings, and tune the mount again after the import", ns.path, e.Path)
	}
	existing.Config = e.Config

	// Copy the mount's accessor, unless the old root namespace becomes a non-root namespace. In that case, this cluster's root
	// namespace may already use that accessor.
	if !ns.isMovedRoot {
		existing.Accessor = e.Accessor
		existing.Description = e.Description
	}
	return nil
}

func sameJSON(a, b any) bool {
	first, _ := json.Marshal(a) // settings always encode
	second, _ := json.Marshal(b)
	return string(first) == string(second)
}

// isUnusedBuiltin reports whether m is an empty mount that the old server created automatically.
func (r *importRun) isUnusedBuiltin(ns *oldNamespace, m *oldMount) (bool, error) {
	if m.mountType() != "agent_registry" {
		return false, nil
	}
	for _, err := range r.snapshot.ListKeys(m.storagePrefix(ns)) {
		return false, err // one key is enough to show that it is used
	}
	return true, nil
}

// importMount has the mount's engine import the data of m.
func (r *importRun) importMount(ctx context.Context, ns *oldNamespace, m *oldMount) error {
	apiPath := ns.path + m.apiPath()
	prefix := m.storagePrefix(ns)
	if m.lossReason != "" {
		return r.snapshot.Skip(prefix)
	}
	e, ok := ns.table.Find(m.apiPath())
	if !ok || e.Fixed() {
		return nil // built-in mounts are imported by other steps of this package, not by an engine
	}

	mounted, err := r.Mounts.Prepare(ns.id, *e)
	if err != nil {
		return err
	}
	defer mounted.Release()
	importer, ok := mounted.Engine.(mountimport.Importer)
	if !ok {
		return r.withholdMount(ctx, ns, m, fmt.Sprintf("this server cannot read the data of a %q mount", e.Type))
	}

	t := &target{run: r, ns: ns, mount: mounted, mountPath: apiPath, writer: &batchWriter{store: r.store}}
	err = importer.Import(ctx, &mountSource{r.snapshot, prefix, m.Backend}, t)
	if withheld, ok := errors.AsType[*mountimport.Withheld](err); ok {
		return r.withholdMount(ctx, ns, m, withheld.Reason)
	}
	if err != nil {
		return err
	}
	if err := t.writer.flush(ctx); err != nil {
		return err
	}

	records := 0
	for _, err := range r.snapshot.ListKeys(prefix) {
		if err != nil {
			return err
		}
		records++
	}
	r.report.Mounts = append(r.report.Mounts, mountimport.Mount{Path: apiPath, Type: e.Type, Records: records})

	if e.Auth() { // report unread records as dangerous, because they might contain login restrictions
		return r.reportUnread(prefix, apiPath, r.report.Alert)
	}
	return r.reportUnread(prefix, apiPath, r.report.AddLoss)
}

// withholdMount removes m and deletes the data written for it so far. A partly imported mount must not appear complete.
func (r *importRun) withholdMount(ctx context.Context, ns *oldNamespace, m *oldMount, reason string) error {
	r.report.Alert(ns.path+m.apiPath(), "the mount is not imported: "+reason)
	delete(ns.issuers, m.apiPath())
	ns.table.Entries = slices.DeleteFunc(ns.table.Entries, func(x mount.Entry) bool { return x.UUID == m.UUID })
	if err := r.eraseMounts(ctx, []string{m.UUID}); err != nil {
		return err
	}
	return r.snapshot.Skip(m.storagePrefix(ns))
}
