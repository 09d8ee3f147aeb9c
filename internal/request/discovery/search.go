package discovery

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

const (
	defaultLimit  = 50
	maxLimit      = 1000
	maxQueryBytes = 1024
	maxWords      = 16
	maxSearches   = 2 // concurrent searches per node, to leave CPU for other requests
	searchTimeout = 10 * time.Second
)

// SearchResults is the response of sys/internal/ui/search.
type SearchResults struct {
	Results    []Item `json:"results" help:"The results, with the best matches first."`
	Similar    []Item `json:"similar,omitempty" help:"If there are no results, the names that match with one typo in each word."`
	Total      int    `json:"total" help:"Number of matches, including those beyond the limit."`
	Incomplete bool   `json:"incomplete" help:"Whether the search skipped some names. A warning gives the reason."`

	Keys *KeyResults `json:"keys,omitempty" help:"The matches in key names, if the request asked for them."`
}

// source is one collection of one mount, as the caller sees it.
type source struct {
	call       *call.Call
	rules      []policy.Rule
	root       bool
	mount      *mount.Mounted
	collection collection
}

// searchSlots is a semaphore.
type searchSlots chan struct{}

func (slots searchSlots) search(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	query := req.Data.String("query")
	limit := req.Data.Int("limit")
	switch {
	case strings.TrimSpace(query) == "":
		return nil, engine.Invalidf("query is empty: give a part of a name")
	case len(query) > maxQueryBytes:
		return nil, engine.Invalidf("query is longer than %d bytes: search for only part of a name", maxQueryBytes)
	case len(strings.Fields(query)) > maxWords:
		return nil, engine.Invalidf("query has more than %d words: search for only part of a name", maxWords)
	case limit < 1 || limit > maxLimit:
		return nil, engine.Invalidf("limit must be between 1 and %d", maxLimit)
	}

	searchCtx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	select {
	case slots <- struct{}{}:
		defer func() { <-slots }()
	case <-searchCtx.Done():
		return nil, engine.Errorf(engine.TooMany, "too many searches are running: try again")
	}

	matches := newRanking(query, int(limit))
	withKeys := req.Data.Bool("keys")
	keys := keySearch{words: matches.words, limit: int(limit)}
	resp := &engine.Response{}
	for _, s := range sources(c) {
		rank, queue := matches.collector(s), keys.collector(s)
		err := s.visit(searchCtx, func(name string) {
			rank(name)
			if withKeys {
				queue(name)
			}
		})
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			resp.Warnings = []string{fmt.Sprintf("The search timed out while listing %s, so some names are missing. "+
				"Open a folder and filter its list instead.", s.mount.Entry.Path)}
			break
		}
		if err != nil {
			return nil, err
		}
	}

	found := matches.results()
	if withKeys {
		found.Keys = keys.run(searchCtx)
	}
	if keys.skipped > 0 {
		resp.Warnings = append(resp.Warnings, fmt.Sprintf("The keys of some secrets (%d) were not searched, so matches may be missing. "+
			`To search all keys, run "vault kv search".`, keys.skipped))
	}

	found.Incomplete = resp.Warnings != nil
	resp.Data = found
	return resp, nil
}

// sources puts KV last, so that a large mount cannot crowd out roles or use up the timeout.
func sources(c *call.Call) []source {
	var records, secrets []source
	rules, root := c.ACL.Rules()
	for _, m := range visibleMounts(c) {
		for _, coll := range collectionsOf(m) {
			s := source{call: c, rules: rules, root: root, mount: m, collection: coll}
			if coll.path == "" {
				secrets = append(secrets, s)
			} else {
				records = append(records, s)
			}
		}
	}
	return append(records, secrets...)
}

// visit calls found once for each name that the caller may know. Hidden names are never compared with the query,
// so the duration of a search can reveal their number, but not their text.
func (s source) visit(ctx context.Context, found func(name string)) error {
	usable, err := usableItems(ctx, s.call, s.rules, s.mount, s.collection)
	if err != nil {
		return err
	}

	inRules := map[string]bool{}
	for _, item := range usable {
		if !item.Wildcard && item.Name != "" {
			inRules[item.Name] = true
			found(item.Name)
		}
	}

	foundInList := func(name string) {
		if !inRules[name] {
			found(name)
		}
	}
	if lister, ok := s.mount.Engine.(engine.SecretLister); ok {
		return s.visitSecrets(ctx, lister, foundInList)
	}
	return s.visitRecords(ctx, "", foundInList)
}

func (s source) request() *engine.Request {
	return &engine.Request{
		Operation: engine.List,
		Mount:     s.mount.Mount,
		Namespace: s.call.Namespace,
		Storage:   s.call.Tx.View(s.mount.Prefix).Detach(),
	}
}
