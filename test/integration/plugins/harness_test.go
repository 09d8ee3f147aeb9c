//go:build services

// Package plugins tests plugins from outside: real servers run real plugin binaries, which are built on Vault's SDK.
// With VAULT=FILE the tests run against that Vault binary, except for what only Strongroom promises.
package plugins

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/filelock"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

// serverSecret is in the environment of every server. No plugin may see it.
const serverSecret = "SERVER_SECRET=only-the-server-knows-this"

var (
	vaultBinary = os.Getenv("VAULT")
	onVault     = vaultBinary != ""

	sharedDir   string
	stopShared  = func() error { return nil }
	startShared = sync.OnceValues(func() (*server, error) {
		s, err := startServer(context.Background(), sharedDir, serverOptions{})
		if err == nil {
			stopShared = s.Stop
			err = s.ready(context.Background())
		}
		return s, err
	})
)

func TestMain(m *testing.M) {
	var err error
	if sharedDir, err = os.MkdirTemp("", "plugins"); err == nil {
		m.Run()
		err = errors.Join(stopShared(), os.RemoveAll(sharedDir))
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// server is a cluster whose nodes each have a plugin directory.
type server struct {
	*cluster.Cluster
	pluginDirs []string // one for each node
	root       client   // of the first node, with the root token
}

type serverOptions struct {
	nodes   int      // 0: one
	config  string   // more HCL for each node
	plugins []binary // installed before the servers start
	vault   string   // a Vault binary to run instead
}

// sharedServer returns the one node that most tests use. Tests keep apart by the names of their plugins and mounts.
func sharedServer(t *testing.T) *server {
	t.Helper()
	s, err := startShared()
	must(t, err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log(s.Tails())
		}
	})
	return s
}

// notOnVault skips a test of something that only Strongroom promises.
func notOnVault(t *testing.T) {
	t.Helper()
	if onVault {
		t.Skip("Vault does not promise this")
	}
}

// newServer starts an unsealed cluster for one test.
func newServer(t *testing.T, options serverOptions) *server {
	t.Helper()
	s, err := startServer(t.Context(), t.TempDir(), options)
	must(t, err)
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
		if t.Failed() {
			t.Log(s.Tails())
		}
	})
	must(t, s.ready(t.Context()))
	return s
}

func startServer(ctx context.Context, dir string, options serverOptions) (s *server, err error) {
	s = &server{}
	for i := range max(1, options.nodes) {
		s.pluginDirs = append(s.pluginDirs, filepath.Join(dir, fmt.Sprint("plugins-", i)))
		if err := os.Mkdir(s.pluginDirs[i], 0o700); err != nil {
			return nil, err
		}
		for _, b := range options.plugins {
			if err := b.installIn(s.pluginDirs[i]); err != nil {
				return nil, err
			}
		}
	}
	o := cluster.Options{
		Nodes: options.nodes, Config: options.config, Env: []string{serverSecret}, Patience: 3,
		Node: func(i int) string { return fmt.Sprintf("plugin_directory = %q", s.pluginDirs[i]) },
	}
	if options.vault == "" {
		options.vault = vaultBinary
	}
	if options.vault != "" {
		o.BinDir, o.Patience = filepath.Dir(options.vault), 1
		o.Wrap = func(_ int, command []string) []string { return append([]string{options.vault}, command[1:]...) }
	} else if o.BinDir, err = cluster.Build(ctx, os.Stderr); err != nil {
		return nil, err
	}
	s.Cluster, err = cluster.Start(ctx, dir, o)
	return s, err
}

func (s *server) ready(ctx context.Context) error {
	if err := s.Ready(ctx); err != nil {
		return err
	}
	c, err := s.Nodes[0].Client(s.Keys.Root)
	s.root = client{c}
	return err
}

// rootOn returns a client of one node, with the root token.
func (s *server) rootOn(t *testing.T, n *cluster.Node) client {
	t.Helper()
	c, err := n.Client(s.Keys.Root)
	must(t, err)
	return client{c}
}

// log returns the first node's log.
func (s *server) log(t *testing.T) string {
	t.Helper()
	text, err := os.ReadFile(s.Nodes[0].Log())
	must(t, err)
	return string(text)
}

// install puts a binary into the plugin directory of every node, unless it is there.
func (s *server) install(t *testing.T, b binary) {
	t.Helper()
	for _, dir := range s.pluginDirs {
		must(t, b.installIn(dir))
	}
}

// binary is a plugin that has been built.
type binary struct {
	path    string
	command string // its name in a plugin directory
	sha256  string
}

var (
	buildMu  sync.Mutex
	binaries = map[string]binary{}
)

// buildTestdata builds the package testdata/NAME, once for all tests.
func buildTestdata(t *testing.T, name string) binary {
	t.Helper()
	buildMu.Lock()
	defer buildMu.Unlock()
	if b, ok := binaries[name]; ok {
		return b
	}
	source, err := filepath.Abs("testdata")
	must(t, err)
	key := sha256.Sum256([]byte(source)) // each clone has its own
	path := filepath.Join(cacheDir(t, hex.EncodeToString(key[:6])), name)
	unlock, err := filelock.Acquire(t.Context(), path+".lock", func() {})
	must(t, err)
	defer unlock()
	goCommand(t, source, nil, "build", "-buildvcs=false", "-ldflags", "-s -w", "-o", path, "./"+name)
	binaries[name] = readBinary(t, path)
	return binaries[name]
}

// cacheDir returns a directory for plugin binaries that outlasts the test.
func cacheDir(t *testing.T, name string) string {
	t.Helper()
	cache, err := os.UserCacheDir()
	must(t, err)
	dir := filepath.Join(cache, "strongroom", "plugins", name)
	must(t, os.MkdirAll(dir, 0o755))
	return dir
}

func goCommand(t *testing.T, dir string, env []string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", args...)
	cmd.Dir, cmd.Env = dir, slices.Concat(os.Environ(), env, gobuild.Env())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("go %s: %v\n%s", strings.Join(args, " "), err, out)
	}
}

func readBinary(t *testing.T, path string) binary {
	t.Helper()
	content, err := os.ReadFile(path)
	must(t, err)
	sum := sha256.Sum256(content)
	return binary{path: path, command: filepath.Base(path), sha256: hex.EncodeToString(sum[:])}
}

var installMu sync.Mutex

// installIn links or copies the binary into dir. To change the installed file, replace it: do not write to it.
func (b binary) installIn(dir string) error {
	installMu.Lock()
	defer installMu.Unlock()
	target := filepath.Join(dir, b.command)
	if _, err := os.Lstat(target); err == nil || os.Link(b.path, target) == nil {
		return nil
	}
	// If this process wrote the copy, a child that it forks meanwhile would keep the file busy.
	return exec.Command("cp", b.path, target).Run()
}

// object is a JSON object.
type object = map[string]any

// client is Vault's own client, with methods that fail the test on an error.
type client struct{ *api.Client }

func (c client) withToken(token string) client {
	clone := c.WithNamespace(c.Namespace())
	clone.SetToken(token)
	return client{clone}
}

func (c client) in(namespace string) client { return client{c.WithNamespace(namespace)} }

// read returns the response to a GET, which must not be empty.
func (c client) read(t *testing.T, path string) *api.Secret {
	t.Helper()
	secret, err := c.Logical().Read(path)
	must(t, err)
	if secret == nil {
		t.Fatalf("%s does not exist", path)
	}
	return secret
}

func (c client) write(t *testing.T, path string, data object) *api.Secret {
	t.Helper()
	secret, err := c.Logical().Write(path, data)
	must(t, err)
	return secret
}

func (c client) delete(t *testing.T, path string) {
	t.Helper()
	_, err := c.Logical().Delete(path)
	must(t, err)
}

// list returns the keys below path as a string, such as "[a b/]".
func (c client) list(t *testing.T, path string) string {
	t.Helper()
	secret, err := c.Logical().List(path)
	must(t, err)
	if secret == nil {
		return "[]"
	}
	return fmt.Sprint(secret.Data["keys"])
}

// tryRead and tryWrite return only the error.
func (c client) tryRead(path string) error {
	_, err := c.Logical().Read(path)
	return err
}

func (c client) tryRevoke(leaseID string) error {
	return c.tryWrite("sys/leases/revoke", object{"lease_id": leaseID, "sync": true})
}

func (c client) tryWrite(path string, data object) error {
	_, err := c.Logical().Write(path, data)
	return err
}

// withPolicy returns a client whose token has only this policy. options are those of auth/token/create.
func (c client) withPolicy(t *testing.T, policy string, options object) client {
	t.Helper()
	name := uniqueName("policy")
	must(t, c.Sys().PutPolicy(name, policy))
	data := object{"policies": name}
	maps.Copy(data, options)
	return c.withToken(c.write(t, "auth/token/create", data).Auth.ClientToken)
}

// newNamespace creates a namespace, and returns a client in it.
func (c client) newNamespace(t *testing.T) client {
	t.Helper()
	name := uniqueName("ns")
	c.write(t, "sys/namespaces/"+name, nil)
	return c.in(name)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// equal compares the printed forms, so that a JSON number equals an int.
func equal(t *testing.T, what string, got, want any) {
	t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("%s: got %v, want %v", what, got, want)
	}
}

// refused checks that err is a response with that status (0: any), whose message contains text.
func refused(t *testing.T, err error, status int, text string) {
	t.Helper()
	var response *api.ResponseError
	if !errors.As(err, &response) || status != 0 && response.StatusCode != status || !strings.Contains(strings.Join(response.Errors, "\n"), text) {
		t.Errorf("got %v, want status %d and %q", err, status, text)
	}
}
