package agent

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// timeout is how long something that happens at once may take on a busy machine.
const timeout = 90 * time.Second

// newServer starts a server with the mounts that the cases share, and returns a client with its root token.
func newServer(t *testing.T) *api.Client {
	c := cluster.NewReady(t, 1)
	root, err := c.Nodes[0].Client(c.Keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	r := &run{t: t, root: root, names: strings.NewReplacer()}
	for _, request := range [][2]string{
		{"sys/mounts/secret", `{"type":"kv","options":{"version":"2"}}`},
		{"sys/mounts/kv1", `{"type":"kv"}`},
		{"kv1/app", `{"password":"v1","metadata":{"owner":"ada"}}`},
		{"sys/mounts/transit", `{"type":"transit"}`},
		{"transit/keys/app", `{}`},
		{"sys/mounts/pki", `{"type":"pki"}`},
		{"pki/root/generate/internal", `{"common_name":"Root","key_type":"ec","ttl":"700h"}`},
		{"pki/roles/web", `{"allow_any_name":true,"key_type":"ec","ttl":"1h"}`},
		{"pki/roles/leased", `{"allow_any_name":true,"key_type":"ec","ttl":"1h","generate_lease":true}`},
		{"sys/auth/approle", `{"type":"approle"}`},
		{"sys/auth/other", `{"type":"approle"}`},
		{"sys/namespaces/team", `{}`},
		{"team/sys/namespaces/web", `{}`},
		{"team/web/sys/mounts/kv1", `{"type":"kv"}`},
		{"team/web/kv1/app", `{"password":"nested"}`},
		{"sys/policies/acl/app", `{"policy":"path \"*\" { capabilities = [\"create\",\"read\",\"update\",\"list\"] }\npath \"kv1/denied\" { capabilities = [\"deny\"] }"}`},
	} {
		r.post(request[0], request[1])
	}
	return root
}

// run is one case with one binary.
type run struct {
	testCase
	t        *testing.T
	root     *api.Client
	binary   string
	expected outcome
	dir      string
	names    *strings.Replacer
	written  files             // by the test
	noted    map[string]string // earlier contents of files

	log     *os.File
	process *exec.Cmd
	done    <-chan struct{}
	exit    int
}

func newRun(t *testing.T, root *api.Client, c testCase, binary string, want outcome) *run {
	r := &run{testCase: c, t: t, root: root, binary: binary, expected: want, written: files{}, noted: map[string]string{}}
	base := socketdir.New(t)
	var err error
	r.dir = filepath.Join(base, "work")
	r.check(os.Mkdir(r.dir, 0o755))
	r.log, err = os.Create(filepath.Join(base, "log"))
	r.check(err)
	t.Cleanup(func() {
		if r.process != nil {
			stop(r)
		}
		r.log.Close()
		if t.Failed() {
			t.Logf("the commands wrote %q; the log:\n%s", r.read("ran"), r.read("../log"))
		}
	})
	id := strings.ToLower(rand.Text()[:10])
	r.names = strings.NewReplacer("KV/", "secret/"+id+"/", "KVID", id, "ROLE", "auth/approle/role/"+id, "{ADDR}", root.Address(), "LISTEN", freeport.Addr(t), "DIR", r.dir)
	r.post("ROLE", `{"token_policies":"app","token_ttl":"1h"}`)
	r.credentials("ROLE")
	put("app", `{"user":"ada","password":"one"}`)(r)
	configure(c.config)(r)
	for name, content := range c.inputs {
		r.write(name, content)
	}
	return r
}

func (r *run) check(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *run) expand(text string) string { return r.names.Replace(text) }

func (r *run) post(path, body string) map[string]any {
	r.t.Helper()
	secret, err := r.root.Logical().WriteBytesWithContext(r.t.Context(), r.expand(path), []byte(r.expand(body)))
	r.check(err)
	if secret == nil {
		return nil
	}
	if secret.Auth != nil {
		return map[string]any{"token": secret.Auth.ClientToken}
	}
	return secret.Data
}

// credentials writes the files role-id and secret-id for an AppRole.
func (r *run) credentials(role string) {
	secret, err := r.root.Logical().ReadWithContext(r.t.Context(), r.expand(role)+"/role-id")
	r.check(err)
	r.write("role-id", fmt.Sprint("0600 ", secret.Data["role_id"]))
	r.write("secret-id", fmt.Sprint("0600 ", r.post(role+"/secret-id", "{}")["secret_id"]))
}

// write takes "MODE CONTENT", expands the content, and replaces the file atomically.
func (r *run) write(name, file string) { r.writeRaw(name, r.expand(file)) }

func (r *run) writeRaw(name, file string) {
	octal, content, _ := strings.Cut(file, " ")
	mode, err := strconv.ParseUint(octal, 8, 32)
	r.check(err)
	path, temp := filepath.Join(r.dir, name), filepath.Join(r.dir, "../new")
	r.check(os.MkdirAll(filepath.Dir(path), 0o755))
	syscall.ForkLock.RLock() // a concurrent fork would inherit the descriptor, and running the file would fail with ETXTBSY
	err = os.WriteFile(temp, []byte(content), os.FileMode(mode))
	syscall.ForkLock.RUnlock()
	r.check(err)
	r.check(os.Rename(temp, path))
	r.written[name] = file
}

// read returns "" for a missing file.
func (r *run) read(name string) string {
	content, _ := os.ReadFile(filepath.Join(r.dir, name))
	return string(content)
}

func (r *run) readJSON(name string, into any) {
	r.t.Helper()
	r.check(json.Unmarshal([]byte(r.read(name)), into))
}

// record appends a line to the file of the commands, for what a step has observed.
func (r *run) record(line string) {
	f, err := os.OpenFile(filepath.Join(r.dir, "ran"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	r.check(err)
	defer f.Close()
	fmt.Fprintln(f, line)
}

func (r *run) launch(output *os.File, flags ...string) {
	args := []string{"agent", "-config=agent.hcl"}
	if r.proxy {
		args[0] = "proxy"
	}
	if r.written["agent.json"] != "" {
		args[1] = "-config=agent.json"
	}
	r.process = exec.Command(r.binary, append(args, flags...)...)
	for _, flag := range r.flags {
		r.process.Args = append(r.process.Args, r.expand(flag))
	}
	r.process.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + filepath.Dir(r.dir), "AWS_EC2_METADATA_DISABLED=true"}
	for _, variable := range r.env {
		r.process.Env = append(r.process.Env, r.expand(variable))
	}
	r.process.Dir, r.process.Stdout, r.process.Stderr = r.dir, output, output
	var err error
	r.done, err = child.Start(r.process)
	r.check(err)
}

// wait records the exit code, as a shell reports it.
func (r *run) wait(limit time.Duration) {
	select {
	case <-r.done:
		r.exit = r.process.ProcessState.ExitCode()
		if status := r.process.ProcessState.Sys().(syscall.WaitStatus); status.Signaled() {
			r.exit = 128 + int(status.Signal())
		}
	case <-time.After(limit):
		_ = r.process.Process.Kill()
		<-r.done
		r.exit = stillRunning
	}
	r.process = nil
}

const appRoleLogin = `method "approle" {
  config = {
    role_id_file_path                   = "role-id"
    secret_id_file_path                 = "secret-id"
    remove_secret_id_file_after_reading = false
  }
}`

// configure writes agent.hcl.
func configure(rest string) step {
	return func(r *run) {
		r.write("agent.hcl", fmt.Sprintf("0644 vault {\naddress = \"{ADDR}\"\n%s\n}\nauto_auth {\n%s\n%s\n}\n%s", r.server, cmp.Or(r.method, appRoleLogin), r.sinks, rest))
	}
}
