// Package mirror copies one server to another through the API that both have, and
// goes on copying what changes. It takes what the token of the old server may read,
// and says path by path what that API does not give.
//
// It remembers nothing outside of its process: it compares the two servers, and
// copies where they differ. So whoever starts it again goes on where it was.
package mirror

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/vault/api"
	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/engine/takeover"
)

// Config says what is copied where.
type Config struct {
	From, To *api.Client
	Interval time.Duration     // between two looks at everything; 0: one look
	Say      func(text string) // tells a person how it goes
}

// Mirror is one copy under way.
type Mirror struct {
	Config

	mu     sync.Mutex
	report *takeover.Report
	lost   map[string]bool // paths in report.Lost
	writes int             // of this look
	known  map[string]state
	news   *news

	described sync.Map // by path: the parameters that the new server knows there
	replaced  sync.Map // paths of the policies whose text on the new server this process has replaced
}

// state is what the last look has found at a path of the old server.
type state struct {
	sum     [sha256.Size]byte
	created string // of a secret of version 2, as its last version
	version int64
}

// parallel is how many secrets are under way at once.
const parallel = 8

// New prepares a copy.
func New(c Config) *Mirror { return &Mirror{Config: c, known: map[string]state{}, news: newNews()} }

// Run copies everything once, and with an Interval goes on until ctx ends. The report is that of the last look that was whole.
func (m *Mirror) Run(ctx context.Context) (*takeover.Report, error) {
	var last *takeover.Report
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for {
		if m.Interval > 0 {
			m.listen(ctx)
		}
		began := time.Now()
		report, err := m.look(ctx)
		switch {
		case ctx.Err() != nil && last != nil:
			return last, nil
		case err != nil && last == nil:
			return nil, err
		case m.Interval == 0:
			return report, nil
		case err != nil:
			m.Say(fmt.Sprintf("%s: the next look tries again: %s", began.Format(time.TimeOnly), short(err)))
		default:
			m.Say(fmt.Sprintf("%s: %s", began.Format(time.TimeOnly), m.describe(last == nil)))
			last = report
		}
		if m.follow(ctx); ctx.Err() != nil {
			return last, nil
		}
	}
}

// describe says what a look has done.
func (m *Mirror) describe(first bool) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writes == 0 && !first {
		return "nothing had changed"
	}
	return fmt.Sprintf("%d writes; now following changes", m.writes)
}

// look compares everything, and copies what differs.
func (m *Mirror) look(ctx context.Context) (*takeover.Report, error) {
	m.mu.Lock()
	m.report, m.lost, m.writes = takeover.NewReport(false), map[string]bool{}, 0
	m.mu.Unlock()
	if _, err := m.From.Auth().Token().LookupSelfWithContext(ctx); err != nil {
		return nil, fmt.Errorf("the old server does not take the token: %w", err)
	}
	if err := m.realm(ctx, "", newRestrictions()); err != nil {
		return nil, err
	}
	m.lose("auth/token/", "tokens and leases cannot be read: clients log in again")
	slices.SortFunc(m.report.Mounts, func(a, b takeover.Mount) int { return strings.Compare(a.Path, b.Path) })
	return m.report, nil
}

// realm copies the namespace at below, seen from those of the two clients, with all below it. mfa are the restrictions of the namespaces above.
// Restrictions come before what they restrict, so that no login ever works without them.
func (m *Mirror) realm(ctx context.Context, below string, mfa *restrictions) error {
	r := &realm{
		Mirror: m, path: below, from: inside(m.From, below), to: inside(m.To, below), accessors: map[string]string{}, entities: map[string]string{},
		missing: newRestrictions(), mfa: &restrictions{all: mfa.all, methods: maps.Clone(mfa.methods), identities: maps.Clone(mfa.identities)},
	}
	mounts, err := enableMounts(ctx, r)
	if err != nil {
		return err
	}
	access := accessCopy{r}
	parts := []func(context.Context) error{access.policies, access.sentinel, mfaCopy{r, mounts}.enforcements, identityCopy{r}.identities}
	for _, mount := range mounts {
		parts = append(parts, mount.copy)
	}
	for _, part := range append(parts, oidcCopy{r}.oidc, access.mfaMethods, r.namespaces, clusterCopy{r}.cluster) {
		if err := part(ctx); err != nil {
			return err
		}
	}
	return nil
}

// namespaces copies those below r.
func (r *realm) namespaces(ctx context.Context) error {
	children, err := list(ctx, r.from, "sys/namespaces")
	if err != nil && !unset(err) {
		r.lose("sys/namespaces", "the old server does not list it: "+short(err))
	}
	leftovers(ctx, r, err == nil, "sys/namespaces/", children)
	for _, child := range children {
		at := "sys/namespaces/" + strings.Trim(child, "/")
		data, err := r.source(ctx, at)
		if err != nil {
			return err
		}
		if !r.put(ctx, at, given(map[string]any{"custom_metadata": data["custom_metadata"]})) {
			continue
		}
		if err := r.Mirror.realm(ctx, r.path+child, r.mfa); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// inside is client in a namespace below its own.
func inside(client *api.Client, below string) *api.Client {
	if below == "" {
		return client
	}
	return client.WithNamespace(path.Join(client.Namespace(), below))
}

// realm is one namespace of both servers.
type realm struct {
	*Mirror
	path      string // from the namespace where the copy begins; "" or with a slash at its end
	from, to  *api.Client
	accessors map[string]string // of mounts: those there, and here
	entities  map[string]string // the same of the IDs of entities and groups
	missing   *restrictions     // of this namespace
	mfa       *restrictions     // of enforcements, which also apply to the namespaces below
}

// once adds an entry to the report, unless that has the same path and text.
func (m *Mirror) once(add func(r *takeover.Report, at, text string), at, text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if key := at + "\n" + text; !m.lost[key] {
		m.lost[key] = true
		add(m.report, at, text)
	}
}

func (m *Mirror) lose(at, reason string) { m.once((*takeover.Report).Lose, at, reason) }
func (r *realm) lose(at, reason string)  { r.Mirror.lose(r.path+at, reason) }
func (r *realm) alert(at, reason string) { r.once((*takeover.Report).Alert, r.path+at, reason) }
func (r *realm) note(at, text string)    { r.once((*takeover.Report).Note, r.path+at, text) }

// wrote counts a write.
func (m *Mirror) wrote() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writes++
}

func (m *Mirror) count(what string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.report.Counts[what]++
}

// stateOf is that of a value, which JSON can have.
func stateOf(value any) state {
	text, _ := json.Marshal(value)
	return state{sum: sha256.Sum256(text)}
}

// fresh says whether a path has another value now than at the last look, and remembers the present one.
func (r *realm) fresh(at string, now state) (changed bool, before state) {
	before = r.before(at)
	r.remember(at, now)
	return before.sum != now.sum, before
}

// before is what the last look has found at a path; the zero state: nothing.
func (r *realm) before(at string) state {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.known[r.path+at]
}

// remember keeps what a path has for the next look.
func (r *realm) remember(at string, now state) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if now == (state{}) {
		delete(r.known, r.path+at)
		return
	}
	r.known[r.path+at] = now
}

// forget has the next look copy a path again.
func (r *realm) forget(at string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.known, r.path+at)
}

// slashNames matches the prefixes below which a slash is part of a name.
var slashNames = regexp.MustCompile(`^(identity/(entity|group)/name|auth/.+/(groups|users))/$`)

// gone is what an earlier look has copied below prefix, and what is no more among names: its paths, and what was copied.
func (r *realm) gone(prefix string, names []string) map[string]state {
	exists := make(map[string]bool, len(names))
	for _, name := range names {
		exists[name] = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	found := map[string]state{}
	for at, copied := range r.known {
		rest, ok := strings.CutPrefix(at, r.path+prefix)
		owner, _, part := strings.Cut(rest, "/")
		if !ok || exists[rest] || part && exists[owner] && !slashNames.MatchString(prefix) { // a role has more below it
			continue
		}
		found[prefix+rest] = copied
		delete(r.known, at)
	}
	return found
}

// each calls do for all names, some at once.
func each(ctx context.Context, names []string, do func(context.Context, string) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(parallel)
	for _, name := range names {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return do(ctx, name)
		})
	}
	return group.Wait()
}
