//go:build release

package terraform

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
)

var record = flag.Bool("record", false, "replace the recording that TestRecorded replays")

// TestTerraform runs the real Terraform and provider.
func TestTerraform(t *testing.T) {
	provider := findProvider(t)
	ensureTerraform(t)
	s := start(t)
	if _, err := s.client.Logical().Write("sys/mounts/theirs", map[string]any{"type": "kv"}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.client.Logical().Write("theirs/a", map[string]any{"k": "v"}); err != nil {
		t.Fatal(err)
	}
	before := s.holds(t)
	tape := newTape(s.addr, s.database.Addr())
	proxy := httptest.NewServer(tape)
	defer proxy.Close()
	w := newWorkspace(t, provider, proxy.URL, s)
	recording := fullRecording
	if _, out := w.try(t, "validate"); strings.Contains(out, "does not support resource type") {
		t.Log("leaving out newer.tf: this provider does not support its resources")
		recording = olderRecording
		if err := os.Remove(filepath.Join(w.dir, "newer.tf")); err != nil {
			t.Fatal(err)
		}
	}
	first, second := "-var=changed=false", "-var=changed=true"

	for _, changed := range []string{first, second} {
		w.run(t, "apply", "-auto-approve", changed)
		if code, plan := w.try(t, "plan", "-detailed-exitcode", changed); code != 0 {
			t.Errorf("after apply %s, the plan is not empty:\n%s", changed, plan)
		}
	}
	requests := tape.stop()
	w.imports(t, second)
	w.run(t, "destroy", "-auto-approve", second)
	if after := s.holds(t); after != before {
		t.Errorf("destroy leaves\n%s\nwant\n%s", after, before)
	}
	if kept, err := s.client.Logical().Read("theirs/a"); err != nil || kept == nil || kept.Data["k"] != "v" {
		t.Errorf("what Terraform does not manage: %v %v", kept, err)
	}
	if t.Failed() || !*record {
		return
	}
	if err := save(recording, requests); err != nil {
		t.Fatal(err)
	}
	t.Logf("%d resources and data sources; %d requests are recorded in %s", w.kinds(t), len(requests), recording)
}

// holds is what a user can have in the server, by name.
func (s *server) holds(t *testing.T) string {
	t.Helper()
	var out strings.Builder
	for _, path := range []string{"sys/policies/acl", "sys/policies/password", "sys/namespaces", "identity/group/id", "sys/quotas/rate-limit", "sys/quotas/lease-count",
		"sys/config/ui/headers", "auth/token/roles"} {
		found, err := s.client.Logical().List(path)
		if err != nil {
			t.Fatal(err)
		}
		if found != nil {
			fmt.Fprintln(&out, path, found.Data["keys"])
		}
	}
	for _, path := range []string{"sys/mounts", "sys/auth", "sys/audit", "sys/config/cors", "sys/config/auditing/request-headers"} {
		found, err := s.client.Logical().Read(path)
		if err != nil {
			t.Fatal(err)
		}
		if found != nil {
			fmt.Fprintln(&out, path, found.Data)
		}
	}
	return out.String()
}

// tape passes requests on to a server, and records them.
type tape struct {
	addr string

	mu       sync.Mutex // guards all below
	book     *book
	requests []exchange
	off      bool
}

func newTape(addr, database string) *tape {
	t := &tape{addr: addr, book: newBook()}
	t.book.name("host", database)
	return t
}

func (t *tape) stop() []exchange {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.off = true
	return t.requests
}

func (t *tape) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	req, err := http.NewRequestWithContext(r.Context(), r.Method, t.addr+r.URL.RequestURI(), bytes.NewReader(body))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	req.Header = r.Header.Clone()
	resp, err := http.DefaultTransport.RoundTrip(req)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer resp.Body.Close()
	answer, err := io.ReadAll(resp.Body)
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	t.mu.Lock()
	if !t.off {
		t.requests = append(t.requests, t.book.record(r, body, resp.StatusCode, answer))
	}
	t.mu.Unlock()
	maps.Copy(w.Header(), resp.Header)
	w.WriteHeader(resp.StatusCode)
	_, _ = w.Write(answer)
}

// workspace is a folder with the configurations and their state.
type workspace struct {
	dir string
	env []string
}

func newWorkspace(t *testing.T, provider, addr string, s *server) *workspace {
	t.Helper()
	w := &workspace{dir: t.TempDir()}
	files, err := filepath.Glob("*.tf")
	if err != nil || len(files) == 0 {
		t.Fatalf("no configurations: %v", err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		w.write(t, file, string(text))
	}
	plugins := t.TempDir()
	if provider, err = filepath.Abs(provider); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(provider, filepath.Join(plugins, "terraform-provider-vault")); err != nil {
		t.Fatal(err)
	}
	w.write(t, "cli.rc", fmt.Sprintf("provider_installation {\n  dev_overrides { \"hashicorp/vault\" = %q }\n  direct {}\n}\n", plugins))
	w.env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + w.dir, "TF_CLI_CONFIG_FILE=" + filepath.Join(w.dir, "cli.rc"), "CHECKPOINT_DISABLE=1",
		"TF_IN_AUTOMATION=1", "VAULT_ADDR=" + addr, "VAULT_TOKEN=" + s.token, "TF_VAR_database=" + s.database.Addr() + "/postgres"}
	return w
}

func (w *workspace) write(t *testing.T, name, text string) {
	t.Helper()
	if err := os.WriteFile(filepath.Join(w.dir, name), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// try runs Terraform with one request at a time, so that the recording can be replayed in its order.
func (w *workspace) try(t *testing.T, command string, args ...string) (int, string) {
	t.Helper()
	all := []string{command, "-no-color"}
	if command != "state" && command != "show" && command != "validate" {
		all = append(all, "-input=false", "-parallelism=1")
	}
	if command == "state" { // its own command comes first
		all = []string{command}
	}
	cmd := exec.CommandContext(t.Context(), "terraform", append(all, args...)...)
	cmd.Dir, cmd.Env = w.dir, w.env
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		t.Fatalf("terraform: %v", err)
	}
	return cmd.ProcessState.ExitCode(), string(out)
}

func (w *workspace) run(t *testing.T, command string, args ...string) string {
	t.Helper()
	code, out := w.try(t, command, args...)
	if code != 0 {
		t.Fatalf("terraform %s %v: code %d\n%s", command, args, code, out)
	}
	return out
}

// state is what Terraform knows of the server.
type state struct {
	Resources []struct {
		Mode, Type, Name string
		Instances        []struct {
			Key        any `json:"index_key"`
			Attributes map[string]any
		}
	}
}

func (w *workspace) state(t *testing.T) state {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(w.dir, "terraform.tfstate"))
	if err != nil {
		t.Fatal(err)
	}
	var s state
	if err := json.Unmarshal(text, &s); err != nil {
		t.Fatal(err)
	}
	return s
}

// kinds counts the resources and data sources.
func (w *workspace) kinds(t *testing.T) int {
	t.Helper()
	text := ""
	files, err := filepath.Glob(filepath.Join(w.dir, "*.tf"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		one, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		text += string(one)
	}
	all := regexp.MustCompile(`(?m)^(?:resource|data) "\w+"`).FindAllString(text, -1)
	slices.Sort(all)
	return len(slices.Compact(all))
}

// noImport are the resources that the provider cannot import, or imports as something else.
var noImport = regexp.MustCompile(`^vault_(approle_auth_backend_(login|role_secret_id)|pki_secret_backend_(cert|sign|root_cert|root_sign_intermediate|key|` +
	`intermediate_cert_request|intermediate_set_signed|config_ca|crl_config)|generic_endpoint|transit_secret_cache_config|token|identity_entity_policies|` +
	`identity_group_policies|identity_group_member_(entity|group)_ids|cert_auth_backend_role|audit_request_header|ssh_secret_backend_ca|` +
	`identity_oidc|identity_oidc_(assignment|client|provider|key_allowed_client_id))$`)

// notImported are the resources with an argument that the provider does not read back, so an import would replace or rewrite them.
var notImported = []string{"vault_audit.optional", "vault_mount.optional", "vault_kv_secret_v2.cas", `vault_transit_secret_backend_key.optional["ed25519"]`}

// imports has Terraform forget what it can import, and finds it again: nothing is created anew or destroyed.
func (w *workspace) imports(t *testing.T, vars string) {
	t.Helper()
	var blocks strings.Builder
	forget := []string{"rm"}
	for _, r := range w.state(t).Resources {
		for _, i := range r.Instances {
			id, ok := i.Attributes["id"].(string)
			if r.Mode != "managed" || noImport.MatchString(r.Type) || !ok || i.Attributes["namespace"] != nil {
				continue
			}
			address := r.Type + "." + r.Name
			if i.Key != nil {
				address += fmt.Sprintf("[%#v]", i.Key)
			}
			if slices.Contains(notImported, address) {
				continue
			}
			forget = append(forget, address)
			fmt.Fprintf(&blocks, "import {\n  to = %s\n  id = %q\n}\n", address, id)
		}
	}
	w.run(t, "state", forget...)
	w.write(t, "imports.tf", blocks.String())
	out := w.run(t, "apply", "-auto-approve", vars)
	if want := fmt.Sprintf("Resources: %d imported, 0 added", len(forget)-1); !strings.Contains(out, want) || !strings.Contains(out, " 0 destroyed") {
		t.Errorf("want %q and 0 destroyed:\n%s", want, out)
	}
	if code, plan := w.try(t, "plan", "-detailed-exitcode", vars); code != 0 {
		t.Errorf("after the import, the plan is not empty:\n%s", plan)
	}
}
