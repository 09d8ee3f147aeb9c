package consumer

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/printable"
)

// sound says whether the entry is of the form that it should have: names that Kubernetes could give, paths that the API could
// have, nothing that could not be printed, and all of it of bounded length.
func (e Entry) sound() bool {
	if e.Kind == "" || e.Name == "" || len(e.Paths) > maxPaths || !Printable(e.Kind) || !Printable(e.State) || !Printable(e.Version) {
		return false
	}
	for _, name := range []string{e.Namespace, e.Name} {
		if len(name) > maxName || !printable.Valid(name) {
			return false
		}
	}
	for _, p := range e.Paths {
		if len(p) > maxPath || !printable.Valid(p) || !canonical(p) {
			return false
		}
	}
	if !e.hasValidTarget() {
		return false
	}
	if e.Synced == "" {
		return true
	}
	_, err := time.Parse(time.RFC3339, e.Synced)
	return err == nil
}

func (e Entry) hasValidTarget() bool {
	if len(e.Versions) > maxVersions || len(e.Workloads) > maxWorkloads {
		return false
	}
	if len(e.Target) > maxText+maxName || !printable.Valid(e.Target) || !Printable(e.Incomplete) {
		return false
	}

	for path, version := range e.Versions {
		if len(path) > maxPath || !Printable(version) {
			return false
		}
	}
	return !slices.ContainsFunc(e.Workloads, func(w Workload) bool { return !w.isValid() })
}

// isValid refuses slashes, with which a workload could pass for another namespace's.
func (w Workload) isValid() bool {
	isName := func(s string) bool {
		return s != "" && len(s) <= maxName && printable.Valid(s) && !strings.ContainsAny(s, "/ ")
	}
	return isName(w.Kind) && isName(w.Name) && Printable(w.State) && Printable(w.Version)
}

// canonical says whether p could be the path of a request: none with a segment that is empty or steps up gets as far as a policy.
func canonical(p string) bool {
	for segment := range strings.SplitSeq(strings.TrimSuffix(p, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return false
		}
	}
	return true
}

// Printable says whether a text is one that people can be shown, of at most 128 bytes.
func Printable(text string) bool { return len(text) <= maxText && printable.Valid(text) }

// cost is about how many bytes of memory the resource takes.
func (r *Resource) cost() int {
	n := entryCost + len(r.Kind) + len(r.Namespace) + len(r.Name) + len(r.State) + len(r.Version) + len(r.Synced) + len(r.Reporter)
	for _, p := range r.Paths {
		n += pathCost + len(p)
	}

	n += len(r.Target) + len(r.Incomplete)
	for path, version := range r.Versions {
		n += pathCost + len(path) + len(version)
	}
	for _, w := range r.Workloads {
		n += workloadCost + len(w.Kind) + len(w.Name) + len(w.State) + len(w.Version)
	}
	return n
}

// forPath returns a copy with only the version of path, which may be empty. The other versions would reveal the names in a folder.
func (r *Resource) forPath(path string) *Resource {
	shown := *r
	shown.Versions = nil
	shown.PathVersion = r.Versions[path]
	if slices.Equal(r.Paths, []string{path}) && r.Versions == nil {
		shown.PathVersion = r.Version
	}
	return &shown
}

// Query says what is asked for. What is empty selects nothing.
type Query struct {
	Namespace string // of the server, by id
	// NamespacePath is that of Namespace. With it, Path also finds resources that spell the path from another namespace.
	NamespacePath string
	Descendants   bool   // whether those namespaces may be below Namespace
	Path          string // that the resource uses, itself or with all that is below a folder
	Prefix        string // of one of its paths
	Search        string // a part of its cluster, kind, name, paths or workloads, in any case
	Cluster       string
	Kind          string
	State         string
	Limit         int // 0: all
}

// Answer is what was found, in the order of clusters, namespaces, names and kinds.
type Answer struct {
	Resources []*Resource
	Total     int            // that the query is about
	States    map[string]int // of all that it is about, whatever its State
}

// Find answers q.
func (r *Registry) Find(q Query) Answer {
	q.Search = strings.ToLower(q.Search)
	out := Answer{States: map[string]int{}}
	now := time.Now()
	r.mu.Lock()
	for key, of := range r.reporters {
		theirs, isInScope := q.relativeTo(key.namespace, of.namespacePath)
		if !isInScope {
			continue
		}

		for _, h := range of.resources {
			if !now.Before(h.of.expires) || !theirs.about(h.Resource) {
				continue
			}
			out.States[h.State]++
			if q.State != "" && q.State != h.State {
				continue
			}

			shown := h.forPath(theirs.Path)
			if key.namespace != q.Namespace {
				shown.Paths = []string{q.Path} // the caller may not know the other namespace's secrets
				shown.Version = shown.PathVersion
			}
			out.Resources = append(out.Resources, shown)
		}
	}
	r.mu.Unlock()
	slices.SortFunc(out.Resources, func(a, b *Resource) int {
		return cmp.Or(cmp.Compare(a.Cluster, b.Cluster), cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Name, b.Name),
			cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Reporter, b.Reporter), a.Reported.Compare(b.Reported))
	})
	if out.Total = len(out.Resources); q.Limit > 0 && out.Total > q.Limit {
		out.Resources = out.Resources[:q.Limit]
	}
	return out
}

// relativeTo returns q with its Path as a reporter in another namespace spells it, such as team/secret/data/db.
func (q Query) relativeTo(namespace, namespacePath string) (_ Query, isInScope bool) {
	if namespace == q.Namespace {
		return q, true
	}
	if q.Path == "" || namespacePath == q.NamespacePath { // the same path with another ID was a deleted namespace's
		return q, false
	}
	if isDescendant := len(namespacePath) > len(q.NamespacePath); isDescendant && !q.Descendants {
		return q, false
	}

	q.Path, isInScope = strings.CutPrefix(q.NamespacePath+q.Path, namespacePath)
	return q, isInScope && q.Path != ""
}

// about says whether q is about the resource, but for its State.
func (q Query) about(r *Resource) bool {
	return (q.Cluster == "" || q.Cluster == r.Cluster) && (q.Kind == "" || q.Kind == r.Kind) &&
		(q.Path == "" || r.uses(q.Path)) &&
		(q.Prefix == "" || slices.ContainsFunc(r.Paths, func(p string) bool { return strings.HasPrefix(p, q.Prefix) })) &&
		(q.Search == "" || contains(r, q.Search))
}

// uses reports whether the resource reads path. It may read only some secrets of a folder, and Versions then names them.
func (r *Resource) uses(path string) bool {
	if slices.Contains(r.Paths, path) {
		return true
	}

	_, isListed := r.Versions[path]
	isInFolder := slices.ContainsFunc(r.Paths, func(p string) bool { return strings.HasSuffix(p, "/") && strings.HasPrefix(path, p) })
	return isInFolder && (isListed || len(r.Versions) == 0)
}

func contains(r *Resource, low string) bool {
	texts := append([]string{r.Cluster, r.Kind, r.Namespace + "/" + r.Name, r.State}, r.Paths...)
	for _, w := range r.Workloads {
		texts = append(texts, r.Namespace+"/"+w.Kind+"/"+w.Name)
	}
	return slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(strings.ToLower(text), low) })
}
