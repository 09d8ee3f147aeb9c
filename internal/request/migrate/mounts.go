package migrate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/mount"
)

// place puts m into the table of in.
func (r *run) place(ctx context.Context, in *realm, m *oldMount) error {
	e := m.entry()
	if e.Fixed() {
		if own, ok := in.table.Find(e.Path); ok && !in.moved { // its data is not the engine's, so its UUID stays
			own.Accessor, own.Description, own.Config = e.Accessor, e.Description, e.Config
		}
		return nil
	}
	if err := r.makeRoom(ctx, in, e); err != nil {
		return err
	}
	switch t, ok := r.Mounts.Type(e.Type); {
	case m.Tainted:
		m.lost = "the mount was being disabled"
	case !ok || t.System || t.Personal:
		m.lost = fmt.Sprintf("this server has no %q engine", m.Type)
	default:
		if err := in.table.Add(e); err != nil {
			m.lost = err.Error()
		}
	}
	return nil
}

// mount has the engine of m take over its data.
func (r *run) mount(ctx context.Context, in *realm, m *oldMount) error {
	at, data := in.path+m.apiPath(), m.data(in)
	if m.lost != "" {
		r.report.Lose(at, m.lost)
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
		r.report.Lose(at, fmt.Sprintf("the data of a %q mount cannot be taken over yet", m.Type))
		in.table.Entries = slices.DeleteFunc(in.table.Entries, func(x mount.Entry) bool { return x.UUID == m.UUID })
		return r.from.Pass(data)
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
	return r.unknown(data, at)
}

// leaveOut deletes what was written of m, of which a record cannot be read: half a mount must not look whole.
func (r *run) leaveOut(ctx context.Context, in *realm, m *oldMount, why string) error {
	r.report.Alert(in.path+m.apiPath(), "the mount is not imported: "+why)
	delete(in.issuers, m.apiPath())
	in.table.Entries = slices.DeleteFunc(in.table.Entries, func(x mount.Entry) bool { return x.UUID == m.UUID })
	if err := r.erase(ctx, []string{m.UUID}); err != nil {
		return err
	}
	return r.from.Pass(m.data(in))
}

// unknown reports what nobody has asked for of the records below prefix, and notes that it has been reported.
func (r *source) unknown(prefix, at string) error {
	for key, err := range r.from.Unread(prefix) {
		if err != nil {
			return err
		}
		r.report.Lose(at, "the record "+strings.TrimPrefix(key, prefix)+" is of a kind that is not known")
	}
	return r.from.Pass(prefix)
}
