package vaulttest

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
)

// KV fakes the KV engines. Secrets have their CLI names, such as secret/app.
type KV struct {
	mu      sync.Mutex
	mounts  map[string]int // path with trailing slash → KV version
	secrets map[string][]version
	custom  map[string]map[string]string // custom_metadata, by the secret's name
}

type version struct {
	data               map[string]any
	deleted, destroyed bool
}

func newKV() *KV {
	return &KV{
		mounts:  map[string]int{"secret/": 2, "old/": 1},
		secrets: make(map[string][]version),
		custom:  make(map[string]map[string]string),
	}
}

// Put writes a new version of a secret.
func (k *KV) Put(name string, data map[string]any) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.secrets[name] = append(k.secrets[name], version{data: data})
}

// Delete deletes or destroys the latest version of a KV v2 secret.
func (k *KV) Delete(name string, destroy bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	versions := k.secrets[name]
	last := &versions[len(versions)-1]
	last.deleted, last.destroyed = !destroy, destroy
}

// Remove removes all versions of a secret.
func (k *KV) Remove(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.secrets, name)
}

// Versions returns the data of a secret's versions, oldest first.
func (k *KV) Versions(name string) []map[string]any {
	k.mu.Lock()
	defer k.mu.Unlock()
	var all []map[string]any
	for _, each := range k.secrets[name] {
		all = append(all, maps.Clone(each.data))
	}
	return all
}

// SetMount mounts KV at path; version 0 unmounts it.
func (k *KV) SetMount(path string, version int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if version == 0 {
		delete(k.mounts, path)
		return
	}
	k.mounts[path] = version
}

// mountOf returns a path's mount and KV version. The caller holds k.mu.
func (k *KV) mountOf(path string) (string, int) {
	for mount, version := range k.mounts {
		if strings.HasPrefix(path, mount) {
			return mount, version
		}
	}
	return "", 0
}

// describeMount returns a path's mount to a token with any access to that mount.
func (k *KV) describeMount(w http.ResponseWriter, bearer *token, path string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	mount, version := k.mountOf(path)
	isVisible := mount != "" && slices.ContainsFunc(bearer.role.Paths, func(p string) bool { return strings.HasPrefix(p, mount) })
	if !isVisible {
		refuse(w, http.StatusForbidden, fmt.Sprintf("preflight capability check returned 403: "+
			"check the spelling and the token's policies, because it can see no mount at %q", path+"/"))
		return
	}

	answer(w, http.StatusOK, map[string]any{"data": map[string]any{
		"path": mount, "type": "kv", "options": map[string]any{"version": fmt.Sprint(version)},
	}})
}

func (k *KV) read(w http.ResponseWriter, bearer *token, path string) {
	k.mu.Lock()
	defer k.mu.Unlock()

	mount, kvVersion := k.mountOf(path)
	switch {
	case !bearer.allowsPath(path):
		refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
		return
	case mount == "":
		refuse(w, http.StatusNotFound, fmt.Sprintf("no handler for route %q: nothing is mounted there", path))
		return
	}

	name := path
	if kvVersion == 2 {
		name = mount + strings.TrimPrefix(strings.TrimPrefix(path, mount), "data/")
	}
	versions := k.secrets[name]
	if len(versions) == 0 {
		refuse(w, http.StatusNotFound)
		return
	}

	last := versions[len(versions)-1]
	if kvVersion == 1 {
		answer(w, http.StatusOK, map[string]any{"data": last.data})
		return
	}

	metadata := map[string]any{"version": len(versions), "destroyed": last.destroyed, "deletion_time": ""}
	status := http.StatusOK
	if last.deleted || last.destroyed {
		last.data = nil
		status = http.StatusNotFound
		metadata["deletion_time"] = "2026-01-02T03:04:05Z"
	}
	answer(w, status, map[string]any{"data": map[string]any{"data": last.data, "metadata": metadata}})
}

func (k *KV) list(w http.ResponseWriter, bearer *token, path string) {
	if !bearer.allowsPath(path) {
		refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
		return
	}

	k.mu.Lock()
	defer k.mu.Unlock()

	mount, kvVersion := k.mountOf(path)
	folder := strings.TrimPrefix(path, mount)
	if kvVersion == 2 {
		folder = strings.TrimPrefix(folder, "metadata/")
	}
	prefix := mount + strings.Trim(folder, "/")
	if !strings.HasSuffix(prefix, "/") {
		prefix += "/"
	}

	var names []string
	for name := range k.secrets {
		if rest, ok := strings.CutPrefix(name, prefix); ok {
			first, _, deeper := strings.Cut(rest, "/")
			if deeper {
				first += "/"
			}
			names = append(names, first)
		}
	}

	slices.Sort(names)
	names = slices.Compact(names)
	if len(names) == 0 {
		refuse(w, http.StatusNotFound)
		return
	}
	answer(w, http.StatusOK, map[string]any{"data": map[string]any{"keys": names}})
}
