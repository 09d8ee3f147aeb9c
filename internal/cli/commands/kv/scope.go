package kv

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/cli"
)

// kvScope collects the secrets that kv leaks and kv search cover.
//
// A folder that the caller can neither list nor read is outside the scope, as with a policy for one application.
// A folder that the caller can read but not list is a gap: it may have values that the search should have found.
type kvScope struct {
	kv        *kvClient
	namesOnly bool                // reads no data, so it finds no gaps
	secrets   map[cli.KVPath]bool // false if only a policy names the secret, which then may not exist

	mu      sync.Mutex
	folders map[cli.KVPath]folderAccess // those that were tried
	gaps    []error
}

type folderAccess int

const (
	folderListed folderAccess = iota
	folderDenied
	folderIsGap
)

func newScope(kv *kvClient) *kvScope {
	return &kvScope{kv: kv, secrets: map[cli.KVPath]bool{}, folders: map[cli.KVPath]folderAccess{}}
}

func (s *kvScope) sortedSecrets() []cli.KVPath {
	return slices.SortedFunc(maps.Keys(s.secrets), func(a, b cli.KVPath) int { return strings.Compare(a.Name(), b.Name()) })
}

func (s *kvScope) count(want folderAccess) (n int) {
	for _, access := range s.folders {
		if access == want {
			n++
		}
	}
	return n
}

// addPath adds what a -path names. Unless it ends with a slash, that may be both a folder and a secret.
func (s *kvScope) addPath(ctx context.Context, path cli.KVPath, isFolder bool) error {
	_, wasTried := s.folders[path]
	if err := s.addFolder(ctx, path); err != nil {
		return err
	}
	if isFolder || path.Key == "" {
		return nil
	}

	data, err := s.kv.get(ctx, path.APIPath("data"), nil)
	if err != nil && !isPathDenied(err) {
		return cli.APIError("Error reading "+path.String(), err)
	}
	if data == nil {
		return nil
	}

	s.secrets[path] = true
	if !wasTried && s.folders[path] != folderListed { // the user meant the secret
		delete(s.folders, path)
	}
	return nil
}

// addReadable adds all KV mounts.
func (s *kvScope) addReadable(ctx context.Context, namespace string) error {
	mounts, err := s.kvMounts(ctx)
	if err != nil {
		return err
	}
	return s.addReadableBelow(ctx, mounts, namespace)
}

// addReadableBelow adds folders. Below one that the caller cannot list, it starts again at the paths that the policies name.
func (s *kvScope) addReadableBelow(ctx context.Context, roots []cli.KVPath, namespace string) error {
	for _, root := range roots {
		if err := s.addFolder(ctx, root); err != nil {
			return err
		}
	}
	if s.count(folderListed) == len(s.folders) {
		return nil
	}

	acl, err := s.kv.get(ctx, "sys/internal/ui/resultant-acl", nil)
	if isPathDenied(err) && s.namesOnly {
		return nil
	}
	if isPathDenied(err) {
		s.gaps = append(s.gaps, errors.New("cannot tell what the token may read in the folders that it cannot list: "+
			"give it the default policy, or pass -path"))
		return nil
	}
	if err != nil {
		return cli.APIError("Error reading the token's permissions", err)
	}

	for _, root := range roots {
		if err := s.addRules(ctx, root, acl, namespace); err != nil {
			return err
		}
	}
	return nil
}

// addRules adds what the rules of the caller's policies name below root.
func (s *kvScope) addRules(ctx context.Context, root cli.KVPath, acl map[string]any, namespace string) error {
	for _, key := range s.allowedKeys(acl["exact_paths"], root, namespace) {
		folder, isFolder := strings.CutSuffix(key, "/")
		if !isFolder || !s.namesOnly {
			s.addSecret(root, key)
		} else if err := s.addFolder(ctx, root.Child(folder)); err != nil {
			return err
		}
	}

	for _, pattern := range s.allowedKeys(acl["glob_paths"], root, namespace) {
		if err := s.addPattern(ctx, root, pattern); err != nil {
			return err
		}
	}
	return nil
}

// addSecret adds the secret that a rule names, unless it names a folder.
func (s *kvScope) addSecret(mount cli.KVPath, key string) {
	_, isKnown := s.secrets[mount.Child(key)]
	if key != "" && !strings.HasSuffix(key, "/") && !isKnown {
		s.secrets[mount.Child(key)] = false
	}
}

func (s *kvScope) kvMounts(ctx context.Context) ([]cli.KVPath, error) {
	data, err := s.kv.get(ctx, "sys/internal/ui/mounts", nil)
	if err != nil {
		return nil, cli.APIError("Error listing the engines", err)
	}

	var mounts []cli.KVPath
	engines, _ := data["secret"].(map[string]any)
	for _, path := range cli.SortedKeys(engines) {
		engine, _ := engines[path].(map[string]any)
		if engine["type"] == "kv" || engine["type"] == "generic" { // a read from another engine could issue credentials
			mount := cli.MountOf(engine)
			mount.Mount = path
			mounts = append(mounts, mount)
		}
	}
	return mounts, nil
}

// allowedKeys returns the paths of the rules that reveal secrets below root, relative to it.
func (s *kvScope) allowedKeys(rules any, root cli.KVPath, namespace string) []string {
	keys := ruleKeys(rules, root.APIPath("data"), "read", namespace)
	if s.namesOnly {
		keys = append(keys, ruleKeys(rules, root.APIPath("metadata"), "list", namespace)...)
	}
	return keys
}

// ruleKeys returns the paths of the rules that grant capability below prefix, relative to it.
func ruleKeys(rules any, prefix, capability, namespace string) (keys []string) {
	byPath, _ := rules.(map[string]any)
	for _, path := range cli.SortedKeys(byPath) {
		rule, _ := byPath[path].(map[string]any)
		capabilities := cli.Strings(rule["capabilities"])
		leavesMount := slices.Contains(strings.Split(path, "/"), "..") // the client cleans URLs
		if leavesMount || !slices.Contains(capabilities, capability) {
			continue
		}

		key, ok := cutSegments(path, prefix)
		if !ok && namespace != "" { // Vault's rules start with the namespace
			key, ok = cutSegments(path, namespace+"/"+prefix)
		}
		if ok {
			keys = append(keys, key)
		}
	}
	return keys
}

// cutSegments returns what follows prefix in a rule's path, where "+" matches any segment.
func cutSegments(path, prefix string) (rest string, ok bool) {
	for want := range strings.SplitSeq(prefix, "/") {
		segment, after, hasMore := strings.Cut(path, "/")
		matches := segment == want || segment == "+"
		if !matches || !hasMore {
			return "", false
		}
		path = after
	}
	return path, true
}

// addPattern adds the folder that has everything which a rule with a wildcard matches.
func (s *kvScope) addPattern(ctx context.Context, mount cli.KVPath, pattern string) error {
	segments := strings.Split(pattern, "/")
	fixed := segments[:len(segments)-1]
	if i := slices.Index(fixed, "+"); i >= 0 {
		fixed = fixed[:i]
	}

	// The server drops a final "*", and also lists a rule such as secret/+/name here. So this may be one secret, or a prefix.
	// The secret is read, and only a longer name is probed.
	if !slices.Contains(segments, "+") {
		s.addSecret(mount, pattern)
		segments[len(segments)-1] += rand.Text()
	}

	folder := mount.Child(strings.Join(fixed, "/"))
	if err := s.addFolder(ctx, folder); err != nil {
		return err
	}

	// A probe of a folder would not match this pattern, so it must be tried in each denied folder that the pattern reaches.
	for denied, access := range s.folders {
		if access == folderDenied && denied.Mount == mount.Mount {
			if err := s.probe(ctx, denied, probeName(denied.Key, segments)); err != nil {
				return err
			}
		}
	}
	return nil
}

// probeName returns a name, relative to a folder, that a pattern matches. It is empty if the pattern does not reach the folder,
// or names a subfolder of it, which addPattern lists itself.
func probeName(folder string, pattern []string) string {
	hasWildcard := false
	for segment := range strings.FieldsFuncSeq(folder, func(r rune) bool { return r == '/' }) {
		if len(pattern) == 1 {
			return "" // the folder's own probe covers it
		}
		if pattern[0] != segment && pattern[0] != "+" {
			return ""
		}
		hasWildcard = hasWildcard || pattern[0] == "+"
		pattern = pattern[1:]
	}

	namesSubfolder := len(pattern) > 1 && pattern[0] != "+"
	if namesSubfolder && !hasWildcard {
		return ""
	}

	name := strings.Join(pattern, "/") // "+" matches itself
	if name == "" || strings.HasSuffix(name, "/") {
		name += rand.Text()
	}
	return name
}

// probe marks a folder that cannot be listed as a gap, if the caller may read name in it. The secret need not exist.
// This way the server decides, and not a copy of its rules.
func (s *kvScope) probe(ctx context.Context, folder cli.KVPath, name string) error {
	if name == "" || s.namesOnly {
		return nil
	}

	_, err := s.kv.get(ctx, folder.Child(name).APIPath("data"), nil)
	if isPathDenied(err) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("cannot read in %s: %w", folder, err)
	}

	s.setAccess(folder, folderIsGap)
	return nil
}

func (s *kvScope) setAccess(folder cli.KVPath, access folderAccess) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.folders[folder] = access
}

// addFolder adds the secrets below root, unless an earlier call has tried it.
func (s *kvScope) addFolder(ctx context.Context, root cli.KVPath) error {
	if _, wasTried := s.folders[root]; wasTried {
		return nil
	}

	tree, err := cli.KVWalker{
		List:     func(name string) ([]string, error) { return s.list(ctx, root.Child(strings.TrimSuffix(name, "/"))) },
		IsFatal:  affectsAllPaths,
		IsUsable: isExactEntry,
		Progress: func(found int) { s.kv.status.Set("Listing: " + cli.CountOf(len(s.secrets)+found, "secret")) },
	}.Walk(root)
	if err != nil {
		return explainStop(ctx, err)
	}

	for _, name := range tree.Names {
		s.secrets[root.Child(name)] = true
	}
	s.gaps = append(s.gaps, tree.Unlisted...)
	return nil
}

func (s *kvScope) list(ctx context.Context, folder cli.KVPath) ([]string, error) {
	data, err := s.kv.get(ctx, folder.APIPath("metadata"), url.Values{"list": {"true"}})
	if isPathDenied(err) {
		s.setAccess(folder, folderDenied)
		return nil, s.probe(ctx, folder, rand.Text())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot list %s: %w", folder, err)
	}

	s.setAccess(folder, folderListed)
	return cli.Strings(data["keys"]), nil
}

// allGaps returns the reasons why secrets that the caller can read may be missing.
func (s *kvScope) allGaps() []error {
	var unlisted []error
	for folder, access := range s.folders {
		if access == folderIsGap {
			err := fmt.Errorf("the token may read in %s, but not list it: allow list, or name the secrets with -path", folder)
			unlisted = append(unlisted, err)
		}
	}
	slices.SortFunc(unlisted, func(a, b error) int { return strings.Compare(a.Error(), b.Error()) })
	return slices.Concat(s.gaps, unlisted)
}
