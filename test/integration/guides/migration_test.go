//go:build clients

package guides_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/vaultdata/volumes"
)

// migrationFixtures covers the pages about imports and exports, and the reference pages. Recorded data replaces a real Vault.
func migrationFixtures() map[string]fixture {
	return map[string]fixture{
		"guides/coming-from-vault": {install: func(t *testing.T) { installPackage(t, "age", "age-keygen") }, setup: migrationGuide},
		"reference/imports":        {setup: migrationSources},
		"reference/configuration":  {setup: migrationConfiguration},
		"reference/commands": {setup: func(_ *testing.T, s *session) {
			s.terminal.ReplyTo(regexp.MustCompile(`Token \(will be hidden\): $`), func() string { return s.server.Keys.Root })
		}},
	}
}

const (
	migrationDataDir = "/opt/vault/data"
	migrationVault   = "../../helpers/vaultdata/ordinary-2.0"
	migrationOpenBao = "../../../internal/request/storageimport/testdata/openbao-2.6.2"
)

// migrationKeys reads a recorded cluster's keys from a file in the format of `operator init -format=json`.
func migrationKeys(t *testing.T, file string) (keys volumes.Cluster) {
	check(t, json.Unmarshal([]byte(readFile(t, file)), &keys))
	return keys
}

// migrationEnterKeys replies to the import's prompts with the unseal keys that old has at that time.
func migrationEnterKeys(s *session, old *volumes.Cluster) {
	for i := range 3 {
		s.terminal.ReplyTo(regexp.MustCompile(fmt.Sprintf(`Unseal Key %d of .*: $`, i+1)), func() string { return old.UnsealKeys[i] })
	}
}

// migrationServeSnapshot starts a fake Vault that only serves the recorded snapshot.
func migrationServeSnapshot(t *testing.T, token string) (address string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/v1/sys/storage/raft/snapshot" || r.Header.Get("X-Vault-Token") != token {
			http.Error(w, "permission denied", http.StatusForbidden)
			return
		}
		http.ServeFile(w, r, migrationVault+"/vault.snap")
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// migrationNewCluster replaces the session's server with an empty one at the same address, and logs in.
func migrationNewCluster(t *testing.T, s *session) {
	check(t, s.server.Stop())
	s.server = cluster.NewWith(t, cluster.Options{TLSDir: s.tlsDir, Patience: 3, Host: func(int) string { return "127.0.0.1" }})
	check(t, s.server.Ready(t.Context()))
	s.run(t, "vault login -no-print "+s.server.Keys.Root)
}

// migrationAfterPage runs commands after the page's last block, while the shell and the current server still run.
func migrationAfterPage(t *testing.T, s *session, commands string) {
	t.Cleanup(func() {
		if t.Failed() {
			return
		}
		if output, err := s.terminal.Type(context.WithoutCancel(t.Context()), commands); err != nil {
			t.Errorf("%v\n%s", err, output)
		}
	})
}

// migrationUseNewServer points the shell at an empty server with an address of its own.
func migrationUseNewServer(t *testing.T, s *session) {
	server := cluster.NewReady(t, 1)
	s.run(t, fmt.Sprintf("export VAULT_ADDR=%s VAULT_TOKEN=%s", server.Nodes[0].Addr, server.Keys.Root))
}

// migrationGuide gives each way to migrate its own servers, after checking the result of the previous way.
// test/integration/takeover types the sections that need Kubernetes, with a real Vault.
func migrationGuide(t *testing.T, s *session) {
	snapshot, directory := migrationKeys(t, migrationVault+"/data.json"), volumes.Load(t, "file")
	old, oldAddress := snapshot, migrationServeSnapshot(t, snapshot.RootToken)
	migrationEnterKeys(s, &old)
	s.fill("<OLD_ADDRESS>", oldAddress)
	s.fill("<OLD_TOKEN>", old.RootToken)
	s.before["If you cannot block the clients"] = func() {
		s.run(t, "VAULT_TOKEN="+old.RootToken+" vault kv get secret/app\nvault write auth/userpass/login/ann password=pw")
		migrationNewCluster(t, s)
		old = directory
		volumes.Unpack(t, "file", migrationDataDir)
	}
	s.before["Import into a namespace"] = func() {
		s.run(t, "VAULT_TOKEN="+old.RootToken+" vault read kv/early")
		old = snapshot
	}
	s.before["Prepare the takeover"] = func() {
		s.run(t, "vault kv get -namespace=team secret/app\nvault read kv/early")
		s.save(t, "/etc/vault.d/vault.hcl", fmt.Sprintf(`
			storage "file" { path = %q }
			listener "tcp" {
				tls_cert_file = "%[2]s/tls.crt"
				tls_key_file  = "%[2]s/tls.key"
			}`, migrationDataDir, s.tlsDir))
	}
	s.before["Without Kubernetes"] = func() {
		check(t, s.server.Stop())
		old = directory
		s.run(t, "export VAULT_ADDR="+serverAddr+" VAULT_TOKEN="+old.RootToken)
	}
	var checkCopy string
	s.before["Copy a running server"] = func() {
		s.run(t, "vault read kv/early")
		checkCopy = migrationCopy(t, s)
	}
	s.before["Export all data"] = func() {
		s.run(t, checkCopy)
		s.run(t, "vault secrets enable -path=secret kv-v2\nvault kv put secret/app a=b")
	}
	s.before["Import an export"] = func() {
		migrationUseNewServer(t, s)
		migrationAfterPage(t, s, "vault kv get secret/app")
	}
}

// migrationEventually returns a command that repeats another until it succeeds. The terminal limits the time.
func migrationEventually(command string) string {
	return "until " + command + " >/dev/null 2>&1; do sleep 0.2; done"
}

// migrationCopy uses a second Strongroom as the old server. It returns commands that check the first sync and a later change.
func migrationCopy(t *testing.T, s *session) (commands string) {
	migrationUseNewServer(t, s)
	old := cluster.NewReady(t, 1)
	s.fill("<OLD_ADDRESS>", old.Nodes[0].Addr)
	s.fill("<OLD_TOKEN>", old.Keys.Root)
	oldVault := fmt.Sprintf("VAULT_ADDR=%s VAULT_TOKEN=%s vault ", old.Nodes[0].Addr, old.Keys.Root)
	s.run(t, oldVault+"secrets enable -path=apps kv-v2\n"+oldVault+"kv put apps/early a=b")
	return strings.Join([]string{
		migrationEventually("vault kv get apps/early"), oldVault + "kv put apps/late a=b", migrationEventually("vault kv get apps/late"),
	}, "\n")
}

// migrationSources gives each section the recorded data of its storage backend or seal.
func migrationSources(t *testing.T, s *session) {
	old := volumes.Load(t, "file")
	migrationEnterKeys(s, &old)
	volumes.Unpack(t, "file", migrationDataDir)
	volumes.Unpack(t, "file", filepath.Join(s.terminal.Dir, "vault-data"))

	s.before["Seals"] = func() {
		check(t, os.RemoveAll(migrationDataDir))
		volumes.Unpack(t, "transit", migrationDataDir, "127.0.0.1:10001")
		s.save(t, "transit-key", string(volumes.File(t, "transit-key")))
		transit := cluster.NewReady(t, 1)
		s.run(t, fmt.Sprintf("(export VAULT_ADDR=%s VAULT_TOKEN=%s; vault secrets enable transit && vault write transit/restore backup=@transit-key)",
			transit.Nodes[0].Addr, transit.Keys.Root))
		s.save(t, "vault.hcl", fmt.Sprintf(`seal "transit" {
			address    = %q
			token      = %q
			mount_path = "transit"
			key_name   = "seal"
		}`, transit.Nodes[0].Addr, transit.Keys.Root))
	}
	s.before["Unwrap the key yourself"] = func() {
		s.save(t, "old.snap", string(volumes.File(t, "awskms.snap")))
		var unwrapped map[string]string
		check(t, json.Unmarshal(volumes.File(t, "awskms-keys.json"), &unwrapped))
		// Without a terminal, the import only prints the command that unwraps the key.
		help := s.run(t, "strongroom operator import -dry-run old.snap </dev/null || true")
		_, command, _ := strings.Cut(help, "echo ")
		wrapped, _, _ := strings.Cut(command, " ")
		s.terminal.ReplyTo(regexp.MustCompile(`Unwrapped Key.*: $`), func() string { return unwrapped[wrapped] })
	}
	s.before["Import through the API"] = func() {
		s.save(t, "old.snap", readFile(t, migrationOpenBao+"/old.snap"))
		for i, key := range migrationKeys(t, migrationOpenBao+"/init.json").UnsealKeys {
			s.fill(fmt.Sprintf("<UNSEAL_KEY_%d>", i+1), key)
		}
	}
}

// migrationConfiguration frees the server's port, and provides the certificate and data directory that the page names.
func migrationConfiguration(t *testing.T, s *session) {
	check(t, s.server.Stop())
	check(t, syscall.Mount("tmpfs", "/var/lib", "tmpfs", 0, "")) // The sandbox has its own mount namespace.
	s.save(t, "/etc/strongroom/tls/cert.pem", readFile(t, filepath.Join(s.tlsDir, "tls.crt")))
	s.save(t, "/etc/strongroom/tls/key.pem", readFile(t, filepath.Join(s.tlsDir, "tls.key")))
	migrationAfterPage(t, s, "vault operator init")
}
