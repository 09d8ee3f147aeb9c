package migrate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/mount"
)

// place puts m into the table of in, or reports why it is not imported.
func (r *run) place(ctx context.Context, in *realm, m *oldMount) error {
	e, at := m.entry(), in.path+m.apiPath()
	if e.Fixed() {
		return r.tuneFixed(in, m, e)
	}
	// Also if m is not imported: its policies, tokens and leases must not reach another mount at its path.
	if err := r.makeRoom(ctx, in, e); err != nil {
		return err
	}
	t, ok := r.Mounts.Type(e.Type, e.Auth())
	if !ok && !m.Tainted {
		var err error
		if e.Plugin, err = registeredPlugin(ctx, r, m, at); err != nil {
			return err
		}
		t, ok = mount.Type{Auth: e.Auth()}, e.Plugin != nil
	}
	report := r.report.Lose
	switch {
	case m.Tainted:
		m.lost, report = "not imported: the old server was disabling this mount", r.report.Note
	case !ok || t.System || t.Personal || t.Auth != e.Auth() || t.Auth != (m.Table == "auth"):
		what := map[bool]string{true: "auth method, so its clients cannot log in", false: "secrets engine"}[m.Table == "auth"]
		m.lost = fmt.Sprintf("not imported: this server has no %q %s", e.Type, what)
		if !mount.Reserved(r.Mounts.Types(), e.Type) {
			m.lost += ". To keep it, register its plugin under that name before the import"
		}
		if unused, err := r.unusedBuiltin(in, m); unused || err != nil {
			return err
		}
	case len(m.Config.unknown) > 0:
		m.lost, report = unknownTuning(m), r.report.Alert
	default:
		if err := in.table.Add(e); err != nil {
			m.lost = "not imported: " + err.Error()
		}
	}
	if m.lost != "" {
		report(at, m.lost)
	}
	return nil
}

func unknownTuning(m *oldMount) string {
	return fmt.Sprintf("not imported: it is tuned with %s, which this server does not support and which may be a restriction. Reset that in the old server, and import again", strings.Join(m.Config.unknown, ", "))
}

// tuneFixed gives one of the server's own mounts the settings of m. Its data is not an engine's, so its UUID stays.
func (r *run) tuneFixed(in *realm, m *oldMount, e mount.Entry) error {
	if len(m.Config.unknown) > 0 { // it cannot be withheld
		return engine.Invalidf("nothing was imported, because %s%s is %s", in.path, e.Path, unknownTuning(m))
	}
	own, ok := in.table.Find(e.Path)
	if !ok {
		return nil
	}
	factory := mount.System()
	if untuned, _ := factory.Find(e.Path); untuned != nil && !sameJSON(own.Config, untuned.Config) && !sameJSON(own.Config, e.Config) {
		return engine.Invalidf("nothing was imported: %s%s is tuned here, and an import overwrites nothing. Reset its tuning, and tune it again after the import", in.path, e.Path)
	}
	if own.Config = e.Config; !in.moved { // the root namespace has that accessor already
		own.Accessor, own.Description = e.Accessor, e.Description
	}
	return nil
}

// sameJSON reports whether two settings are stored alike.
func sameJSON(a, b any) bool {
	first, _ := json.Marshal(a) // settings always encode
	second, _ := json.Marshal(b)
	return string(first) == string(second)
}

// unusedBuiltin reports whether m is a mount that the old server created by itself, and that holds nothing.
func (r *run) unusedBuiltin(in *realm, m *oldMount) (bool, error) {
	if m.kind() != "agent_registry" {
		return false, nil
	}
	for _, err := range r.from.Names(m.data(in)) {
		return false, err
	}
	return true, nil
}

// mount has the engine of m import its data.
func (r *run) mount(ctx context.Context, in *realm, m *oldMount) error {
	at, data := in.path+m.apiPath(), m.data(in)
	if m.lost != "" {
		return r.from.Pass(data)
	}
	e, ok := in.table.Find(m.apiPath())
	if !ok || e.Fixed() {
		return nil // its records are the server's own
	}
	mounted, err := r.Mounts.Prepare(in.id, *e)
	if err != nil {
		return err
	}
	defer mounted.Release()
	importer, ok := mounted.Engine.(takeover.Importer)
	if !ok {
		return r.leaveOut(ctx, in, m, fmt.Sprintf("this server cannot read the data of a %q mount", e.Type))
	}
	t := &target{run: r, in: in, mount: mounted, at: at, to: &writer{store: r.store}}
	err = importer.Import(ctx, &slice{r.from, data, m.Backend}, t)
	if withheld, ok := errors.AsType[*takeover.Withheld](err); ok {
		return r.leaveOut(ctx, in, m, withheld.Reason)
	}
	if err != nil {
		return err
	}
	if err := t.to.flush(ctx); err != nil {
		return err
	}
	records := 0
	for _, err := range r.from.Names(data) {
		if err != nil {
			return err
		}
		records++
	}
	r.report.Mounts = append(r.report.Mounts, takeover.Mount{Path: at, Type: e.Type, Records: records})
	if e.Auth() { // an unread record may restrict logins
		return r.unknown(data, at, r.report.Alert)
	}
	return r.unknown(data, at, r.report.Lose)
}

// leaveOut withholds m, and deletes what was written of it: half a mount must not look whole.
func (r *run) leaveOut(ctx context.Context, in *realm, m *oldMount, why string) error {
	r.report.Alert(in.path+m.apiPath(), "the mount is not imported: "+why)
	delete(in.issuers, m.apiPath())
	in.table.Entries = slices.DeleteFunc(in.table.Entries, func(x mount.Entry) bool { return x.UUID == m.UUID })
	if err := r.erase(ctx, []string{m.UUID}); err != nil {
		return err
	}
	return r.from.Pass(m.data(in))
}
