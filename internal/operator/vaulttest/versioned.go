package vaulttest

import (
	"encoding/json"
	"maps"
	"net/http"
	"strings"
)

// Custom is the custom_metadata of a KV 2 secret, named as the CLI does.
func (k *KV) Custom(name string) map[string]string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return maps.Clone(k.custom[name])
}

// Describe sets a key of the custom_metadata of a KV 2 secret, and leaves the others.
func (k *KV) Describe(name, key, value string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.describe(name, true, map[string]*string{key: &value})
}

// isVersioned tells whether a request changes secrets of KV 2, or is of their metadata.
func (k *KV) isVersioned(r *http.Request, path string) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	mount, kv := k.mountOf(path)
	kind, _, _ := strings.Cut(strings.TrimPrefix(path, mount), "/")
	return kv == 2 && (kind == "metadata" || kind == "data" && r.Method != http.MethodGet)
}

// serveVersioned answers what changes secrets of KV 2, and their metadata.
func (k *KV) serveVersioned(w http.ResponseWriter, r *http.Request, bearer *token, path string) {
	reads := r.Method == http.MethodGet
	var body struct {
		Data    map[string]any
		Options struct{ CAS *int }
		Custom  map[string]*string `json:"custom_metadata"`
	}
	if !reads && r.ContentLength != 0 && json.NewDecoder(r.Body).Decode(&body) != nil {
		refuse(w, http.StatusBadRequest, "failed to parse JSON input")
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	mount, _ := k.mountOf(path)
	kind, name, _ := strings.Cut(strings.TrimPrefix(path, mount), "/")
	name = mount + name
	versions := k.secrets[name]
	switch {
	case !bearer.allowsPath(path):
		refuse(w, http.StatusForbidden, "1 error occurred:\n\t* permission denied\n\n")
	case kind == "metadata" && reads && len(versions) == 0 && k.custom[name] == nil:
		refuse(w, http.StatusNotFound)
	case kind == "metadata" && reads:
		answer(w, http.StatusOK, map[string]any{"data": map[string]any{"current_version": len(versions), "custom_metadata": k.custom[name]}})
	case kind == "metadata" && r.Method == http.MethodPatch && len(versions) == 0 && k.custom[name] == nil:
		refuse(w, http.StatusNotFound)
	case kind == "metadata":
		k.describe(name, r.Method == http.MethodPatch, body.Custom)
		w.WriteHeader(http.StatusNoContent)
	case r.Method == http.MethodDelete:
		if len(versions) > 0 {
			versions[len(versions)-1].deleted = true
		}
		w.WriteHeader(http.StatusNoContent)
	case body.Options.CAS != nil && *body.Options.CAS != len(versions):
		refuse(w, http.StatusBadRequest, "check-and-set parameter did not match the current version")
	default:
		k.secrets[name] = append(versions, version{data: body.Data})
		answer(w, http.StatusOK, map[string]any{"data": map[string]any{"version": len(versions) + 1}})
	}
}

// describe changes custom_metadata: a patch merges, and all else replaces it, if it names any.
func (k *KV) describe(name string, merges bool, change map[string]*string) {
	if k.custom[name] == nil || change != nil && !merges {
		k.custom[name] = make(map[string]string)
	}
	for key, value := range change {
		if delete(k.custom[name], key); value != nil {
			k.custom[name][key] = *value
		}
	}
}
