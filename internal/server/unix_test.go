package server

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cluster/founding"
	"github.com/strongroom/strongroom/internal/settings/socket"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// startConfigured runs a server with a configuration until the test ends.
func startConfigured(t *testing.T, text string) *running {
	t.Helper()
	c, err := loadText(t, "c.hcl", text)
	if err != nil {
		t.Fatal(err)
	}
	s, err := open(c, Options{}, hclog.NewNullLogger())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.close)
	return s
}

func initAndUnseal(t *testing.T, s *running) (share []byte, root string) {
	t.Helper()
	res, err := s.node.Init(t.Context(), founding.InitRequest{Shares: 1, Threshold: 1})
	if err != nil {
		t.Fatal(err)
	}
	if err := s.node.Unsealer.Unseal(t.Context(), bytes.Clone(res.Shares[0]), "", false); err != nil {
		t.Fatal(err)
	}
	return res.Shares[0], string(res.RootToken)
}

// overSocket sends a request from a socket whose name looks like a loopback address.
func overSocket(t *testing.T, socket, method, path, token string) int {
	t.Helper()
	const name = "127.0.0.1:1"
	defer os.Remove(name)
	dial := func(context.Context, string, string) (net.Conn, error) {
		return net.DialUnix("unix", &net.UnixAddr{Name: name}, &net.UnixAddr{Name: socket})
	}
	req, _ := http.NewRequest(method, "http://localhost/v1/"+path, strings.NewReader(`{"a":"b"}`))
	req.Header = http.Header{"X-Vault-Token": {token}, "X-Forwarded-For": {"127.0.0.1"}, "X-Strongroom-Remote": {name}}
	resp, err := (&http.Transport{DialContext: dial, DisableKeepAlives: true}).RoundTrip(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// A client of a Unix socket is in no network, on the active node and through a standby.
func TestUnixClientsHaveNoAddress(t *testing.T) {
	quiet(t)
	write(t, nil)
	start := func(name, join string) *running {
		cluster := freeport.Addr(t)
		return startConfigured(t, fmt.Sprintf(`cluster_addr = "https://%[3]s"
listener "unix" { address = "%[1]s.sock" }
listener "tcp" { address = %[2]q cluster_address = %[3]q tls_disable = true }
audit "file" { file_path = "%[5]s/%[1]s.log" }
storage "raft" { path = %[1]q %[4]s }`, name, freeport.Addr(t), cluster, join, os.Getenv("PWD")))
	}
	active := start("active", "")
	share, root := initAndUnseal(t, active)
	standby := start("standby", fmt.Sprintf("retry_join { leader_api_addr = %q }", active.config.APIAddr))
	poll.Until(t, "the node to join", func() bool { return standby.node.State().Initialized })
	if err := standby.node.Unsealer.Unseal(t.Context(), share, "", false); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "the standby to unseal", func() bool { return !standby.node.State().Sealed })
	client, err := api.NewClient(&api.Config{Address: "unix://standby.sock"})
	if err != nil {
		t.Fatal(err)
	}
	client.SetToken(root)
	put := func(path string, data map[string]any) *api.Secret {
		secret, err := client.Logical().Write(path, data)
		if err != nil {
			t.Fatal(err)
		}
		return secret
	}
	put("auth/token/roles/bound", map[string]any{"token_bound_cidrs": "0.0.0.0/0,::/0"})
	bound := put("auth/token/create/bound", map[string]any{"policies": "default", "ttl": "1h"}).Auth.ClientToken
	for _, socket := range []string{"active.sock", "standby.sock"} {
		for token, want := range map[string]int{root: 204, bound: 403} {
			if got := overSocket(t, socket, "POST", "cubbyhole/a", token); got != want {
				t.Errorf("%s: got %d, want %d", socket, got, want)
			}
		}
	}
	log, _ := os.ReadFile("active.log")
	if _, requests, found := bytes.Cut(log, []byte("auth/token/roles/bound")); !found || bytes.Contains(requests, []byte(`"remote_address"`)) {
		t.Error("the audit log must have the requests, without an address")
	}
	put("sys/quotas/rate-limit/all", map[string]any{"path": "cubbyhole/", "rate": 1, "interval": "1h"})
	overSocket(t, "active.sock", "GET", "cubbyhole/a", root)
	if got := overSocket(t, "active.sock", "GET", "cubbyhole/a", root); got != http.StatusTooManyRequests {
		t.Errorf("over the quota: %d", got)
	}
}

func TestOnlyAUnixListener(t *testing.T) {
	quiet(t)
	write(t, nil)
	_, root := initAndUnseal(t, startConfigured(t, `storage "file" { path = "data" } listener "unix" { address = "s" socket_mode = 660 }`))
	if got := overSocket(t, "s", "GET", "sys/mounts", root); got != http.StatusOK {
		t.Errorf("got %d", got)
	}
	if info, err := os.Stat("s"); err != nil || info.Mode().Perm() != 0o660 {
		t.Errorf("%v, %v", info, err)
	}
}

func TestEnableUnauthenticatedAccess(t *testing.T) {
	quiet(t)
	write(t, nil)
	initAndUnseal(t, startConfigured(t, `storage "inmem" {}
enable_unauthenticated_access = ["rekey"]
listener "unix" { address = "open" }
listener "unix" { address = "own" disable_unauthed_rekey_endpoints = true disable_unauthed_generate_root_endpoints = false }`))
	for socket, want := range map[string][2]int{"open": {200, 403}, "own": {403, 200}} {
		if got := [2]int{overSocket(t, socket, "GET", "sys/rekey/init", ""), overSocket(t, socket, "GET", "sys/generate-root/attempt", "")}; got != want {
			t.Errorf("%s: rekey and generate-root give %v, want %v", socket, got, want)
		}
	}
}

func TestSocketLimitsDoNotApplyToForwardedRequests(t *testing.T) {
	unix, tcp := Listener{MaxRequestSize: 1, Socket: new(socket.Access)}, Listener{MaxRequestSize: 2, UnauthenticatedRekey: true}
	if got := forwardedTo([]Listener{unix, tcp}); got.MaxRequestSize != 2 || got.UnauthenticatedRekey {
		t.Errorf("%+v", got)
	}
}
