//go:build integration

// Package inplace_test starts real servers on the data directories of a real Vault, and takes them over with the command line.
package inplace_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/testenv"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

func TestMain(m *testing.M) { testenv.Main(m) }

// site is a cluster of servers on Vault's volumes.
type site struct {
	*cluster.Cluster
	t     *testing.T
	vault volumes.Cluster
	keys  string // on stdin of the import
}

// stopped returns servers that have not run yet. Like Vault's in HashiCorp's chart, they have no node_id.
func stopped(t *testing.T, name string, nodes int) *site {
	t.Helper()
	s := &site{Cluster: cluster.NewWith(t, cluster.Options{Nodes: nodes, Patience: 3}), t: t, vault: volumes.Load(t, name)}
	s.keys = strings.Join(append(s.vault.UnsealKeys, s.vault.RecoveryKeys...)[2:], "\n")
	s.Keys = &cluster.Keys{Shares: s.vault.UnsealKeys, Threshold: 3, Root: s.vault.RootToken}
	s.stop(s.Nodes...)
	s.configure(`node_id = .*`, "")
	return s
}

// three starts three servers on the recorded directories "crashed" or "restarted".
func three(t *testing.T, recording string) *site {
	t.Helper()
	s := stopped(t, "raft", 3)
	s.unpack(recording, s.Nodes...)
	s.start(s.Nodes...)
	return s
}

// onFile starts a server with storage "file".
func onFile(t *testing.T) (*site, *cluster.Node) {
	t.Helper()
	s := stopped(t, "file", 1)
	s.configure(`storage "raft"`, `storage "file"`)
	s.configure(`performance_multiplier.*`, "")
	volumes.Unpack(t, "file", s.Nodes[0].Data)
	s.start(s.Nodes...)
	return s, s.Nodes[0]
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// configure edits every node's configuration.
func (s *site) configure(pattern, replacement string) {
	s.t.Helper()
	for _, n := range s.Nodes {
		text, err := os.ReadFile(n.Config)
		s.must(err)
		s.must(os.WriteFile(n.Config, regexp.MustCompile(pattern).ReplaceAllLiteral(text, []byte(replacement)), 0o600))
	}
}

func (s *site) unpack(recording string, nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		volumes.Unpack(s.t, recording+strings.TrimPrefix(n.Name, "vault"), n.Data, s.Nodes[0].ClusterAddr, s.Nodes[1].ClusterAddr, s.Nodes[2].ClusterAddr)
	}
}

func (s *site) start(nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		s.must(n.Restart(s.t.Context()))
	}
}

func (s *site) stop(nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		s.must(n.Terminate())
	}
}

func (s *site) unseal(nodes ...*cluster.Node) {
	s.t.Helper()
	for _, n := range nodes {
		s.must(s.Unseal(s.t.Context(), n))
	}
}

// command prepares a command line with Vault's keys on stdin.
func (s *site) command(n *cluster.Node, line string) *exec.Cmd {
	cmd := s.Vault(s.t.Context(), n, strings.Fields(line)...)
	cmd.Stdin = strings.NewReader(s.keys)
	return cmd
}

const importInPlace = "operator import -in-place "

// succeeds runs a command that must succeed and print each of wanted.
func (s *site) succeeds(n *cluster.Node, line string, wanted ...string) string {
	s.t.Helper()
	return s.run(n, line, true, wanted)
}

// fails runs a command that must fail and print each of wanted.
func (s *site) fails(n *cluster.Node, line string, wanted ...string) string {
	s.t.Helper()
	return s.run(n, line, false, wanted)
}

func (s *site) run(n *cluster.Node, line string, succeeds bool, wanted []string) string {
	s.t.Helper()
	out, err := s.command(n, line).CombinedOutput()
	if (err == nil) != succeeds {
		s.t.Fatalf("%s on %s: error %v:\n%s", line, n.Name, err, out)
	}
	for _, want := range wanted {
		if !strings.Contains(strings.Join(strings.Fields(string(out)), " "), want) {
			s.t.Fatalf("%s on %s did not print %q:\n%s", line, n.Name, want, out)
		}
	}
	return string(out)
}

// sealStatus is what these tests need of `vault status`.
type sealStatus struct {
	Initialized, Sealed bool
	T, N                int
	VaultData           string `json:"vault_data"`
	Name                string `json:"cluster_name"`
	ID                  string `json:"cluster_id"`
}

func (s *site) status(n *cluster.Node) (status sealStatus) {
	s.t.Helper()
	out, _ := s.command(n, "status -format=json").Output() // exits with 2 when sealed
	s.must(json.Unmarshal(out, &status))
	return status
}

// hasSecrets checks, with Vault's root token, that kv/ has exactly these secrets. Each has its name as its value.
func (s *site) hasSecrets(n *cluster.Node, names string) {
	s.t.Helper()
	client, err := n.Client(s.vault.RootToken)
	s.must(err)
	client.SetMaxRetries(5)
	list, err := client.Logical().List("kv")
	s.must(err)
	if got := fmt.Sprint(list.Data["keys"]); got != "["+names+"]" {
		s.t.Fatalf("%s has the secrets %s, want %s", n.Name, got, names)
	}
	for name := range strings.FieldsSeq(names) {
		secret, err := client.Logical().Read("kv/" + name)
		if s.must(err); secret.Data["value"] != name {
			s.t.Errorf("kv/%s is %v", name, secret.Data)
		}
	}
}

func (s *site) write(n *cluster.Node, name string) {
	s.t.Helper()
	client, err := n.Client(s.vault.RootToken)
	s.must(err)
	_, err = client.Logical().Write("kv/"+name, map[string]any{"value": name})
	s.must(err)
}

// vaultID is the node's ID in Vault's cluster.
func (s *site) vaultID(n *cluster.Node) string {
	s.t.Helper()
	id, err := os.ReadFile(filepath.Join(n.Data, "node-id"))
	s.must(err)
	return string(id)
}

// files returns the mode, time and hash of every file on all volumes, and the names of the directories.
func (s *site) files(withOurs bool) map[string]string {
	s.t.Helper()
	all := map[string]string{}
	for _, n := range s.Nodes {
		s.must(filepath.WalkDir(n.Data, func(path string, e fs.DirEntry, err error) error {
			if !withOurs && path == ours(n) {
				return fs.SkipDir
			}
			if all[path] = "directory"; err != nil || e.IsDir() {
				return err
			}
			info, err := e.Info()
			s.must(err)
			content, err := os.ReadFile(path)
			all[path] = fmt.Sprintf("%v %v %x", info.Mode(), info.ModTime(), sha256.Sum256(content))
			return err
		}))
	}
	return all
}

// unchanged returns a check that the files are still as they are now.
func (s *site) unchanged(withOurs bool) func() {
	before := s.files(withOurs)
	return func() {
		s.t.Helper()
		if after := s.files(withOurs); !maps.Equal(before, after) {
			s.t.Fatalf("the files have changed:\nbefore %v\nafter  %v", before, after)
		}
	}
}

// ours is a path in the server's own directory.
func ours(n *cluster.Node, name ...string) string {
	return filepath.Join(append([]string{n.Data, "strongroom"}, name...)...)
}

func (s *site) remove(dir string, names ...string) {
	s.t.Helper()
	for _, name := range names {
		s.must(os.RemoveAll(filepath.Join(dir, name)))
	}
}
