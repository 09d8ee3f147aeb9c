//go:build integration

package interrupt

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// sealChange is a change from one list of seals to another. "shamir" is key shares, and other names are transit keys.
type sealChange struct {
	from, to string
	migrate  bool // with "unseal -migrate"; otherwise with "seals apply"
	nodes    int
}

// sealFixture is a cluster whose transit seals call a second server through a tripwire.
type sealFixture struct {
	fixture
	sealChange
	wire         tripwire
	transit, key string // the seals' address and token
	base         []string
}

// stanzas configures seals, and disables the transit seals that are only in old.
func (f *sealFixture) stanzas(seals, old string) string {
	var b strings.Builder
	if !f.migrate {
		b.WriteString("enable_multiseal = true\n")
	}
	enabled := strings.Fields(seals)
	for _, name := range slices.Compact(slices.Sorted(slices.Values(strings.Fields(seals + " " + old)))) {
		switch disabled := !slices.Contains(enabled, name); {
		case name != "shamir":
			fmt.Fprintf(&b, "seal \"transit\" {\n name = %q\n key_name = %[1]q\n address = %q\n token = %q\n mount_path = \"transit\"\n disable_renewal = \"true\"\n disabled = \"%t\"\n}\n",
				name, f.transit, f.key, disabled)
		case !disabled && !f.migrate:
			b.WriteString("seal \"shamir\" {}\n")
		}
	}
	return b.String()
}

func newSealFixture(t *testing.T, keys fixture, c sealChange) *sealFixture {
	f := &sealFixture{sealChange: c, key: keys.Keys.Root}
	target, err := url.Parse(keys.Nodes[0].Addr)
	keys.must(err)
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.ErrorHandler = func(w http.ResponseWriter, _ *http.Request, _ error) { w.WriteHeader(http.StatusBadGateway) }
	proxy.ModifyResponse = func(r *http.Response) error {
		f.wire.pass(strings.TrimPrefix(r.Request.URL.Path, "/v1/transit/"))
		return nil
	}
	server := httptest.NewServer(proxy)
	t.Cleanup(server.Close)
	f.transit = server.URL
	initial := f.stanzas(c.from, "")
	f.fixture = fixture{t: t, Cluster: cluster.NewWith(t, cluster.Options{Nodes: c.nodes, Patience: 1, Config: initial})}
	request := &api.InitRequest{RecoveryShares: 2, RecoveryThreshold: 2}
	if c.from == "shamir" {
		request = &api.InitRequest{SecretShares: 2, SecretThreshold: 2}
	}
	created, err := f.client(f.Nodes[0], "").Sys().Init(request)
	f.must(err)
	f.Keys = &cluster.Keys{Shares: slices.Concat(created.KeysB64, created.RecoveryKeysB64), Threshold: 2, Root: created.RootToken}
	f.open()
	f.must(f.AwaitVoters(t.Context(), c.nodes))
	_, client := f.leader()
	_, err = client.Logical().Write("cubbyhole/k", map[string]any{"v": "before"})
	f.must(err)
	for _, n := range f.Nodes {
		config, err := os.ReadFile(n.Config)
		f.base = append(f.base, strings.Replace(string(config), initial, "", 1))
		f.must(errors.Join(err, n.Terminate(), os.CopyFS(n.Data+".before", os.DirFS(n.Data))))
	}
	return f
}

func (f *sealFixture) client(n *cluster.Node, token string) *api.Client {
	client, err := n.Client(token)
	f.must(err)
	return client
}

// powerCut kills all nodes and starts them with these stanzas. With rollBack, they get the data from before the change.
func (f *sealFixture) powerCut(stanzas string, rollBack bool) {
	for i, n := range f.Nodes {
		n.Kill()
		f.must(os.WriteFile(n.Config, []byte(f.base[i]+"\n"+stanzas), 0o600))
		if rollBack {
			f.must(errors.Join(os.RemoveAll(n.Data), os.CopyFS(n.Data, os.DirFS(n.Data+".before"))))
		}
	}
	for _, n := range f.Nodes {
		f.must(n.Restart(f.t.Context()))
	}
}

// open waits until every node is unsealed and no migration is left. It enters shares only where no auto seal may open.
func (f *sealFixture) open() {
	f.t.Helper()
	for _, n := range f.Nodes {
		sys := f.client(n, "").Sys()
		f.await(n.Name+" to open", func() bool {
			st, err := sys.SealStatus()
			f.must(err)
			if st.Sealed && st.Initialized && (st.Migration || st.Type == "shamir") {
				for _, share := range f.Keys.Shares { // it fails if the node has applied a migration meanwhile
					sys.UnsealWithOptions(&api.UnsealOpts{Key: share, Migrate: st.Migration})
				}
			}
			return !st.Sealed && !st.Migration
		})
	}
}

// checkData reads the secret from before the change.
func (f *sealFixture) checkData() {
	f.t.Helper()
	f.open()
	f.await("the secret", func() bool {
		_, client := f.leader()
		got, err := client.Logical().Read("cubbyhole/k")
		if err == nil && (got == nil || got.Data["v"] != "before") {
			f.t.Fatalf("the secret is lost: %+v", got)
		}
		return err == nil
	})
}

// vault runs "vault operator seals" with args, and returns what it printed.
func (f *sealFixture) vault(n *cluster.Node, args ...string) (string, error) {
	cmd := f.Vault(f.t.Context(), n, append([]string{"operator", "seals"}, args...)...)
	cmd.Env = append(cmd.Env, "VAULT_TOKEN="+f.Keys.Root, "VAULT_MAX_RETRIES=0")
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return string(out), err
}

// apply approves the configured seals. changed is false if they were already enrolled.
func (f *sealFixture) apply(n *cluster.Node) (changed bool, err error) {
	out, err := f.vault(n, "apply", "-init")
	if err != nil || strings.Contains(out, "Nothing to apply") {
		return false, err
	}
	f.wire.pass(endOfPhase)
	_, rest, _ := strings.Cut(out, "Nonce")
	for _, share := range f.Keys.Shares {
		if _, err = f.vault(n, "apply", "-nonce="+strings.Fields(rest)[0], share); err != nil {
			return false, err
		}
		f.wire.pass(endOfPhase)
	}
	return true, nil
}

// unsealMigrate enters the shares with -migrate, and waits for the migration.
func (f *sealFixture) unsealMigrate(n *cluster.Node) error {
	sys := f.client(n, "").Sys()
	for _, share := range f.Keys.Shares {
		if _, err := sys.UnsealWithOptions(&api.UnsealOpts{Key: share, Migrate: true}); err != nil {
			return err
		}
		f.wire.pass(endOfPhase)
	}
	var err error
	f.await("the migration", func() bool {
		var st *api.SealStatusResponse
		st, err = sys.SealStatus()
		return err != nil || !st.Migration
	})
	f.wire.pass(endOfPhase)
	return err
}

// killAt kills the server during the change, and checks what a restart finds. It returns the name of the step.
func (f *sealFixture) killAt(point killPoint) (step string, acknowledged bool) {
	during := f.stanzas(f.to, f.from)
	f.powerCut(during, true)
	n := f.Nodes[0]
	var err error
	if f.migrate {
		f.wire.arm(n.PID(), point)
		err = f.unsealMigrate(n)
	} else {
		f.checkData()
		n, _ = f.leader()
		f.wire.arm(n.PID(), point)
		_, err = f.apply(n)
	}
	if step = f.wire.disarm(); step == "" {
		f.t.Fatalf("%+v was not reached: %v", point, err)
	}
	if err == nil { // it was acknowledged, so the owner may delete the old blocks
		during = f.stanzas(f.to, "")
	}
	f.powerCut(during, false)
	f.checkData()
	repeated := false
	if !f.migrate {
		f.await("the change to be completed", func() bool { // a node that does not know the leader yet is refused
			n, _ = f.leader()
			changed, err := f.apply(n)
			repeated = changed
			return err == nil
		})
	}
	f.t.Logf("killed at %+v (%s): acknowledged: %t, applied again: %t", point, step, err == nil, repeated)
	if err == nil && repeated {
		f.t.Fatal("an acknowledged change was lost")
	}
	return step, err == nil
}

// After a kill at any step, a configured seal opens the data, and the change is complete or can be repeated.
func TestKillsDuringAChangeOfSeals(t *testing.T) {
	keys := fixture{Cluster: cluster.NewReady(t, 1), t: t}
	_, client := keys.leader()
	keys.must(client.Sys().Mount("transit", &api.MountInput{Type: "transit"}))
	for _, name := range []string{"a", "b"} {
		_, err := client.Logical().Write("transit/keys/"+name, nil)
		keys.must(err)
	}
	for name, c := range map[string]sealChange{
		"add":                 {from: "shamir", to: "a shamir", nodes: 1},
		"remove":              {from: "a b", to: "b", nodes: 1},
		"replace on 3 nodes":  {from: "a", to: "b", nodes: 3},
		"migrate from shamir": {from: "shamir", to: "a", migrate: true, nodes: 1},
		"migrate between":     {from: "a", to: "b", migrate: true, nodes: 1},
		"migrate to shamir":   {from: "a", to: "shamir", migrate: true, nodes: 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newSealFixture(t, keys, c)
			for phase := range 3 {
				if c.nodes == 1 || phase == 2 { // elections are slow, and only the last phase writes
					f.killThroughout(phase)
				}
			}
		})
	}
}

// killThroughout kills the server at each step of a phase. The commit follows the last call to a seal, so it also kills at growing delays after that.
func (f *sealFixture) killThroughout(phase int) {
	point := killPoint{phase: phase}
	for ; ; point.step++ {
		if step, _ := f.killAt(point); step == endOfPhase {
			break
		}
	}
	if point.step--; phase == 0 || point.step < 0 {
		return
	}
	for point.delay = 500 * time.Microsecond; point.delay <= 8*time.Millisecond; point.delay *= 2 {
		if _, acknowledged := f.killAt(point); acknowledged {
			return
		}
	}
}
