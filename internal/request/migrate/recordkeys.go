package migrate

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/storage"
)

// write stores a record of the export where it belongs here.
func (p *placement) write(ctx context.Context, w *writer, key string, value []byte) error {
	if rest, ok := strings.CutPrefix(key, "mount/"); ok {
		uuid, _, _ := strings.Cut(rest, "/")
		m := p.mounts[uuid]
		if m == nil { // of a disabled mount, or of a cubbyhole
			return nil
		}
		m.Records++
		return w.put(ctx, key, value)
	}
	if rest, ok := strings.CutPrefix(key, "lease/due/"); ok {
		return p.dueKey(ctx, w, rest)
	}
	for _, queue := range []string{"lease/later/", "lease/moved/"} {
		if rest, ok := strings.CutPrefix(key, queue); ok {
			ns, rest, _ := strings.Cut(rest, "/")
			id, _ := p.here(ns)
			return w.put(ctx, queue+id+"/"+rest, value)
		}
	}
	if rest, ok := strings.CutPrefix(key, "ns/"); ok {
		ns, rest, _ := strings.Cut(rest, "/")
		if !slices.ContainsFunc(p.realms, func(in *realm) bool { return in.id == ns || in.moved && ns == namespace.RootID }) {
			return nil // it was being deleted
		}
		for old, own := range p.renamed { // tokens and leases name mounts by their UUIDs
			value = bytes.ReplaceAll(value, []byte(old), []byte(own))
		}
		return p.inNamespace(ctx, w, ns, rest, value)
	}
	return nil // of the old cluster, or read by survey
}

// put writes one record.
func (w *writer) put(ctx context.Context, key string, value []byte) error {
	return w.do(ctx, func(tx *storage.Tx) error {
		tx.Put(key, bytes.Clone(value))
		return nil
	})
}

// here is the ID and the end of names of a namespace of the export.
func (p *placement) here(ns string) (id, suffix string) {
	if ns == namespace.RootID {
		return p.home.ID, lease.Suffix(p.home.ID)
	}
	return ns, ""
}

// inNamespace stores what a namespace has at rest.
func (p *placement) inNamespace(ctx context.Context, w *writer, ns, rest string, value []byte) error {
	id, suffix := p.here(ns)
	part, name, _ := strings.Cut(rest, "/")
	switch part {
	case "mounts", "audit":
		return nil // saveTables writes the tables
	case "quota":
		if name == "rules" && ns == namespace.RootID {
			p.report.Lose("sys/quotas", "quotas are of the whole cluster: set them there")
		}
		return nil
	case "policy":
		return p.policy(ctx, w, id, name, string(value))
	case "identity":
		for _, what := range [][2]string{{"entity/id/", "entities"}, {"group/id/", "groups"}} {
			if strings.HasPrefix(name, what[0]) {
				p.report.Counts[what[1]]++
			}
		}
	case "password-policy":
		p.report.Counts["password policies"]++
	case "token":
		if !p.keepsToken(ns, name, value) {
			return nil
		}
	case "lease":
		if leaseID, ok := strings.CutPrefix(name, "id/"); ok {
			return p.leaseRecord(ctx, w, ns, leaseID, value)
		}
		if owner, _, ok := strings.Cut(strings.TrimPrefix(name, "owner/"), "/"); ok && strings.HasPrefix(name, "owner/") && p.gone(owner, ns) {
			return nil
		}
		rest += suffix
	}
	return w.put(ctx, "ns/"+id+"/"+rest, value)
}

// keepsToken says whether a record of the tokens of ns comes along: of the old root only roles do.
func (p *placement) keepsToken(ns, name string, value []byte) bool {
	kind, id, _ := strings.Cut(name, "/")
	switch {
	case kind == "role":
		p.report.Counts["token roles"]++
		return true
	case kind == "id" && p.gone(id, ns):
		p.tokens++
		return false
	case ns == namespace.RootID:
		return false
	case kind == "id":
		p.report.Counts["tokens"]++
	case kind == "accessor":
		return !p.gone(string(value), ns)
	case kind == "wrap":
		return !p.gone(id, ns)
	}
	return true
}

// policy stores a policy of the export.
func (p *placement) policy(ctx context.Context, w *writer, id, name, text string) error {
	if name == policy.ResponseWrapping {
		return nil
	}
	return w.do(ctx, func(tx *storage.Tx) error {
		return p.storePolicy(ctx, tx, acl.Open(id, identity.Open(id)), name, text)
	})
}

// leaseRecord stores a lease, whose ID says which namespace it is of. Those of tokens are empty.
func (p *placement) leaseRecord(ctx context.Context, w *writer, ns, leaseID string, value []byte) error {
	id, suffix := p.here(ns)
	if len(value) == 0 {
		bare, _, _ := strings.Cut(leaseID[strings.LastIndexByte(leaseID, '/')+1:], ".")
		if p.gone(strings.TrimPrefix(bare, "h"), ns) {
			return nil
		}
		return w.put(ctx, "ns/"+id+"/lease/id/"+leaseID, nil)
	}
	var l lease.Lease
	if err := json.Unmarshal(value, &l); err != nil {
		return engine.Invalidf("the lease %q of the export is malformed", leaseID)
	}
	p.owned(&l, ns)
	p.report.Counts["leases"]++
	text, err := json.Marshal(l)
	if err != nil {
		return err
	}
	return w.put(ctx, "ns/"+id+"/lease/id/"+leaseID+suffix, text)
}

// dueKey stores an item of the due index, which is called kind/time/item.
func (p *placement) dueKey(ctx context.Context, w *writer, key string) error {
	parts := strings.SplitN(key, "/", 3)
	if len(parts) != 3 {
		return nil
	}
	at, err := strconv.ParseInt(parts[1], 10, 64)
	if err != nil {
		return engine.Invalidf("the record %q of the export is malformed", "lease/due/"+key)
	}
	kind, item := parts[0], parts[2]
	if name, ns, ok := strings.Cut(kind, ":"); ok { // secret:<uuid>:<namespace> and work:<uuid>:<namespace>
		uuid, ns, _ := strings.Cut(ns, ":")
		if own, is := p.renamed[uuid]; is {
			uuid = own
		} else if p.mounts[uuid] == nil {
			return nil
		}
		id, suffix := p.here(ns)
		if kind = name + ":" + uuid + ":" + id; name == "secret" {
			item += suffix
		}
	} else if kind == "token" {
		if bare, ns := lease.Split(item); p.gone(bare, ns) {
			return nil
		}
	} else if ns, rest, ok := strings.Cut(item, "/"); ok { // <namespace>/<uuid>/<the engine's own>
		id, _ := p.here(ns)
		uuid, own, _ := strings.Cut(rest, "/")
		if to, is := p.renamed[uuid]; is {
			uuid = to
		}
		item = id + "/" + uuid + "/" + own
	}
	return w.put(ctx, lease.DueKey(at, kind, item), nil)
}
