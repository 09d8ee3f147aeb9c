package files_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// run is one run of a scenario with one binary.
type run struct {
	*testing.T
	binDir string
	dir    string // for the files; $DIR in configurations

	facts    []string
	expected []string // the release's facts, to wait for; nil while recording

	cluster *cluster.Cluster
	node    *cluster.Node
	client  *api.Client // has the root token
}

type fields = map[string]any

func (r *run) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r *run) path(name string) string { return filepath.Join(r.dir, name) }

func (r *run) expand(text string) string { return strings.ReplaceAll(text, "$DIR", r.dir) }

func (r *run) readFile(name string) []byte {
	r.Helper()
	content, err := os.ReadFile(r.path(name))
	r.check(err)
	return content
}

func (r *run) writeFile(name, content string) {
	r.Helper()
	r.check(os.WriteFile(r.path(name), []byte(r.expand(content)), 0o600))
}

func (r *run) hasContent(name string) bool {
	info, err := os.Stat(r.path(name))
	return err == nil && info.Size() > 0
}

func (r *run) awaitFiles(names ...string) {
	r.Helper()
	for _, name := range names {
		poll.Until(r, "the file "+name, func() bool { return r.hasContent(name) })
	}
}

func (r *run) startUninitialized(config string) {
	r.cluster = cluster.NewWith(r, cluster.Options{BinDir: r.binDir, Config: r.expand(config), Env: []string{"TZ=UTC"}})
	r.node = r.cluster.Nodes[0]
}

// startServer starts an active node that has the secret secret/app.
func (r *run) startServer(config string) {
	r.startUninitialized(config)
	r.check(r.cluster.Ready(r.Context()))

	client, err := r.node.Client(r.cluster.Keys.Root)
	r.check(err)
	r.client = client

	r.write("sys/mounts/secret", fields{"type": "kv-v2"})
	r.writeSecret()
}

func (r *run) write(path string, data fields) *api.Secret {
	r.Helper()
	response, err := r.client.Logical().WriteWithContext(r.Context(), path, data)
	r.check(err)
	return response
}

func (r *run) writeSecret() {
	r.write("secret/data/app", fields{"data": fields{"password": "correct horse"}})
}

// command prepares the binary, with r.dir as its home and working directory.
func (r *run) command(args ...string) *exec.Cmd {
	cmd := exec.Command(filepath.Join(r.binDir, "vault"), args...)
	cmd.Dir = r.dir
	cmd.Env = append(cluster.CleanEnv(), "HOME="+r.dir, "TZ=UTC")
	if r.node != nil {
		cmd.Env = append(cmd.Env, "VAULT_ADDR="+r.node.Addr)
	}
	return cmd
}

// vault runs a CLI command with the root token.
func (r *run) vault(args ...string) {
	r.Helper()
	cmd := r.command(args...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+r.client.Token())
	if out, err := cmd.CombinedOutput(); err != nil {
		r.Fatalf("%v: %v\n%s", args, err, out)
	}
}

// startProcess runs the binary in the background, at most until the test finishes.
func (r *run) startProcess(args ...string) *cluster.Process {
	log := filepath.Join(r.TempDir(), "output")
	supervisor := cluster.NewSupervisor()
	r.Cleanup(supervisor.Close)

	process, err := supervisor.Start(r.command(args...), log)
	r.check(err)

	r.Cleanup(func() {
		process.Kill()
		if r.Failed() {
			r.Log(process.Tail())
		}
	})
	return process
}
