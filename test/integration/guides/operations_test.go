//go:build clients

package guides_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/s3test"
	"github.com/strongroom/strongroom/test/helpers/tpmtest"
)

// operationsFixtures covers the blocks that need only one node. TestOperations and TestPods in test/integration/e2e type the others.
func operationsFixtures() map[string]fixture {
	return map[string]fixture{
		"operations/audit":           {setup: opsAudit},
		"operations/auto-unseal":     {install: opsInstallTPM, setup: opsAutoUnseal},
		"operations/backup":          {setup: opsBackup},
		"operations/declarative":     {setup: opsDeclarative},
		"operations/hardening":       {setup: opsHardening},
		"operations/recover-secret":  {setup: opsRecoverSecret},
		"operations/troubleshooting": {install: func(t *testing.T) { installPackage(t, "sudo", "sudo") }, setup: opsDiagnose},
	}
}

// opsBlock returns the first block of a page that contains text.
func opsBlock(t *testing.T, page, text string) *markdown.Block {
	t.Helper()
	for _, b := range readPage(t, "operations/"+page) {
		if strings.Contains(b.Text, text) {
			return b
		}
	}
	t.Fatalf("%s.md has no block with %q", page, text)
	return nil
}

// opsAwait repeats commands until they print the wanted lines.
func opsAwait(t *testing.T, s *session, commands, want string) {
	t.Helper()
	b := &markdown.Block{Lang: "sh", Text: commands, Output: &markdown.Block{Text: want}, Marks: map[string]string{markRetry: ""}}
	if output, err := s.runBlock(t, b); err != nil {
		t.Fatalf("%s: %v\n%s", commands, err, output)
	}
}

// opsAfterPage checks the page's result with a command. The shell cannot be used, because the test's context is cancelled by then.
func opsAfterPage(t *testing.T, s *session, command, want string) {
	t.Cleanup(func() {
		if t.Failed() {
			return
		}
		cmd := exec.Command("sh", "-ec", command)
		cmd.Env = append(cluster.CleanEnv(), "VAULT_ADDR="+serverAddr, "HOME="+os.Getenv(homeVariable),
			"SSL_CERT_FILE="+filepath.Join(s.tlsDir, "tls.crt"), "CURL_CA_BUNDLE="+filepath.Join(s.tlsDir, "tls.crt"), "PATH="+s.server.BinDir+":"+os.Getenv("PATH"))
		output, _ := cmd.CombinedOutput() // Some checks expect an error message.
		if err := matchOutput(string(output), want); err != nil {
			t.Errorf("%s: %v\n%s", command, err, output)
		}
	})
}

// opsReload appends to the server's configuration, and sends SIGHUP.
func opsReload(t *testing.T, s *session, config string) {
	node := s.server.Nodes[0]
	writeFile(t, node.Config, readFile(t, node.Config)+config)
	check(t, syscall.Kill(node.PID(), syscall.SIGHUP))
}

// opsEnterKeys replies to each prompt for an unseal key with the next key.
func opsEnterKeys(s *session) {
	next := 0
	s.terminal.ReplyTo(regexp.MustCompile(`(?i)key.*hidden.*: *$`), func() string {
		next++
		return s.server.Keys.Shares[(next-1)%len(s.server.Keys.Shares)]
	})
}

func opsAudit(t *testing.T, s *session) {
	check(t, os.MkdirAll("/var/log/strongroom", 0o750))
	opsReload(t, s, opsBlock(t, "audit", `audit "file"`).Text)
	opsAwait(t, s, "vault audit list", "main/ file n/a")
	s.run(t, "vault kv put secret/app password=hunter2")
	s.fill("<SECRET>", "hunter2")
	opsAfterPage(t, s, `grep -q "$(vault write -field=hash sys/audit-hash/main input=hunter2)" /var/log/strongroom/audit.log; test -s /var/log/strongroom/api.log; echo found`, "found")
}

func opsInstallTPM(t *testing.T) {
	installPackage(t, "swtpm", "swtpm")
	installPackage(t, "tpm2-tools", "tpm2")
}

func opsAutoUnseal(t *testing.T, s *session) {
	tpm := tpmtest.New(t)
	tpm.Tool("changeauth", "-c", "o", "owner")
	s.save(t, "owner-password", "owner")
	s.run(t, "export TPM2TOOLS_TCTI=swtpm:path="+tpm.Socket)
	s.before["Static key"] = func() { tpm.Tool("readpublic", "-c", "0x81000001") }
	opsChangeSeals(t, s)
}

func opsChangeSeals(t *testing.T, s *session) {
	tpm := tpmtest.New(t)
	tpm.Measure(7, "secure boot")
	config := opsBlock(t, "auto-unseal", "enable_multiseal").Text
	opsReload(t, s, strings.Replace(config, `seal "tpm" {`, "seal \"tpm\" {\n  device = \""+tpm.Socket+"\"", 1))
	opsEnterKeys(s)
	// Three key holders run the same command. The page shows it twice.
	s.before["3. Approve the change"] = func() { s.run(t, "vault operator seals apply") }
	opsAfterPage(t, s, "vault status", "Seal tpm healthy")
}

// opsBucket creates the backup page's schedule with a mock of R2, and waits until the bucket has secret/longhorn-r2.
func opsBucket(t *testing.T, s *session) {
	bucket := s3test.New(t)
	s.fill("https://<YOUR_ACCOUNT_ID>.r2.cloudflarestorage.com", bucket.Endpoint)
	s.fill("<ACCESS_KEY_ID>", bucket.AccessKeyID)
	s.fill("<SECRET_ACCESS_KEY>", bucket.SecretAccessKey)
	s.run(t, "export AWS_EC2_METADATA_DISABLED=true\nvault kv put secret/longhorn-r2 key=original")
	s.run(t, s.substitute(t, opsBlock(t, "backup", "snapshot-auto/config/r2")))
	opsAwait(t, s, "vault read sys/storage/raft/snapshot-auto/status/r2", "last_snapshot_url ….snap")
}

func opsBackup(t *testing.T, s *session) {
	opsBucket(t, s)
	opsEnterKeys(s)
	s.run(t, "vault path-help sys/storage/raft/snapshot-auto/config/NAME | grep retain_weekly")
	// The restore must bring back a deleted secret.
	s.before["Restore from a bucket"] = func() {
		s.run(t, "vault delete sys/storage/raft/snapshot-auto/config/r2\nvault kv metadata delete secret/longhorn-r2")
	}
	opsAfterPage(t, s, "vault kv get -field=key secret/longhorn-r2", "original")
}

func opsRecoverSecret(t *testing.T, s *session) {
	opsBucket(t, s)
	s.fill("<TIME_BEFORE_THE_MISTAKE>", time.Now().Format(time.RFC3339Nano))
	s.run(t, "vault kv put secret/longhorn-r2 key=wrong\nvault operator raft snapshot backup")
	// Each of the page's two procedures must undo the mistake.
	s.before["Choose the snapshot"] = func() {
		s.run(t, `test "$(vault kv get -field=key secret/longhorn-r2)" = original`+"\nvault kv put secret/longhorn-r2 key=wrong")
	}
	opsAfterPage(t, s, "vault kv get -field=key secret/longhorn-r2", "original")
	s.capture(t, "<SNAPSHOT_ID>", `^snapshot_id +(\S+)`)
}

// opsDeclarative replaces the server with one that has the page's configuration, and the files of a pod's service account.
func opsDeclarative(t *testing.T, s *session) {
	const password = "correct-horse"
	check(t, s.server.Stop())
	writeFile(t, "/etc/strongroom/unseal.key", strings.Repeat("ab", 32))
	writeFile(t, "/run/secrets/kubernetes.io/serviceaccount/ca.crt", readFile(t, filepath.Join(s.tlsDir, "tls.crt")))
	writeFile(t, "/run/secrets/kubernetes.io/serviceaccount/token", "unused")
	s.server = cluster.NewWith(t, cluster.Options{
		TLSDir: s.tlsDir, Env: []string{"ADMIN_PASSWORD=" + password}, Patience: 3, Host: func(int) string { return "127.0.0.1" },
		Config: opsBlock(t, "declarative", `initialize "people"`).Text,
	})
	s.terminal.ReplyTo(regexp.MustCompile(`Password.*: *$`), func() string { return password })
	opsAfterPage(t, s, "vault kv patch -method=patch secret/hello name=you; vault policy read vault-secrets-operator", `path "secret/data/*" …`)
}

func opsHardening(t *testing.T, s *session) {
	opsAfterPage(t, s, `curl -si -H "Origin: https://app.example.com" $VAULT_ADDR/v1/sys/health | tr A-Z a-z; curl -si $VAULT_ADDR/ui/ | tr A-Z a-z`,
		"access-control-allow-origin: https://app.example.com\nx-frame-options: sameorigin")
	s.before["Quotas"] = func() { s.run(t, "vault read sys/config/state/sanitized") }
	opsAfterPage(t, s, "vault write sys/quotas/lease-count/tokens max_leases=2; for i in 1 2 3; do vault token create -policy=default; done", "…lease count quota exceeded…")
}

// opsDiagnose creates the package's user and directories. It skips the checks that depend on the machine that runs the test.
func opsDiagnose(t *testing.T, s *session) {
	check(t, s.server.Stop())
	data, err := os.MkdirTemp("/var/tmp", "strongroom") // diagnose warns about tmpfs, and only root can enter t.TempDir.
	check(t, err)
	t.Cleanup(func() { os.RemoveAll(data) })
	writeFile(t, "/etc/strongroom/strongroom.hcl", `
api_addr      = "https://vault.example.com:8200"
cluster_addr  = "https://vault.example.com:8201"
disable_mlock = true
listener "tcp" {
  address       = "0.0.0.0:8200"
  tls_cert_file = "/etc/strongroom/tls.crt"
  tls_key_file  = "/etc/strongroom/tls.key"
}
storage "raft" {
  path    = "`+data+`"
  node_id = "vault-0"
}
`)
	s.run(t, "useradd --system --no-log-init strongroom\n"+
		"chown strongroom "+data+"\n"+
		"install -m 600 -o strongroom "+s.tlsDir+"/tls.* /etc/strongroom\n"+
		"install "+s.server.BinDir+"/strongroom /usr/local/bin/vault")
	s.fill("operator diagnose", "operator diagnose -skip=system -skip=clock")
}
