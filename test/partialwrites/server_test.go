package partialwrites

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

type fields = map[string]any

// A server is a development server that has every built-in type mounted.
type server struct {
	address   string
	variables map[string]string
	created   int // objects so far
}

func startServer(t *testing.T) *server {
	bin := must(cluster.Build(t.Context(), os.Stderr))(t)
	dir, host := t.TempDir(), freeport.Addr(t)
	s := &server{address: "http://" + host + "/v1/", variables: startMocks(t)}

	config := filepath.Join(dir, "config.hcl")
	writeFile(t, config, fmt.Sprintf("plugin_directory = %q", s.variables["PLUGINS"]))

	// The proxy keeps a request on this machine even if a bug resets an address to its default.
	proxy := "http://" + s.variables["MOCK1"]
	cmd := exec.Command(filepath.Join(bin, "strongroom"), "server", "-config="+config,
		"-dev", "-dev-root-token-id=root", "-dev-no-store-token", "-dev-listen-address="+host)
	cmd.Dir = dir
	cmd.Env = append(nometadata.Env(), "GOGC=400", "HOME="+dir, "TMPDIR="+dir, "HTTP_PROXY="+proxy, "HTTPS_PROXY="+proxy)

	supervisor := cluster.NewSupervisor()
	t.Cleanup(supervisor.Close)
	process := must(supervisor.Start(cmd, filepath.Join(dir, "log")))(t)
	t.Cleanup(process.Kill)

	err := poll.Wait(t.Context(), func(ctx context.Context) error {
		_, err := s.send(ctx, "GET", "secret/config", nil)
		return err
	})
	if err != nil {
		t.Fatalf("the server did not start: %v\n%s", err, process.Tail())
	}

	catalog := s.call(t, "GET", "sys/plugins/catalog", nil)
	for kind, table := range map[string]string{"auth": "sys/auth/", "secret": "sys/mounts/"} {
		for _, name := range catalog[kind].([]any) {
			isAlias := name == "oidc" || name == "openldap"
			if !isAlias && name != "cubbyhole" {
				s.call(t, "POST", table+name.(string), fields{"type": name})
			}
		}
	}
	return s
}

var variable = regexp.MustCompile(`\$[A-Z][A-Z0-9]*`)

// expand replaces the variables in a path or in JSON.
func (s *server) expand(text string) string {
	return variable.ReplaceAllStringFunc(text, func(name string) string {
		value, ok := s.variables[name[1:]]
		if !ok {
			panic("the variable " + name + " is not set")
		}
		quoted := encode(value)
		return quoted[1 : len(quoted)-1]
	})
}

// send returns the body of a successful response.
func (s *server) send(ctx context.Context, method, path string, body fields) ([]byte, error) {
	var payload bytes.Buffer
	if body != nil {
		payload.WriteString(s.expand(encode(nest(body))))
	}

	req, err := http.NewRequestWithContext(ctx, method, s.address+s.expand(path), &payload)
	if err != nil {
		return nil, err
	}
	req.Header.Set("X-Vault-Token", "root")
	if method == "PATCH" {
		req.Header.Set("Content-Type", "application/merge-patch+json")
	}

	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()

	raw, err := io.ReadAll(resp.Body)
	if resp.StatusCode >= 300 {
		return nil, fmt.Errorf("%s %s: %d %s", method, path, resp.StatusCode, bytes.TrimSpace(raw))
	}
	return raw, err
}

// call returns the data of a request that must succeed.
func (s *server) call(t *testing.T, method, path string, body fields) fields {
	t.Helper()
	raw := must(s.send(t.Context(), method, path, body))(t)
	if len(raw) == 0 {
		return nil
	}
	return decode[struct{ Data fields }](t, raw).Data
}

// storedRecord returns the record whose line in an export contains the substring.
func (s *server) storedRecord(t *testing.T, substring string) fields {
	export := must(s.send(t.Context(), "POST", "sys/storage/export", fields{"unencrypted": true}))(t)
	wanted := []byte(s.expand(substring))
	for line := range bytes.Lines(export) {
		if bytes.Contains(line, wanted) {
			return decode[struct{ JSON fields }](t, line).JSON
		}
	}

	t.Fatalf("the export has no record that contains %s", wanted)
	return nil
}

func must[T any](value T, err error) func(*testing.T) T {
	return func(t *testing.T) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}
