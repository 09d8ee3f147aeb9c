package kv

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
)

// versionKeys describes one version of a secret, without its values.
type versionKeys struct {
	found     bool // false if the secret or version never existed, or is no longer kept
	number    int64
	created   time.Time
	destroyed bool
	digests   map[string]keyDigest // nil if the version is deleted or destroyed
	hasValues bool                 // false if the token may read only the names of the keys
}

type keyDigest struct {
	shown string            // the key, as it may be printed
	sum   [sha256.Size]byte // of the value
}

func (v versionKeys) shownKeys() (keys []string) {
	for _, key := range cli.SortedKeys(v.digests) {
		keys = append(keys, v.digests[key].shown)
	}
	return keys
}

// readKeys reads a version, where 0 is the current one. If the token may not read the data, it tries the names of the keys.
func (k *kvClient) readKeys(ctx context.Context, path cli.KVPath, number int64) (versionKeys, error) {
	if !path.V2 {
		data, err := k.get(ctx, path.APIPath("data"), nil)
		return versionKeys{found: data != nil, digests: digestsOf(data), hasValues: true}, err
	}

	var query url.Values
	if number > 0 {
		query = url.Values{"version": {strconv.FormatInt(number, 10)}}
	}
	section := "data"
	response, err := k.get(ctx, path.APIPath(section), query)
	if isPathDenied(err) {
		dataErr := err
		section = "subkeys"
		response, err = k.get(ctx, path.APIPath(section), query)
		if isPathDenied(err) {
			return versionKeys{}, dataErr
		}
	}
	if err != nil || response == nil {
		return versionKeys{}, err
	}

	var metadata struct {
		Version   int64     `json:"version"`
		Created   time.Time `json:"created_time"`
		Destroyed bool      `json:"destroyed"`
	}
	err = cli.Decode(response["metadata"], &metadata)
	isOtherVersion := number > 0 && metadata.Version != number // a proxy dropped the query
	if err != nil || isOtherVersion {
		return versionKeys{}, errNotKVResponse
	}

	data, _ := response[section].(map[string]any)
	return versionKeys{
		found:     true,
		number:    metadata.Version,
		created:   metadata.Created,
		destroyed: metadata.Destroyed,
		digests:   digestsOf(data),
		hasValues: section == "data",
	}, nil
}

// digestsOf lets a long history be compared in little memory.
func digestsOf(data map[string]any) map[string]keyDigest {
	if data == nil {
		return nil
	}

	digests := map[string]keyDigest{}
	for key, value := range data {
		encoded, _ := json.Marshal(value) // it was decoded from JSON
		digests[key] = keyDigest{cli.ShownKey(key, value), sha256.Sum256(encoded)}
	}
	return digests
}

// keyChanges names the keys that differ between two versions.
type keyChanges struct {
	Added   []string `json:"added"`
	Changed []string `json:"changed"`
	Removed []string `json:"removed"`
	// ValuesCompared is false if Changed may lack keys, because the token may not read the values.
	ValuesCompared bool `json:"values_compared"`
}

func changesBetween(before, after versionKeys) keyChanges {
	changes := keyChanges{Added: []string{}, Changed: []string{}, Removed: []string{}}
	changes.ValuesCompared = before.digests == nil || (before.hasValues && after.hasValues)

	for _, key := range sortedUnion(cli.SortedKeys(before.digests), cli.SortedKeys(after.digests)) {
		old, wasThere := before.digests[key]
		current, isThere := after.digests[key]
		switch {
		case !wasThere:
			changes.Added = append(changes.Added, current.shown)
		case !isThere:
			changes.Removed = append(changes.Removed, old.shown)
		case changes.ValuesCompared && old.sum != current.sum:
			changes.Changed = append(changes.Changed, old.shown)
		}
	}
	return changes
}

func (k keyChanges) isEmpty() bool { return len(k.Added)+len(k.Changed)+len(k.Removed) == 0 }

// String returns text such as "added NEW, removed 3 keys (A, B, C)".
func (k keyChanges) String() string {
	var parts []string
	add := func(verb string, keys []string) {
		if len(keys) > 0 {
			parts = append(parts, verb+" "+describeKeys(keys))
		}
	}
	add("added", k.Added)
	add("changed", k.Changed)
	add("removed", k.Removed)

	switch {
	case !k.ValuesCompared:
		parts = append(parts, "values not compared")
	case len(parts) == 0:
		return "no changes"
	}
	return strings.Join(parts, ", ")
}

// describeKeys names the first few keys, so that a summary fits on a line.
func describeKeys(keys []string) string {
	const maxNames = 5
	var names []string
	for _, key := range keys[:min(len(keys), maxNames)] {
		names = append(names, cli.NameFormat(cli.VisibleName).On(true)(key))
	}

	switch {
	case len(keys) == 0:
		return "no keys"
	case len(keys) <= 2:
		return strings.Join(names, " and ")
	case len(keys) > maxNames:
		names = append(names, "...")
	}
	return fmt.Sprintf("%d keys (%s)", len(keys), strings.Join(names, ", "))
}
