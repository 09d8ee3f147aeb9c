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

	mu       sync.Mutex
	report   *takeover.Report
	reported map[string]bool // paths in report.Lost
	writes   int             // of this look
	states   map[string]syncState
	events   *eventQueue

	parameterCache sync.Map // by path: the parameters that the new server knows there
	replaced       sync.Map // paths of the policies whose text on the new server this process has replaced
}

// syncState is what the last look has found at a path of the old server.
type syncState struct {
	sum     [sha256.Size]byte
	created string // of a secret of version 2, as its last version
	version int64
}

// maxParallel is how many secrets are under way at once.
const maxParallel = 8

// New prepares a copy.
func New(c Config) *Mirror {
	return &Mirror{Config: c, states: map[string]syncState{}, events: newEventQueue()}
}

// Run copies everything once, and with an Interval goes on until ctx ends. The report is that of the last look that was whole.
func (m *Mirror) Run(ctx context.Context) (*takeover.Report, error) {
	var last *takeover.Report
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	for {
		if m.Interval > 0 {
			m.subscribe(ctx)
		}
		start := time.Now()
		report, err := m.fullSync(ctx)
		switch {
		case ctx.Err() != nil && last != nil:
			return last, nil
		case err != nil && last == nil:
			return nil, err
		case m.Interval == 0:
			return report, nil
		case err != nil:
			m.Say(fmt.Sprintf("%s: sync failed and will be retried: %s", start.Format(time.TimeOnly), summarizeError(err)))
		default:
			m.Say(fmt.Sprintf("%s: %s", start.Format(time.TimeOnly), m.summarizeSync(last == nil)))
			last = report
		}
		if m.followEvents(ctx); ctx.Err() != nil {
			return last, nil
		}
	}
}

// summarizeSync says what a look has done.
func (m *Mirror) summarizeSync(first bool) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.writes == 0 && !first {
		return "nothing had changed"
	}
	return fmt.Sprintf("%d writes; now following changes", m.writes)
}

// fullSync compares everything, and copies what differs.
func (m *Mirror) fullSync(ctx context.Context) (*takeover.Report, error) {
	m.mu.Lock()
	m.report, m.reported, m.writes = takeover.NewReport(false), map[string]bool{}, 0
	m.mu.Unlock()
	if _, err := m.From.Auth().Token().LookupSelfWithContext(ctx); err != nil {
		return nil, fmt.Errorf("cannot look up the token on the old server: %w", err)
	}
	if err := m.syncNamespace(ctx, "", newRestrictions()); err != nil {
		return nil, err
	}
	m.reportLoss("auth/token/", "tokens and leases cannot be read; clients must log in again")
	slices.SortFunc(m.report.Mounts, func(a, b takeover.Mount) int { return strings.Compare(a.Path, b.Path) })
	return m.report, nil
}

// syncNamespace copies the namespace at below, seen from those of the two clients, with all below it. mfa are the restrictions of the namespaces above.
// Restrictions come before what they restrict, so that no login ever works without them.
func (m *Mirror) syncNamespace(ctx context.Context, nsPath string, mfa *restrictions) error {
	r := &namespaceCopy{
		Mirror: m, path: nsPath, from: clientInNamespace(m.From, nsPath), to: clientInNamespace(m.To, nsPath), accessors: map[string]string{}, identityIDs: map[string]string{},
		missing: newRestrictions(), mfa: &restrictions{all: mfa.all, methods: maps.Clone(mfa.methods), identities: maps.Clone(mfa.identities)},
	}
	mounts, err := enableMounts(ctx, r)
	if err != nil {
		return err
	}
	access := accessCopy{r}
	steps := []func(context.Context) error{access.copyPolicies, access.checkSentinel, mfaCopy{r, mounts}.checkEnforcements, identityCopy{r}.copyIdentities}
	for _, mount := range mounts {
		steps = append(steps, mount.copy)
	}
	for _, step := range append(steps, oidcCopy{r}.copyOIDC, access.reportMFAMethods, r.syncChildNamespaces, clusterCopy{r}.copyClusterSettings) {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// syncChildNamespaces copies those below r.
func (r *namespaceCopy) syncChildNamespaces(ctx context.Context) error {
	children, err := list(ctx, r.from, "sys/namespaces")
	if err != nil && !isNotConfigured(err) {
		r.reportLoss("sys/namespaces", "cannot list it on the old server: "+summarizeError(err))
	}
	reportTargetOnly(ctx, r, err == nil, "sys/namespaces/", children)
	for _, child := range children {
		apiPath := "sys/namespaces/" + strings.Trim(child, "/")
		data, err := r.readSource(ctx, apiPath)
		if err != nil {
			return err
		}
		if !r.writeOrReport(ctx, apiPath, withoutNils(map[string]any{"custom_metadata": data["custom_metadata"]})) {
			continue
		}
		if err := r.Mirror.syncNamespace(ctx, r.path+child, r.mfa); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// clientInNamespace is client in a namespace below its own.
func clientInNamespace(client *api.Client, nsPath string) *api.Client {
	if nsPath == "" {
		return client
	}
	return client.WithNamespace(path.Join(client.Namespace(), nsPath))
}

// namespaceCopy is one namespace of both servers.
type namespaceCopy struct {
	*Mirror
	path        string // from the namespace where the copy begins; "" or with a slash at its end
	from, to    *api.Client
	accessors   map[string]string // of mounts: those there, and here
	identityIDs map[string]string // the same of the IDs of entities and groups
	missing     *restrictions     // of this namespace
	mfa         *restrictions     // of enforcements, which also apply to the namespaces below
}

// reportOnce adds an entry to the report, unless that has the same path and text.
func (m *Mirror) reportOnce(add func(r *takeover.Report, apiPath, text string), apiPath, text string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if key := apiPath + "\n" + text; !m.reported[key] {
		m.reported[key] = true
		add(m.report, apiPath, text)
	}
}

func (m *Mirror) reportLoss(apiPath, reason string) {
	m.reportOnce((*takeover.Report).Lose, apiPath, reason)
}
func (r *namespaceCopy) reportLoss(apiPath, reason string) {
	r.Mirror.reportLoss(r.path+apiPath, reason)
}
func (r *namespaceCopy) alert(apiPath, reason string) {
	r.reportOnce((*takeover.Report).Alert, r.path+apiPath, reason)
}
func (r *namespaceCopy) note(apiPath, text string) {
	r.reportOnce((*takeover.Report).Note, r.path+apiPath, text)
}

// countWrite counts a write.
func (m *Mirror) countWrite() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.writes++
}

func (m *Mirror) countObject(what string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.report.Counts[what]++
}

// stateOf is that of a value, which JSON can have.
func stateOf(value any) syncState {
	encoded, _ := json.Marshal(value)
	return syncState{sum: sha256.Sum256(encoded)}
}

// updateState says whether a path has another value now than at the last look, and remembers the present one.
func (r *namespaceCopy) updateState(apiPath string, current syncState) (changed bool, previous syncState) {
	previous = r.lastState(apiPath)
	r.saveState(apiPath, current)
	return previous.sum != current.sum, previous
}

// lastState is what the last look has found at a path; the zero state: nothing.
func (r *namespaceCopy) lastState(apiPath string) syncState {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.states[r.path+apiPath]
}

// saveState keeps what a path has for the next look.
func (r *namespaceCopy) saveState(apiPath string, current syncState) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if current == (syncState{}) {
		delete(r.states, r.path+apiPath)
		return
	}
	r.states[r.path+apiPath] = current
}

// clearState has the next look copy a path again.
func (r *namespaceCopy) clearState(apiPath string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.states, r.path+apiPath)
}

// slashNames matches the prefixes below which a slash is part of a name.
var slashNames = regexp.MustCompile(`^(identity/(entity|group)/name|auth/.+/(groups|users))/$`)

// takeDeleted is what an earlier look has copied below prefix, and what is no more among names: its paths, and what was copied.
func (r *namespaceCopy) takeDeleted(prefix string, names []string) map[string]syncState {
	exists := make(map[string]bool, len(names))
	for _, name := range names {
		exists[name] = true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	found := map[string]syncState{}
	for apiPath, copied := range r.states {
		rest, ok := strings.CutPrefix(apiPath, r.path+prefix)
		owner, _, nested := strings.Cut(rest, "/")
		if !ok || exists[rest] || nested && exists[owner] && !slashNames.MatchString(prefix) { // a role has more below it
			continue
		}
		found[prefix+rest] = copied
		delete(r.states, apiPath)
	}
	return found
}

// forEachParallel calls do for all names, some at once.
func forEachParallel(ctx context.Context, names []string, fn func(context.Context, string) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallel)
	for _, name := range names {
		group.Go(func() error {
			if err := ctx.Err(); err != nil {
				return err
			}
			return fn(ctx, name)
		})
	}
	return group.Wait()
}
