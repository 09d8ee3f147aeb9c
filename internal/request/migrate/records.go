package migrate

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/takeover"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
)

// Records calls visit with all records of an export, in the order of their keys. It can be called again.
type Records func(visit func(key string, value []byte) error) error

// Place imports an export into a namespace of a running cluster, which becomes what the root was there.
func Place(ctx context.Context, c Config, from Records, o Options) (*takeover.Report, error) {
	return atomically(ctx, c, o, func(r *run) error {
		p := &placement{run: r, mounts: map[string]*takeover.Mount{}, renamed: map[string]string{}, parents: map[string]string{}}
		if err := p.survey(ctx, from); err != nil {
			return err
		}
		w := &writer{store: p.store}
		if err := from(func(key string, value []byte) error { return p.write(ctx, w, key, value) }); err != nil {
			return err
		}
		if err := w.flush(ctx); err != nil {
			return err
		}
		p.conclude()
		return p.saveTables(ctx)
	})
}

// placement is one import of an export into a namespace.
type placement struct {
	*run
	uuids   []string                   // of the mounts that come along
	mounts  map[string]*takeover.Mount // the same, for the report
	renamed map[string]string          // UUIDs of the server's own mounts in the old root: those here
	parents map[string]string          // of tokens of the other namespaces: ID.namespace, both
	tokens  int                        // of the old root
}

// survey reads the namespaces and mount tables, and sees that there is room for them.
func (p *placement) survey(ctx context.Context, from Records) error {
	var tree struct{ Namespaces []namespace.Namespace }
	records, tables := map[string]namespace.Record{}, map[string]mount.Table{}
	err := from(func(key string, value []byte) error {
		var into any
		ns, rest, _ := strings.Cut(strings.TrimPrefix(key, "ns/"), "/")
		switch {
		case key == namespace.Key:
			into = &tree
		case strings.HasPrefix(key, recordPrefix):
			var r namespace.Record
			defer func() { records[strings.TrimPrefix(key, recordPrefix)] = r }()
			into = &r
		case key == mount.Key(ns):
			var t mount.Table
			defer func() { tables[ns] = t }()
			into = &t
		case ns != namespace.RootID && strings.HasPrefix(key, "ns/") && strings.HasPrefix(rest, "token/id/"):
			return p.parent(ns, value)
		default:
			return nil
		}
		if err := json.Unmarshal(value, into); err != nil {
			return engine.Invalidf("the record %q of the export is malformed", key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	p.realms = []*realm{{id: p.home.ID, path: p.home.Path, moved: true}}
	old := map[*realm]mount.Table{p.realms[0]: tables[namespace.RootID]}
	for _, n := range tree.Namespaces {
		if n.Root() || n.Deleting {
			continue
		}
		n.Path = p.home.Path + n.Path
		in := &realm{id: n.ID, path: n.Path, adopted: &namespace.Adopted{Namespace: n, Record: records[n.ID]}}
		if err := p.home.free(n.ID, n.Path); err != nil {
			return err
		}
		p.realms, old[in] = append(p.realms, in), tables[n.ID]
	}
	for _, in := range p.realms {
		if err := p.table(ctx, in, old[in]); err != nil {
			return err
		}
	}
	return nil
}

// recordPrefix is where the records of namespaces stand.
const recordPrefix = "core/namespace/record/"

// parent notes which token has made another.
func (p *placement) parent(ns string, value []byte) error {
	var t token.Token
	if err := json.Unmarshal(value, &t); err != nil {
		return engine.Invalidf("a token of the export is malformed")
	}
	if t.Parent != "" && !strings.Contains(t.Parent, ".") {
		t.Parent += "." + ns
	}
	p.parents[t.ID+"."+ns] = t.Parent
	return nil
}

// table fills the mount table of in with the entries of old.
func (p *placement) table(ctx context.Context, in *realm, old mount.Table) (err error) {
	if in.moved {
		if err := p.openHome(ctx, in); err != nil {
			return err
		}
	}
	for _, e := range old.Entries {
		if own, ok := in.table.Find(e.Path); ok && e.Fixed() {
			p.renamed[e.UUID] = own.UUID
			continue
		}
		if err := p.makeRoom(ctx, in, e); err != nil {
			return err
		}
		if in.moved {
			err = in.table.Add(e)
		} else {
			in.table.Entries = append(in.table.Entries, e)
		}
		if err != nil {
			return err
		}
		p.uuids = append(p.uuids, e.UUID)
		p.mounts[e.UUID] = &takeover.Mount{Path: in.path + e.Path, Type: e.Type}
	}
	return nil
}

// gone says whether the token of that ID and namespace does not come along: it, or what has made it, is of the old root.
func (p *placement) gone(id, ns string) bool {
	if ns == namespace.RootID {
		return true
	}
	parent, there := p.parents[id+"."+ns]
	if !there || parent == "" {
		return !there
	}
	above, of, _ := strings.Cut(parent, ".")
	return p.gone(above, of)
}

// conclude completes the report.
func (p *placement) conclude() {
	for _, uuid := range p.uuids {
		if m := p.mounts[uuid]; m.Records > 0 || m.Type != "cubbyhole" && m.Type != "identity" && m.Type != "system" && m.Type != "token" {
			p.report.Mounts = append(p.report.Mounts, *m)
		}
	}
	if p.tokens > 0 {
		p.report.Lose(p.home.Path+"auth/token/", fmt.Sprintf("%d tokens of the root namespace, or made by one: a token says by its form which namespace it is of; clients log in again", p.tokens))
	}
}

// owned is l without what is not here: an owner that does not come along, and a place in the old quotas.
func (p *placement) owned(l *lease.Lease, ns string) {
	l.Quota = ""
	id, of, ok := strings.Cut(l.Owner, ".")
	if !ok {
		of = ns
	}
	if l.Owner != "" && p.gone(id, of) {
		l.Owner = ""
	}
}
