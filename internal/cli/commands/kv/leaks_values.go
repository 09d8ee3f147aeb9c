package kv

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/credential"
	"github.com/strongroom/strongroom/internal/cli/commands/kv/scan"
)

// valueFilter says which values are worth searching for.
type valueFilter struct {
	minLength     int
	includePublic bool
	ignored       cli.Values // path#key
}

func (f valueFilter) isShort(text string) bool {
	return len(strings.Join(strings.Fields(text), "")) < f.minLength || !scan.CanFind(text)
}

// valueOrigin is where a value is stored. If several versions have it under one key, this is the newest.
type valueOrigin struct {
	secret    *cli.KVPath
	key       string
	version   int64 // 0 in KV version 1
	isCurrent bool
}

// valueCounts counts what was read, and what was left out without making the search incomplete.
type valueCounts struct {
	Secrets         int `json:"secrets"`
	Values          int `json:"values"`
	ShortValues     int `json:"short_values"`
	PublicValues    int `json:"public_values"`
	IgnoredValues   int `json:"ignored_values"`
	DeletedVersions int `json:"deleted_versions"`
	DeniedFolders   int `json:"denied_folders"`
	DeniedSecrets   int `json:"denied_secrets"`
	DeniedHistories int `json:"denied_version_histories"`
}

// knownValues are the values to search for.
type knownValues struct {
	kv     *kvClient
	filter valueFilter

	texts     []string
	origins   [][]valueOrigin // of each text
	positions map[string]int  // in texts
	existing  []cli.KVPath    // the secrets that were read
	counts    valueCounts
	gaps      []error
}

func newKnownValues(kv *kvClient, filter valueFilter) *knownValues {
	return &knownValues{kv: kv, filter: filter, positions: map[string]int{}}
}

// load reads all versions of the secrets below paths. Without paths, it reads all that the caller can.
func (v *knownValues) load(ctx context.Context, paths []string, namespace string) error {
	scope := newScope(v.kv)
	if len(paths) == 0 {
		if err := scope.addReadable(ctx, namespace); err != nil {
			return err
		}
	}

	var roots []cli.KVPath
	for _, path := range paths {
		root, err := v.kv.locate(ctx, "", path)
		if err != nil {
			return err
		}
		if err := scope.addPath(ctx, root, strings.HasSuffix(path, "/")); err != nil {
			return err
		}
		roots = append(roots, root)
	}
	v.gaps = scope.allGaps()
	v.counts.DeniedFolders = scope.count(folderDenied)

	if err := v.readSecrets(ctx, scope.sortedSecrets()); err != nil {
		return err
	}

	// Otherwise, a typing error or a lost permission would turn a hook off.
	for _, root := range roots {
		if !slices.ContainsFunc(v.existing, func(p cli.KVPath) bool { return root.Equals(p) || root.Contains(p) }) {
			v.gaps = append(v.gaps, fmt.Errorf("the token can read no secret at %s: check -path and the token's policies", root))
		}
	}
	if len(v.texts) == 0 {
		v.gaps = append(v.gaps, errNoValues)
	}
	return nil
}

var errNoValues = errors.New("there is no value to search for: check the namespace and the token's policies, or pass -path")

// secretVersions is what was read of a secret.
type secretVersions struct {
	path     cli.KVPath
	versions []secretVersion // newest first
}

type secretVersion struct {
	number    int64
	isDeleted bool
	parts     []keyedPart
}

type keyedPart struct {
	key string
	credential.Part
}

func (v *knownValues) readSecrets(ctx context.Context, secrets []cli.KVPath) error {
	byName := map[string]cli.KVPath{}
	names := make([]string, len(secrets))
	for i, secret := range secrets {
		names[i] = secret.Name()
		byName[names[i]] = secret
	}

	done := 0
	read := func(name string) (secretVersions, error) { return v.readVersions(ctx, byName[name]) }
	return forEachPath(ctx, names, read, func(secret secretVersions, err error) {
		done++
		v.kv.status.Set(fmt.Sprintf("Reading: %d of %s", done, cli.CountOf(len(names), "secret")))
		v.add(secret)

		switch {
		case err == nil:
		case !isPathDenied(err):
			v.gaps = append(v.gaps, fmt.Errorf("cannot read %s: %w", secret.path, err))
		case len(secret.versions) == 0:
			v.counts.DeniedSecrets++
		default: // a policy forbids the parameter "version"
			v.counts.DeniedHistories++
		}
	})
}

// readVersions counts down from the current version to the first one that is no longer kept. So it needs no access to the metadata.
func (v *knownValues) readVersions(ctx context.Context, path cli.KVPath) (secretVersions, error) {
	secret := secretVersions{path: path}
	var query url.Values
	for {
		response, err := v.kv.get(ctx, path.APIPath("data"), query)
		if err != nil || response == nil {
			return secret, err
		}
		if !path.V2 {
			secret.versions = []secretVersion{{parts: partsOf(secret.path, response)}}
			return secret, nil
		}

		data, _ := response["data"].(map[string]any)
		metadata, _ := response["metadata"].(map[string]any)
		version, _ := metadata["version"].(json.Number)
		number, err := version.Int64()
		isOtherVersion := query != nil && query.Get("version") != version.String() // a proxy dropped the query
		if err != nil || isOtherVersion {
			return secret, errNotKVResponse
		}

		secret.versions = append(secret.versions, secretVersion{number, data == nil, partsOf(secret.path, data)})
		if number <= 1 {
			return secret, nil
		}
		query = url.Values{"version": {strconv.FormatInt(number-1, 10)}}
	}
}

func partsOf(secret cli.KVPath, data map[string]any) (parts []keyedPart) {
	suffix := ""
	if strings.HasSuffix(strings.ToLower(secret.Key), "passwords") { // its keys name systems or users
		suffix = "_password"
	}

	for _, key := range cli.SortedKeys(data) {
		for _, part := range credential.Split(key+suffix, data[key]) {
			parts = append(parts, keyedPart{key, part})
		}
	}
	return parts
}

func (v *knownValues) add(secret secretVersions) {
	if len(secret.versions) == 0 {
		return
	}
	path := secret.path
	v.existing = append(v.existing, path)
	v.counts.Secrets++

	seen := map[keyedPart]bool{}
	for i, version := range secret.versions {
		if version.isDeleted {
			v.counts.DeletedVersions++
		}

		for _, part := range version.parts {
			switch {
			case seen[part]:
			case slices.Contains(v.filter.ignored, path.Name()+"#"+part.key):
				v.counts.IgnoredValues++
			case v.filter.isShort(part.Text):
				v.counts.ShortValues++
			case part.IsPublic && !v.filter.includePublic:
				v.counts.PublicValues++
			default:
				v.addValue(part.Text, valueOrigin{&path, part.key, version.number, i == 0})
			}
			seen[part] = true
		}
	}
}

func (v *knownValues) addValue(text string, origin valueOrigin) {
	position, isKnown := v.positions[text]
	if !isKnown {
		position = len(v.texts)
		v.positions[text] = position
		v.texts = append(v.texts, text)
		v.origins = append(v.origins, nil)
		v.counts.Values++
	}
	v.origins[position] = append(v.origins[position], origin)
}
