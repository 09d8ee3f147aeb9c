package render

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
)

// kind is the type of a query. The disk cache uses the numeric values of these constants in its record names.
type kind int

const (
	read        kind = iota // a secret
	write                   // the response to a write
	list                    // the keys in a folder
	certificate             // a new certificate, unless the template's files have a valid one
	file                    // a local file
)

// query describes a value that a template requests. If several templates make the same query, one read serves them all.
type query struct {
	kind        kind
	path        string         // may include a URL query string
	exact       bool           // for a read: path is the API path, and has no query string
	body        map[string]any // the parameters of a write
	destination string         // for a certificate: the first of files, so that each template gets its own
	files       []string       // for a certificate: where the template writes
	needsCA     bool           // for a certificate: the template uses the CA or its chain
}

// key returns a string that identifies the query. The body appears in the key only as a hash.
func (q query) key() string {
	body, _ := json.Marshal(q.body) // cannot fail: the body holds only values that JSON can encode
	return fmt.Sprintf("%d %s %x %s", q.kind, q.path, sha256.Sum256(body), q.destination)
}

// parseQuery parses the arguments of a template function: a path and, for a write, key=value parameters.
func parseQuery(args []string) (query, error) {
	q := query{path: strings.Trim(strings.TrimSpace(args[0]), "/")}
	if q.path == "" {
		return q, errors.New("the path of a secret is empty")
	}

	for _, arg := range args[1:] {
		q.kind = write // an empty argument requests a write without parameters
		if arg == "" {
			continue
		}

		name, value, ok := strings.Cut(arg, "=")
		if !ok {
			// Omit the argument from the error: it may be a secret.
			return q, fmt.Errorf("arguments after the path %s must be key=value", q.path)
		}
		if q.body == nil {
			q.body = map[string]any{}
		}
		q.body[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return q, nil
}

type notFoundError struct{ path string }

func (a notFoundError) Error() string { return "there is no secret at " + a.path }

// mountCache caches which mounts are KV version 2 engines, whose secrets are under data/.
type mountCache struct {
	mu     sync.Mutex
	byPath map[string]mountPoint
}

type mountPoint struct {
	path      string
	versioned bool
}

// lookup returns the mount that contains path. If the server returns no mount information, the mount is assumed not to be KV
// version 2.
func (m *mountCache) lookup(ctx context.Context, client *api.Client, path string) (mountPoint, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, mount := range m.byPath {
		if strings.HasPrefix(path+"/", mount.path) {
			return mount, nil
		}
	}

	secret, err := client.Logical().ReadWithContext(ctx, "sys/internal/ui/mounts/"+path)
	if err != nil && !remote.IsRejected(err) {
		return mountPoint{}, err
	}
	if err != nil || secret == nil {
		return mountPoint{}, nil // do not cache this result: the token may gain access later, or the mount may be created later
	}

	mount := mountPoint{}
	mount.path, _ = secret.Data["path"].(string)
	options, _ := secret.Data["options"].(map[string]any)
	mount.versioned = options["version"] == "2" && secret.Data["type"] == "kv"
	if i := strings.Index("/"+path+"/", "/"+mount.path); i > 0 {
		mount.path = path[:i] + mount.path // the path starts with a namespace, which the response omits
	}

	if mount.path != "" {
		m.byPath[mount.path] = mount
	}
	return mount, nil
}

func (m *mountCache) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byPath = map[string]mountPoint{}
}

// apiPath inserts section ("data" or "metadata") after the mount path of a KV version 2 secret.
func (m mountPoint) apiPath(path, section string) string {
	if !m.versioned {
		return path
	}

	key := strings.TrimPrefix(path+"/", m.path)
	for _, prefix := range []string{"data/", "metadata/", "subkeys/"} {
		if strings.HasPrefix(key, prefix) {
			return path
		}
	}
	return strings.Trim(m.path+section+"/"+key, "/")
}

// fetch executes q. It returns the result, and the API path to match against change events.
func (s *Store) fetch(ctx context.Context, client *api.Client, q query) (value any, eventPath string, err error) {
	if q.kind == file {
		content, err := os.ReadFile(q.path)
		return string(content), "", err
	}

	if q.exact {
		secret, err := client.Logical().ReadWithContext(ctx, q.path)
		return requireSecret(secret, q.path, err)
	}

	bare, parameters, _ := strings.Cut(q.path, "?")
	values, err := url.ParseQuery(parameters)
	if err != nil {
		return nil, "", fmt.Errorf("the path %s has a malformed query string", bare)
	}

	mount, err := s.mounts.lookup(ctx, client, bare)
	if err != nil {
		return nil, "", err
	}

	var secret *api.Secret
	switch q.kind {
	case list:
		eventPath = mount.apiPath(bare, "metadata")
		secret, err = client.Logical().ListWithContext(ctx, eventPath)
		return listKeys(secret), eventPath, err
	case read:
		eventPath = mount.apiPath(bare, "data")
		secret, err = client.Logical().ReadWithDataWithContext(ctx, eventPath, values)
	default:
		eventPath = mount.apiPath(bare, "data")
		secret, err = client.Logical().WriteWithContext(ctx, eventPath, q.requestBody(mount.versioned))
	}
	return requireSecret(secret, eventPath, err)
}

// requireSecret turns a response into the results of fetch. A missing or deleted secret is an error.
func requireSecret(secret *api.Secret, eventPath string, err error) (any, string, error) {
	if err != nil {
		return nil, eventPath, err
	}
	if secret == nil || isDeleted(secret) {
		return nil, eventPath, notFoundError{eventPath}
	}
	return secret, eventPath, nil
}

func (q query) requestBody(versioned bool) map[string]any {
	body := q.body
	if body == nil {
		body = map[string]any{}
	}
	if versioned {
		return map[string]any{"data": body}
	}
	return body
}

// isDeleted reports whether secret is a deleted KV version 2 secret, which has metadata but null content.
func isDeleted(secret *api.Secret) bool {
	metadata, _ := secret.Data["metadata"].(map[string]any)
	if _, versioned := metadata["deletion_time"]; !versioned {
		return false
	}

	for name, value := range secret.Data {
		if name != "metadata" && value != nil {
			return false
		}
	}
	return true
}

func listKeys(secret *api.Secret) []string {
	list := []string{}
	if secret != nil {
		keys, _ := secret.Data["keys"].([]any)
		for _, key := range keys {
			if text, ok := key.(string); ok {
				list = append(list, text)
			}
		}
	}

	slices.Sort(list)
	return list
}
