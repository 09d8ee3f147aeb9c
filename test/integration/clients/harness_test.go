//go:build clients

// Package clients holds the server and its command line to what programs written for Vault expect of it. Everything runs as a process from the
// built binary, called vault on the PATH; the clients are those that people use: hashicorp/vault/api,
// openbao/api, node-vault, hvac, and a shell.
package clients

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/nometadata"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/testenv"
)

// binDir is a folder with the program in it, as vault.
var binDir string

func TestMain(m *testing.M) {
	if len(os.Args) == 3 && os.Args[1] == helperName {
		if err := helper(os.Args[2]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	testenv.Reset()

	// Closing an httptest.Server closes the idle connections of http.DefaultTransport, which can fail a parallel test's request.
	http.DefaultClient.Transport = http.DefaultTransport.(*http.Transport).Clone()

	var err error
	if binDir, err = cluster.Build(context.Background(), os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	os.Exit(m.Run())
}

// server is a running server process.
type server struct {
	addr string // URL
	home string // its HOME
	proc *cluster.Process
}

// output is what the process has written so far.
func (s *server) output() string {
	text, err := os.ReadFile(s.proc.Log)
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// await waits until the process has written text.
func (s *server) await(t *testing.T, text string) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		if out := s.output(); !strings.Contains(out, text) {
			return fmt.Errorf("the server has not written %q but:\n%s", text, out)
		}
		return s.alive()
	})
}

// alive says whether the process still runs.
func (s *server) alive() error {
	select {
	case <-s.proc.Exited():
		return s.proc.Failure()
	default:
		return nil
	}
}

// start runs `vault server` with args, in a home of its own; it ends with the test.
func start(t *testing.T, addr string, args ...string) *server {
	t.Helper()
	s := &server{addr: addr, home: t.TempDir()}
	cmd := exec.Command(filepath.Join(binDir, "vault"), append([]string{"server"}, args...)...)
	cmd.Env = slices.Concat(os.Environ(), nometadata.Env(), []string{"HOME=" + s.home})
	supervisor := cluster.NewSupervisor()
	var err error
	if s.proc, err = supervisor.Start(cmd, filepath.Join(s.home, "server.log")); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.proc.Stop(); err != nil {
			t.Error(err)
		}
		supervisor.Close()
		if t.Failed() {
			t.Logf("the server's output:\n%s", s.output())
		}
	})
	return s
}

// startDev runs a development server whose root token is "root".
func startDev(t *testing.T, more ...string) *server {
	t.Helper()
	addr := freeport.Addr(t)
	s := start(t, "http://"+addr, append([]string{"-dev", "-dev-root-token-id=root", "-dev-listen-address=" + addr}, more...)...)
	s.await(t, "Root Token: root\n")
	return s
}

// startFile runs a server of one node on disk, with further configuration; it is not initialized.
func startFile(t *testing.T, more string) *server {
	t.Helper()
	addr, dir := freeport.Addr(t), t.TempDir()
	config := filepath.Join(dir, "strongroom.hcl")
	text := fmt.Sprintf("disable_mlock = true\nlistener \"tcp\" {\n  address = %q\n  tls_disable = true\n}\nstorage \"file\" {\n  path = %q\n}\n%s",
		addr, filepath.Join(dir, "data"), more)
	if err := os.WriteFile(config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := start(t, "http://"+addr, "-config="+config)
	s.awaitAPI(t)
	return s
}

// awaitAPI waits until the server answers.
func (s *server) awaitAPI(t *testing.T) {
	t.Helper()
	poll.Within(t, poll.Timeout, func() error {
		resp, err := http.Get(s.addr + "/v1/sys/seal-status")
		if err != nil {
			return err
		}
		resp.Body.Close()
		return s.alive()
	})
}

// client is the stock Go client with token.
func (s *server) client(t *testing.T, token string) *api.Client {
	t.Helper()
	return newClient(t, s.addr, token)
}

func newClient(t *testing.T, addr, token string) *api.Client {
	t.Helper()
	config := api.DefaultConfig()
	config.Address, config.MaxRetries = addr, 0
	config.HttpClient.Transport = watched{t, config.HttpClient.Transport}
	c, err := api.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	c.SetToken(token)
	return c
}

// unsealed initializes the server and unseals it with three of its five shares.
func (s *server) unsealed(t *testing.T) (root *api.Client, shares []string) {
	t.Helper()
	c := s.client(t, "")
	made, err := c.Sys().Init(&api.InitRequest{SecretShares: 5, SecretThreshold: 3})
	if err != nil {
		t.Fatal(err)
	}
	for _, share := range made.KeysB64[1:4] {
		if _, err := c.Sys().Unseal(share); err != nil {
			t.Fatal(err)
		}
	}
	c.SetToken(made.RootToken)
	return c, made.KeysB64
}

// must fails the test on an error, and returns the value else.
func must[T any](t *testing.T) func(T, error) T {
	return func(v T, err error) T {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return v
	}
}

// refused checks that the server refused, with that status and a first error text that contains text; "" is no text at all.
func refused(t *testing.T, err error, status int, text string) {
	t.Helper()
	var re *api.ResponseError
	switch {
	case !errors.As(err, &re):
		t.Errorf("error %v, want status %d", err, status)
	case re.StatusCode != status:
		t.Errorf("status %d, want %d: %v", re.StatusCode, status, err)
	case text == "" && len(re.Errors) != 0, text != "" && (len(re.Errors) == 0 || !strings.Contains(re.Errors[0], text)):
		t.Errorf("errors %q, want %q", re.Errors, text)
	}
}
