package kv

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/test/helpers/clitest"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// startTreeServer starts a dev server: ours, or the binary that the variable VAULT names.
func startTreeServer(t *testing.T) *api.Client {
	binary := os.Getenv("VAULT")
	if binary == "" {
		dir, err := cluster.Build(t.Context(), io.Discard)
		if err != nil {
			t.Fatal(err)
		}
		binary = filepath.Join(dir, "strongroom")
	}

	address := freeport.Addr(t)
	server := exec.CommandContext(t.Context(), binary, "server", "-dev", "-dev-root-token-id=root", "-dev-listen-address="+address)
	server.Env = []string{"HOME=" + t.TempDir(), "AWS_EC2_METADATA_DISABLED=true"}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Wait() })

	root, err := api.NewClient(&api.Config{Address: "http://" + address})
	if err != nil {
		t.Fatal(err)
	}
	root.SetToken("root")
	poll.Within(t, poll.Timeout, func() error {
		_, err := root.Logical().Read("sys/mounts/secret")
		return err
	})
	return root
}

// treeTest has the new mounts v1/ and v2/. Its commands go through a proxy, which can act before a chosen request.
type treeTest struct {
	*testing.T
	root      *api.Client
	token     string
	hooks     []*treeHook // for the next command
	keyboard  io.Reader   // if set, the next command runs on a terminal
	interrupt func()
	requests  atomic.Int64 // of the last command
}

type treeHook struct {
	request   string // such as "PUT v2/data/a"
	remaining atomic.Int64
	act       func()
	cached    bool             // marks the response as a caching proxy does
	response  clitest.Response // replaces the server's, if set
}

func newTreeTest(t *testing.T, root *api.Client) *treeTest {
	tt := &treeTest{T: t, root: root, token: "root"}
	for mount, engine := range map[string]string{"v1": "kv", "v2": "kv-v2"} {
		tt.write("sys/mounts/"+mount, `{"type":"`+engine+`"}`)
		t.Cleanup(func() { _ = root.Sys().Unmount(mount) })
	}
	poll.Within(t, poll.Timeout, func() error { // Vault sets up a mount in the background
		_, err := root.Logical().Read("v2/config")
		return err
	})
	return tt
}

func (t *treeTest) write(path, body string) {
	t.Helper()
	if _, err := t.root.Logical().WriteBytes(path, []byte(body)); err != nil {
		t.Error(err)
	}
}

func (t *treeTest) put(data string, names ...string) {
	t.Helper()
	for _, name := range names {
		if key, isV2 := strings.CutPrefix(name, "v2/"); isV2 {
			t.write("v2/data/"+key, `{"data":`+data+`}`)
		} else {
			t.write(name, data)
		}
	}
}

// expectField compares a field of a response, or all its data, as JSON.
func (t *treeTest) expectField(path, field, want string) {
	t.Helper()
	secret, err := t.root.Logical().Read(path)
	if err != nil {
		t.Fatal(err)
	}

	var value any
	if secret != nil {
		value = secret.Data
		if field != "" {
			value = secret.Data[field]
		}
	}
	if got, _ := json.Marshal(value); string(got) != want {
		t.Errorf("%q has %s, want %s", path, got, want)
	}
}

func (t *treeTest) expect(data string, names ...string) {
	t.Helper()
	for _, name := range names {
		if key, isV2 := strings.CutPrefix(name, "v2/"); isV2 {
			t.expectField("v2/data/"+key, "data", data)
		} else {
			t.expectField(name, "", data)
		}
	}
}

// login switches to a token with rules such as "v2/data/* read update".
func (t *treeTest) login(rules ...string) {
	var policy strings.Builder
	for _, rule := range rules {
		words := strings.Fields(rule)
		policy.WriteString(cli.PolicyRule{Path: words[0], Capabilities: words[1:]}.String() + "\n")
	}
	if err := t.root.Sys().PutPolicy("tree", policy.String()); err != nil {
		t.Fatal(err)
	}

	secret, err := t.root.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{"tree"}, NoDefaultPolicy: true})
	if err != nil {
		t.Fatal(err)
	}
	t.token = secret.Auth.ClientToken
}

// at adds a hook for the nth occurrence of a request.
func (t *treeTest) at(n int64, request string) *treeHook {
	hook := &treeHook{request: request, act: func() {}}
	hook.remaining.Store(n)
	t.hooks = append(t.hooks, hook)
	return hook
}

func (t *treeTest) startProxy(hooks []*treeHook) *httptest.Server {
	address, _ := url.Parse(t.root.Address())
	proxy := httputil.NewSingleHostReverseProxy(address)
	proxy.ErrorLog = log.New(t.Output(), "", 0)
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t.requests.Add(1)
		for _, hook := range hooks {
			if hook.request != r.Method+" "+strings.TrimPrefix(r.URL.Path, "/v1/") {
				continue
			}
			if remaining := hook.remaining.Add(-1); remaining != 0 {
				continue
			}

			hook.act()
			if hook.cached {
				w.Header().Set("X-Cache", "HIT")
			}
			if hook.response.Status != 0 {
				w.WriteHeader(hook.response.Status)
				_, _ = io.WriteString(w, hook.response.Body)
				return
			}
		}

		body, _ := io.ReadAll(r.Body) // the proxy must not still be reading it when the response starts
		r.Body = io.NopCloser(bytes.NewReader(body))
		proxy.ServeHTTP(w, r)
	}))
}

// typing runs the next command on a terminal, where the user types text.
func (t *treeTest) typing(text string) *treeTest {
	t.keyboard = strings.NewReader(text)
	return t
}

func (t *treeTest) kv(line string, code int, wants ...string) string {
	t.Helper()
	return t.vault("kv "+line, code, wants...)
}

// vault runs a command, checks its exit code and output, and returns both streams.
func (t *treeTest) vault(line string, code int, wants ...string) string {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	t.interrupt = cancel
	t.requests.Store(0)

	proxy := t.startProxy(t.hooks)
	defer proxy.Close()
	t.hooks = nil

	var out strings.Builder
	env := map[string]string{"HOME": t.TempDir(), "VAULT_ADDR": proxy.URL, "VAULT_TOKEN": t.token, "NO_COLOR": "1"}
	sys := cli.IO{Stdout: &out, Stderr: &out, LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }}
	if t.keyboard != nil {
		sys.Stdin = t.keyboard
		sys.OutIsTerminal, sys.ErrIsTerminal = true, true
		sys.ReadPassword = func(context.Context) ([]byte, error) { return nil, io.EOF }
		t.keyboard = nil
	}

	if got := cli.Run(ctx, strings.Split("vault "+line, " "), sys, clitest.NewTable(cli.Build{}), nil); got != code {
		t.Errorf("%s: exit code %d, want %d:\n%s", line, got, code, &out)
	}
	for _, want := range wants {
		if !strings.Contains(out.String(), strings.ReplaceAll(want, "{address}", "-address="+proxy.URL)) {
			t.Errorf("%s: want %q in:\n%s", line, want, &out)
		}
	}
	if strings.Contains(out.String(), "s3cret-value") && !strings.Contains(line, "-values") {
		t.Errorf("%s reveals a value:\n%s", line, &out)
	}
	return out.String()
}
