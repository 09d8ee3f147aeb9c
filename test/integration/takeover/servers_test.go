//go:build clients

package takeover

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// servers is a three-node cluster that can run Vault or Strongroom. Both use the same directories, configuration files and ports.
type servers struct {
	*cluster.Cluster
	vault    string // Vault's binary
	binary   string // the binary that the nodes run when they next start; if empty, they run Strongroom
	tlsDir   string
	auditDir string
}

// startVault starts an unsealed Vault cluster with Raft and TLS.
func startVault(t *testing.T) *servers {
	s := &servers{vault: vaultBinary(t), tlsDir: selfSigned(t, "server"), auditDir: t.TempDir()}
	config := fmt.Sprintf("raw_storage_endpoint = true\naudit_directories = [%q]", s.auditDir) // coming-from-vault.md tells users to add the latter
	s.binary = s.vault
	s.Cluster = cluster.NewWith(t, cluster.Options{Nodes: 3, Patience: 3, TLSDir: s.tlsDir, Config: config, Wrap: func(_ int, command []string) []string {
		if s.binary != "" {
			command[0] = s.binary
		}
		return command
	}})
	must(s.Init(t.Context(), 5, 3))(t)
	s.unseal(t)
	s.awaitVoters(t)
	return s
}

// awaitPeriodicRecords issues a certificate, and waits until Vault 2 has stored its count, about a minute after it became active.
// An import must not report such bookkeeping as lost.
func (s *servers) awaitPeriodicRecords(t *testing.T) {
	root := s.root(t)
	write(t, root, "sys/mounts/pki", fields{"type": "pki"})
	write(t, root, "pki/root/generate/internal", fields{"common_name": "Root", "key_type": "ec", "ttl": "100h"})
	write(t, root, "pki/roles/web", fields{"allow_any_name": true, "key_type": "ec", "ttl": "1h"})
	write(t, root, "pki/issue/web", fields{"common_name": "app.example.com"})
	if strings.HasPrefix(must(root.Sys().SealStatus())(t).Version, "1.") {
		return
	}
	poll.Within(t, pollTimeout, func() error {
		counts, err := root.Logical().List("sys/raw/pki-certificate-counts")
		if err == nil && (counts == nil || counts.Data["keys"] == nil) {
			time.Sleep(time.Second)
			return errors.New("Vault has not stored pki-certificate-counts yet")
		}
		return err
	})
}

// unseal submits the key shares to each node, and retries until that node is unsealed. A node that is still joining the
// cluster forgets or rejects the shares.
func (s *servers) unseal(t *testing.T) {
	t.Helper()
	for _, n := range s.Nodes {
		unseal(t, must(n.Client(""))(t), s.Keys)
	}
	s.active(t)
}

func unseal(t *testing.T, client *api.Client, keys *cluster.Keys) {
	t.Helper()
	poll.Within(t, pollTimeout, func() error {
		for _, share := range keys.Shares[:keys.Threshold] {
			if status, err := client.Sys().Unseal(share); err != nil || !status.Sealed {
				return err
			}
		}
		time.Sleep(time.Second)
		return errors.New(client.Address() + " is still sealed")
	})
}

// active waits for the active node.
func (s *servers) active(t *testing.T) (active *cluster.Node) {
	t.Helper()
	poll.Within(t, pollTimeout, func() (err error) { // until a node is active
		active, err = s.Leader(t.Context())
		return err
	})
	return active
}

func (s *servers) awaitVoters(t *testing.T) {
	t.Helper()
	poll.Within(t, pollTimeout, func() error { return s.AwaitVoters(t.Context(), len(s.Nodes)) }) // until all nodes vote
}

// root returns a client for the active node. The client uses Vault's root token.
func (s *servers) root(t *testing.T) *api.Client {
	t.Helper()
	return must(s.active(t).Client(s.Keys.Root))(t)
}

// stop stops the standbys and then the active node. It returns the node that was active.
func (s *servers) stop(t *testing.T) *cluster.Node {
	t.Helper()
	active := s.active(t)
	standbys := slices.DeleteFunc(slices.Clone(s.Nodes), func(n *cluster.Node) bool { return n == active })
	for _, n := range append(standbys, active) {
		if err := n.Terminate(); err != nil && s.binary == "" {
			t.Error(err)
		}
	}
	return active
}

// start starts all nodes with the given binary. If binary is empty, it starts Strongroom.
func (s *servers) start(t *testing.T, binary string) {
	t.Helper()
	s.binary = binary
	for _, n := range s.Nodes {
		check(t, n.Restart(t.Context()))
	}
}

// vaultFiles returns the mode and hash of every file in the data directories. It skips Strongroom's own subdirectory.
func (s *servers) vaultFiles(t *testing.T) map[string]string {
	t.Helper()
	files := map[string]string{}
	for _, n := range s.Nodes {
		check(t, filepath.WalkDir(n.Data, func(path string, entry fs.DirEntry, err error) error {
			if path == filepath.Join(n.Data, "strongroom") {
				return fs.SkipDir
			}
			if err == nil && !entry.IsDir() {
				files[path] = fmt.Sprintf("%v %x", must(entry.Info())(t).Mode(), sha256.Sum256(must(os.ReadFile(path))(t)))
			}
			return err
		}))
	}
	return files
}

// selfSigned returns a directory that contains tls.crt and tls.key. The certificate works as a client certificate, and as
// a server certificate for loopback addresses.
func selfSigned(t *testing.T, name string) (dir string) {
	dir = t.TempDir()
	check(t, cluster.WriteCertificate(dir, name))
	return dir
}
