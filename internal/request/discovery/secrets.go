package discovery

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// listing is a list or scan of one folder that the caller may send.
type listing struct {
	folder  string
	op      engine.Operation
	filters []policy.ListFilter
}

// secretWalk walks the sorted names of a KV mount. It checks policies once per folder, not per name.
type secretWalk struct {
	call     *call.Call
	base     string    // the API path that lists the top folder
	folder   string    // of the current name
	listings []listing // of that folder and its parents
	found    func(string)
}

// visitSecrets calls found for the secrets and folders that some list or scan would show to the caller. It reads no secret.
func (s source) visitSecrets(ctx context.Context, lister engine.SecretLister, found func(string)) error {
	_, lists := kvSections(s.mount)
	w := secretWalk{call: s.call, base: s.mount.Entry.Path + lists, found: found}
	w.enter("")

	for _, prefix := range s.listablePrefixes(s.call.Prefix + w.base) {
		for name, err := range lister.SecretNames(ctx, s.request(), prefix) {
			if err != nil {
				return err
			}
			if err := w.next(ctx, name); err != nil {
				return err
			}
		}
	}
	return nil
}

// listablePrefixes returns sorted, disjoint prefixes that cover all names the caller can list, so a narrow token is cheap to serve.
func (s source) listablePrefixes(base string) (prefixes []string) {
	if s.root {
		return []string{""}
	}

	var all []string
	for _, p := range slices.Concat(grantedPatterns(s.rules, engine.List, base), grantedPatterns(s.rules, engine.Scan, base)) {
		all = append(all, p.literal())
	}
	slices.Sort(all)

	for _, p := range all {
		if len(prefixes) == 0 || !strings.HasPrefix(p, prefixes[len(prefixes)-1]) {
			prefixes = append(prefixes, p)
		}
	}
	return prefixes
}

// enter moves into folder, and adds the listings of it that the caller may send.
// It skips routing, because no KV route needs sudo or folds case.
func (w *secretWalk) enter(folder string) {
	w.folder = folder
	for _, op := range []engine.Operation{engine.List, engine.Scan} {
		target := call.Target{Operation: op, Path: w.base + folder, Canonical: w.base + folder}
		if target.AllowsPlain(w.call.ACL, w.call.Prefix) {
			w.listings = append(w.listings, listing{folder, op, target.ListFilters(w.call.ACL, w.call.Prefix)})
		}
	}
}

// next moves the walk to the secret name. It reports the secret, and each folder that it enters on the way.
func (w *secretWalk) next(ctx context.Context, name string) error {
	// Go up to the closest folder that contains name.
	for !strings.HasPrefix(name, w.folder) {
		withoutSlash := w.folder[:len(w.folder)-1]
		w.folder = w.folder[:strings.LastIndexByte(withoutSlash, '/')+1]
	}
	w.listings = slices.DeleteFunc(w.listings, func(l listing) bool { return len(l.folder) > len(w.folder) })

	// Go down to name.
	for {
		end := strings.IndexByte(name[len(w.folder):], '/')
		if end < 0 {
			return w.report(ctx, name)
		}

		child := strings.Clone(name[:len(w.folder)+end+1])
		if err := w.report(ctx, child); err != nil {
			return err
		}
		w.enter(child)
	}
}

// report calls found for a child of the current folder, if a listing shows it.
func (w *secretWalk) report(ctx context.Context, name string) error {
	for _, l := range w.listings {
		if l.op == engine.List && l.folder != w.folder { // a list shows only direct children
			continue
		}
		if l.op == engine.Scan && strings.HasSuffix(name, "/") { // a scan shows no folders
			continue
		}

		visible, err := w.call.PassesFilters(ctx, l.filters, w.base+l.folder, name[len(l.folder):])
		if err != nil {
			return err
		}
		if visible {
			w.found(name)
			break
		}
	}
	return ctx.Err()
}
