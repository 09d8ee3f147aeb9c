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

// kind is how something is read.
type kind int

const (
	read        kind = iota // a secret
	write                   // what the server answers to a write
	list                    // the names in a folder
	certificate             // a certificate that is made, unless the destination holds one
	file                    // of this machine
)

// query is something that templates read. Equal queries are read once.
type query struct {
	kind        kind
	path        string         // with the query of a URL, maybe
	body        map[string]any // of a write
	destination string         // the destination, for certificates
}

// key tells queries apart without showing what they send.
func (q query) key() string {
	body, _ := json.Marshal(q.body) // it came from text
	return fmt.Sprintf("%d %s %x %s", q.kind, q.path, sha256.Sum256(body), q.destination)
}

// parseQuery reads the arguments of a template function: a path, and key=value for what is sent.
func parseQuery(args []string) (query, error) {
	q := query{path: strings.Trim(strings.TrimSpace(args[0]), "/")}
	if q.path == "" {
		return q, errors.New("the path of a secret is empty")
	}
	for _, arg := range args[1:] {
		q.kind = write // an empty argument asks for a write without parameters
		if arg == "" {
			continue
		}
		name, value, ok := strings.Cut(arg, "=")
		if !ok {
			return q, fmt.Errorf("what follows the path %s must be key=value", q.path) // not shown: it may be a secret
		}
		if q.body == nil {
			q.body = map[string]any{}
		}
		q.body[strings.TrimSpace(name)] = strings.TrimSpace(value)
	}
	return q, nil
}

// notFoundError is the answer to a read of what is not there.
type notFoundError struct{ path string }

func (a notFoundError) Error() string { return "there is no secret at " + a.path }

// mountCache remembers where the server has KV engines of version 2: their secrets lie below data/.
type mountCache struct {
	mu     sync.Mutex
	byPath map[string]mountPoint
}

type mountPoint struct {
	path      string
	versioned bool
}

// lookup is the mount that path lies in. A server that does not tell has none lookup version 2.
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
		return mountPoint{}, nil // asked again the next time: a right or a mount may come
	}
	mount := mountPoint{}
	mount.path, _ = secret.Data["path"].(string)
	options, _ := secret.Data["options"].(map[string]any)
	mount.versioned = options["version"] == "2" && secret.Data["type"] == "kv"
	if i := strings.Index("/"+path+"/", "/"+mount.path); i > 0 {
		mount.path = path[:i] + mount.path // the path begins with a namespace, which the answer leaves out
	}
	if mount.path != "" {
		m.byPath[mount.path] = mount
	}
	return mount, nil
}

// reset is for when something may have been mounted elsewhere.
func (m *mountCache) reset() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byPath = map[string]mountPoint{}
}

// apiPath is path as the API has it, where section is data or metadata.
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

// fetch carries q out. place is the path that events name.
func (s *Store) fetch(ctx context.Context, client *api.Client, q query) (value any, eventPath string, err error) {
	if q.kind == file {
		content, err := os.ReadFile(q.path)
		return string(content), "", err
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

// isDeleted reports whether a response is that of KV version 2 for a isDeleted version: its metadata, and null for its content.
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
