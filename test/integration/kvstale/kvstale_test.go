//go:build faults

package kvstale

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

type fixture struct {
	*cluster.Cluster
	t *testing.T
}

func start(t *testing.T, nodes int, secrets ...string) (fixture, *cluster.Node) {
	f := fixture{cluster.NewReady(t, nodes), t}
	leader := f.leader()
	if len(secrets) > 0 {
		f.vault(leader, "secrets enable -path=secret kv-v2")
	}
	for _, name := range secrets {
		f.vault(leader, "kv put secret/"+name+" k=v")
	}
	return f, leader
}

func (f fixture) noError(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f fixture) leader() *cluster.Node {
	n, err := f.Leader(f.t.Context())
	f.noError(err)
	return n
}

func (f fixture) vault(n *cluster.Node, args string, env ...string) string {
	f.t.Helper()
	cmd := f.Vault(f.t.Context(), n, strings.Fields(args)...)
	cmd.Env = slices.Concat(cmd.Env, env, []string{"VAULT_TOKEN=" + f.Keys.Root})
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.t.Fatalf("vault %s: %v\n%s", args, err, out)
	}
	return string(out)
}

func (f fixture) awaitLastRead(name string) {
	f.t.Helper()
	poll.Within(f.t, 20*time.Second, func() error { // the guide promises about five seconds
		if !strings.Contains(f.vault(f.leader(), "kv metadata get secret/"+name), "last_read") {
			return errors.New("secret/" + name + " has no last_read")
		}
		return nil
	})
}

// awaitLocalReads waits until n serves reads itself. A standby that has just joined forwards them.
func (f fixture) awaitLocalReads(n *cluster.Node) {
	f.t.Helper()
	poll.Until(f.t, n.Name+" to serve reads", func() bool {
		if strings.Contains(f.vault(n, "read -format=raw sys/metrics"), "route.read.secret") {
			return true
		}
		f.vault(n, "kv metadata get secret/stopped")
		return false
	})
}

func TestReadsSurviveFailover(t *testing.T) {
	t.Parallel()
	f, first := start(t, 3, "stopped", "stepped-down", "vault-0", "vault-1", "vault-2")
	standby := f.Nodes[(slices.Index(f.Nodes, first)+1)%3]
	f.awaitLocalReads(standby)
	f.vault(standby, "kv get secret/stopped")
	f.noError(standby.Terminate())
	f.awaitLastRead("stopped")
	f.noError(standby.Restart(t.Context()))
	f.noError(f.Unseal(t.Context(), standby))

	f.vault(first, "kv get secret/stepped-down")
	f.vault(first, "operator step-down")
	var second *cluster.Node
	poll.Until(t, "another leader", func() bool { second = f.leader(); return second != first })
	for _, n := range f.Nodes {
		f.awaitLocalReads(n)
		f.vault(n, "kv get secret/"+n.Name)
	}
	second.Kill()
	f.awaitLastRead("stepped-down")
	for _, n := range f.Nodes {
		if n != second {
			f.awaitLastRead(n.Name)
		}
	}
}

func TestReadsSurviveSealAndShutdown(t *testing.T) {
	t.Parallel()
	f, n := start(t, 1, "sealed", "stopped")
	for _, name := range []string{"sealed", "stopped"} {
		f.vault(n, "kv get secret/"+name)
		if name == "sealed" {
			f.vault(n, "operator seal")
		}
		f.noError(n.Terminate())
		f.noError(n.Restart(t.Context()))
		f.noError(f.Unseal(t.Context(), n))
		f.awaitLastRead(name)
	}
}

func (f fixture) expectStale(want string) {
	f.t.Helper()
	if got := f.vault(f.leader(), "kv stale -unread-days=0 -mount=secret"); got != want {
		f.t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestSettingsSurviveRecoverAndImport(t *testing.T) {
	t.Parallel()
	const expired = `Path          Reason     Date          Details
----          ------     ----          -------
secret/app    expired    2020-01-31    expired at 2020-01-31T00:00:00Z
`
	f, n := start(t, 1, "app")
	f.vault(n, "kv metadata patch -rotate-after=90d -expires-at=2020-01-31 secret/app")
	f.expectStale(expired)

	snapshot := filepath.Join(t.TempDir(), "a.snap")
	f.vault(n, "operator raft snapshot save "+snapshot)
	id := regexp.MustCompile(`snapshot_id\s+(\S+)`).FindStringSubmatch(f.vault(n, "operator raft snapshot load "+snapshot))[1]
	f.vault(n, "kv metadata delete secret/app")
	f.vault(n, "recover -snapshot-id="+id+" secret/app")
	f.vault(n, "kv get -snapshot-id="+id+" secret/app")
	f.expectStale(expired) // also stores the pending reads
	if got := f.vault(n, "kv metadata get secret/app"); strings.Contains(got, "last_read") || !strings.Contains(got, "2160h") {
		t.Errorf("after a recover and a read from the snapshot:\n%s", got)
	}

	identity, err := age.GenerateHybridIdentity()
	f.noError(err)
	key, export := filepath.Join(t.TempDir(), "key"), filepath.Join(t.TempDir(), "all.age")
	f.noError(os.WriteFile(key, []byte(identity.String()), 0o600))
	f.vault(n, "operator export -age "+identity.Recipient().String()+" "+export)
	imported, target := start(t, 1)
	imported.vault(target, "operator import -identity "+key+" "+export)
	imported.expectStale(expired)

	copied, target := start(t, 1)
	for _, want := range []string{expired, "No stale secrets (1 checked).\n"} {
		copied.vault(target, "operator import -once -from "+n.Addr, "VAULT_FROM_TOKEN="+f.Keys.Root)
		copied.expectStale(want)
		f.vault(n, "kv metadata put -expires-at= secret/app")
	}
}
