//go:build integration

package doctor_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

const (
	multiseal     = "enable_multiseal = true\n"
	shamirStanza  = "seal \"shamir\" {}\n"
	enableTransit = "vault secrets enable transit; vault write -f transit/keys/unseal"
)

func transitStanza(address, token, more string) string {
	return fmt.Sprintf("seal \"transit\" {\naddress = %q\ntoken = %q\nkey_name = \"unseal\"\nmount_path = \"transit\"\n%s\n}\n", address, token, more)
}

// reloadSeals replaces the stanzas of its previous call on every node.
func (s site) reloadSeals(stanzas string) {
	const marker = "\n# seals\n"
	for _, n := range s.Nodes {
		config, err := os.ReadFile(n.Config)
		must(s.t, err)

		rest, _, _ := strings.Cut(string(config), marker)
		must(s.t, os.WriteFile(n.Config, []byte(rest+marker+stanzas), 0o600))
		must(s.t, syscall.Kill(n.PID(), syscall.SIGHUP))
	}
}

func (s site) approveSeals() {
	s.t.Helper()
	var change struct{ Nonce string }
	poll.Until(s.t, "a change of seals", func() bool {
		out, _ := s.run("vault operator seals apply -init -format=json")
		return json.Unmarshal([]byte(out), &change) == nil && change.Nonce != ""
	})

	for _, share := range s.Keys.Shares[:s.Keys.Threshold] {
		s.sh("vault operator seals apply -nonce=" + change.Nonce + " " + share)
	}
}

func (s site) refusesOwnCluster(script string) {
	s.t.Helper()
	if out, code := s.run(script); code == 0 || !strings.Contains(out, "this cluster itself") {
		s.t.Fatalf("exit code %d: %s", code, out)
	}
}

func TestTransitSealOnItsOwnCluster(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 2})
	s.sh("vault namespace create team; export VAULT_NAMESPACE=team; " + enableTransit)

	var target atomic.Pointer[cluster.Node]
	var hidesInstance atomic.Bool // as an earlier release does
	target.Store(s.Nodes[1])
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) {
		to, _ := url.Parse(target.Load().Addr)
		r.SetURL(to)
		r.Out.Header = http.Header{"X-Vault-Token": {s.token}, "X-Vault-Namespace": {"team"}}
		if hidesInstance.Load() {
			r.Out.URL.RawQuery = ""
		}
	}})
	t.Cleanup(proxy.Close)

	s.reloadSeals(multiseal + transitStanza(proxy.URL, "unused", ""))
	s.finds(doctor.Power, doctor.Warning, "seal_own_cluster", "")
	poll.Until(t, "both nodes to notice", func() bool {
		out, _ := s.run("vault operator seals status -format=json")
		return strings.Count(out, `"own cluster"`) == 2
	})
	s.refusesOwnCluster("vault operator seals apply -init")

	hidesInstance.Store(true)
	s.approveSeals()
	hidesInstance.Store(false)
	s.finds(doctor.Power, doctor.Critical, "seal_own_cluster", "lost for good")

	// A rolling upgrade still works.
	target.Store(s.Nodes[0])
	must(t, s.Nodes[1].Restart(t.Context()))
	poll.Until(t, "the restarted node to unseal itself", func() bool {
		_, code := s.on(1).run("vault status")
		return code == 0
	})

	// The advice leads to a cluster that survives a power cut.
	s.reloadSeals(multiseal + shamirStanza + transitStanza(proxy.URL, "unused", `disabled = "true"`))
	s.approveSeals()
	s.finds(doctor.Power, doctor.Warning, "manual_unseal", "")
	proxy.Close()
	must(t, s.Nodes[1].Restart(t.Context()))
	must(t, s.Unseal(t.Context(), s.Nodes[1]))
}

func TestMigrationToItsOwnCluster(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	s.sh(enableTransit)
	s.reloadSeals(transitStanza(s.node.Addr, s.token, ""))
	must(t, s.node.Restart(t.Context()))

	s.refusesOwnCluster("for share in " + strings.Join(s.Keys.Shares, " ") + "; do vault operator unseal -migrate $share; done")
}

// The transit server is a restored copy, so it has the same cluster ID, keys and tokens.
func TestTransitSealFilesChange(t *testing.T) {
	t.Parallel()
	s := start(t, cluster.Options{Nodes: 1})
	snapshot := t.TempDir() + "/backup.snap"
	s.sh(enableTransit + "; vault operator raft snapshot save " + snapshot)

	other := cluster.New(t, 1)
	other.Keys = s.Keys
	site{other, t, other.Nodes[0], ""}.sh("vault operator raft snapshot restore " + snapshot)
	must(t, other.Unseal(t.Context(), other.Nodes[0]))

	tlsDir := t.TempDir()
	must(t, cluster.WriteCertificate(tlsDir, "transit", "127.0.0.1"))
	ca, token, address := tlsDir+"/tls.crt", writeFile(t, "token", s.token), writeFile(t, "address", other.Nodes[0].Addr)
	s.reloadSeals(multiseal + transitStanza("file://"+address, "file://"+token, fmt.Sprintf("tls_ca_cert = %q", ca)))
	s.approveSeals()
	s.passes(doctor.Power)

	for _, c := range []struct{ file, content, code, text string }{
		{token, "hvs.wrong", "seal_unhealthy", "refused"},
		{ca, "garbage", "seal_unhealthy", "bad settings"},
		{address, s.node.Addr, "seal_own_cluster", ""},
	} {
		original, err := os.ReadFile(c.file)
		must(t, err)
		must(t, os.WriteFile(c.file, []byte(c.content), 0o600))
		s.finds(doctor.Power, doctor.Critical, c.code, c.text)

		must(t, os.WriteFile(c.file, append(original, '\n'), 0o600)) // changed, but valid
		s.passes(doctor.Power)
	}

	s.reloadSeals(multiseal + transitStanza(s.node.Addr, s.token, ""))
	s.finds(doctor.Power, doctor.Critical, "seal_own_cluster", "")

	must(t, s.node.Restart(t.Context()))
	poll.Until(t, "the sealed node to name the cause", func() bool {
		out, _ := s.run("vault status")
		return strings.Contains(out, "own cluster")
	})
}

func TestRewrapWithoutTheTokenFile(t *testing.T) {
	t.Parallel()
	s, transit := start(t, cluster.Options{Nodes: 1}), start(t, cluster.Options{Nodes: 1})
	transit.sh(enableTransit)
	token := writeFile(t, "token", transit.token)
	s.reloadSeals(multiseal + transitStanza(transit.node.Addr, "file://"+token, ""))
	s.approveSeals()

	must(t, os.Remove(token))
	s.finds(doctor.Power, doctor.Critical, "seal_unhealthy", "bad settings")
	transit.sh("vault write -f transit/keys/unseal/rotate")

	poll.Until(t, "a rewrap", func() bool { return strings.Contains(s.node.Tail(), "rewrapped the unseal key") })
	s.finds(doctor.Power, doctor.Critical, "seal_unhealthy", "bad settings")
}
