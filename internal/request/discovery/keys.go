package discovery

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

const (
	// Each secret costs a read from storage, and the user is waiting for the other results too.
	maxKeySearchSecrets = 50_000
	keySearchTimeout    = 2 * time.Second

	maxKeysPerMatch = 5
	maxKeyRunes     = 200
)

// KeyResults is the part of a search's response that is about key names.
type KeyResults struct {
	Results []KeyMatch `json:"results" help:"Secrets that match only with a key's name. Those with a key that equals a word come first."`
	Total   int        `json:"total" help:"Number of such secrets, including those beyond the limit."`
	Denied  bool       `json:"denied" help:"Whether the search skipped secrets whose keys the token may not read."`
}

// KeyMatch is a secret with matching keys.
type KeyMatch struct {
	Item
	Keys []string `json:"keys" help:"Up to 5 matching key names, each cut to 200 characters."`
}

// keyLister is a KV engine.
type keyLister interface {
	KeyNames(ctx context.Context, req *engine.Request, path string) ([]string, error)
}

// keySearch matches the key names of secrets that the search for names has visited.
type keySearch struct {
	words []string
	limit int

	queue   []queuedSecret
	denied  bool
	skipped int // secrets that the caller may read, but that were not searched
}

type queuedSecret struct {
	source *source
	lister keyLister
	name   string
	words  []string // those that the secret's path lacks
}

// collector returns a callback that queues the secrets of s, unless they already match by name.
func (k *keySearch) collector(s source) func(name string) {
	lister, ok := s.mount.Engine.(keyLister)
	if !ok {
		return func(string) {}
	}

	return func(name string) {
		if strings.HasSuffix(name, "/") {
			return
		}

		path := strings.ToLower(s.mount.Entry.Path + name)
		missing := slices.DeleteFunc(slices.Clone(k.words), func(word string) bool { return inPathOrKind(word, path, s.collection.kind) })
		switch {
		case len(missing) == 0:
		case !s.maySeeKeys(name):
			k.denied = true
		case len(k.queue) == maxKeySearchSecrets:
			k.skipped++
		default:
			k.queue = append(k.queue, queuedSecret{&s, lister, strings.Clone(name), missing})
		}
	}
}

// maySeeKeys reports whether the caller may send a request that shows the secret's key names.
func (s source) maySeeKeys(name string) bool {
	mayRead := func(section string) bool {
		path := s.mount.Entry.Path + section + name
		return call.Target{Operation: engine.Read, Path: path, Canonical: path}.AllowsPlain(s.call.ACL, s.call.Prefix)
	}

	data, _ := kvSections(s.mount)
	if mayRead(data) {
		return true
	}
	hasSubkeys := data != "" // in version 1, subkeys/ would be a folder
	return hasSubkeys && mayRead("subkeys/")
}

// run searches the queued secrets. It skips one that it cannot load, so that a damaged record does not break every search.
func (k *keySearch) run(ctx context.Context) *KeyResults {
	ctx, cancel := context.WithTimeout(ctx, keySearchTimeout)
	defer cancel()

	var exact, partial []KeyMatch
	for i, secret := range k.queue {
		if ctx.Err() != nil {
			k.skipped += len(k.queue) - i
			break
		}

		names, err := secret.lister.KeyNames(ctx, secret.source.request(), secret.name)
		if err != nil {
			k.skipped++
			continue
		}

		keys, isExact := matchKeys(names, secret.words)
		if len(keys) == 0 {
			continue
		}

		match := KeyMatch{secret.source.collection.item(secret.source.mount, secret.name), keys}
		if isExact {
			exact = append(exact, match)
		} else {
			partial = append(partial, match)
		}
	}

	all := append([]KeyMatch{}, slices.Concat(exact, partial)...)
	return &KeyResults{Results: all[:min(len(all), k.limit)], Total: len(all), Denied: k.denied}
}

// matchKeys returns some names that contain all words. If one equals a word, it comes first, and isExact is true.
func matchKeys(names, words []string) (keys []string, isExact bool) {
	for _, name := range names {
		lower := strings.ToLower(name)
		if slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(lower, word) }) {
			continue
		}

		key := fmt.Sprintf("%.*s", maxKeyRunes, name)
		switch {
		case slices.Contains(keys, key): // nested objects can repeat a name
		case slices.Contains(words, lower):
			keys = slices.Insert(keys, 0, key)
			isExact = true
		default:
			keys = append(keys, key)
		}
		keys = keys[:min(len(keys), maxKeysPerMatch)]
	}
	return keys, isExact
}
