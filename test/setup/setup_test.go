// Package setup_test runs "vault operator setup" when things go wrong. TestInstall in test/integration/e2e runs it on pods.
package setup_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const config = `
enable_multiseal = true
enable_unauthenticated_access = ["generate-root"]
seal "static" {
  priority       = 1
  current_key_id = "1"
  current_key    = "file://%s/recovery/UNSEAL_KEY"
}
seal "shamir" {}
restore "aws-s3" { url = "env://BACKUP_URL" }
`

// pod is one server, with the files and variables that the chart provides.
type pod struct {
	*cluster.Cluster
	dir string
	env []string
}

func newPod(t *testing.T, s3 s3test.Access, keyDigit string) *pod {
	return newPodWith(t, s3, keyDigit, "")
}

func newPodWith(t *testing.T, s3 s3test.Access, keyDigit, moreConfig string) *pod {
	p, secret := &pod{dir: t.TempDir()}, s3.Env()
	secret["BACKUP_URL"], secret["UNSEAL_KEY"] = s3.URL("kit"), strings.Repeat(keyDigit, 64)
	for name, value := range secret {
		p.write(t, "recovery/"+name, value)
		p.env = append(p.env, name+"="+value)
	}
	p.write(t, "config/recovery-kit.yaml", "apiVersion: v1\nkind: Secret\nmetadata: {name: vault-recovery}\n")
	p.write(t, "config/replicas", "1")
	p.Cluster = cluster.NewWith(t, cluster.Options{Config: fmt.Sprintf(config, p.dir) + moreConfig, Env: p.env})
	return p
}

func (p *pod) write(t *testing.T, name, text string) {
	path := filepath.Join(p.dir, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// vault runs a command whose output must contain want, and returns its standard output.
func (p *pod) vault(t *testing.T, want string, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := p.Vault(t.Context(), p.Nodes[0], args...)
	cmd.Env, cmd.Stderr = append(cmd.Env, p.env...), &stderr
	out, err := cmd.Output()
	if !strings.Contains(string(out)+stderr.String(), want) {
		t.Fatalf("%s: %v, and the output lacks %q:\n%s%s", args, err, want, out, &stderr)
	}
	return string(out)
}

func (p *pod) setup(t *testing.T, want, timeout string) (kit string) {
	t.Helper()
	return p.vault(t, want, "operator", "setup", "-dir="+p.dir, "-timeout="+timeout)
}

func TestSetup(t *testing.T) {
	s3 := s3test.New(t)
	p := newPod(t, s3.Access, "1")
	const odd = "\"\\ #: é\x7f\n---\n😀"
	p.write(t, "recovery/NOTE", odd)
	const monitor = "https://monitor.test/api/push/token?status=up&msg=OK"
	p.write(t, "recovery/HEARTBEAT_URL", monitor)

	readOnly := s3.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	kit := p.setup(t, "The set-up is incomplete", "2m")
	readOnly.Release()
	var manifest struct{ StringData map[string]string }
	if err := yaml.Unmarshal([]byte(kit), &manifest); err != nil || manifest.StringData["NOTE"] != odd || manifest.StringData["UNSEAL_KEY"] != strings.Repeat("1", 64) {
		t.Errorf("the kit's Secret is %q: %v", manifest.StringData, err)
	}
	if got := manifest.StringData["HEARTBEAT_URL"]; got != monitor {
		t.Errorf("the kit's HEARTBEAT_URL is %q", got)
	}
	_, keys, _ := strings.Cut(kit, "# Password")
	if again := p.setup(t, "FIRST password", "1h"); !strings.Contains(again, keys) {
		t.Errorf("a second run lacks the first one's keys:\n%s", again)
	}

	password := regexp.MustCompile(`admin: (\w+)`).FindStringSubmatch(keys)[1]
	shares := regexp.MustCompile(`[0-9a-f]{66}`).FindAllString(keys, -1)
	p.wantNotStored(t, append([]string{password}, shares...))

	if accessors := p.vault(t, "Keys", "list", "auth/token/accessors"); len(strings.Fields(accessors)) != 3 {
		t.Errorf("the administrator's token should be the only one:\n%s", accessors)
	}
	p.vault(t, "version", "kv", "put", "secret/app", "a=kept")
	p.vault(t, "s3://", "operator", "raft", "snapshot", "backup", "recommended")
	p.vault(t, " at 127.0.0.1 ", "operator", "doctor")

	p.vault(t, "Success", "token", "revoke", "-self")
	output := p.setup(t, "needs an administrator's login", "2m")
	p.generateRoot(t, shares)
	login := []string{"login", "-method=userpass", "username=admin", "password=" + password}
	p.vault(t, "Success", login...)
	p.setup(t, "keeps its password", "2m")

	s3.SetObject("kit/vault-snapshot-20260301T120000.000Z_another-cluster_9f86d081-884c7d65_4bb9df7d_42.snap", []byte("snapshot"))
	p.vault(t, "Success", "delete", "sys/storage/raft/snapshot-auto/config/recommended")
	output += p.setup(t, "pass -allow-shared-prefix", "2m")
	p.vault(t, "keeps its password", "operator", "setup", "-dir="+p.dir, "-allow-shared-prefix")

	readOnly = s3.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put})
	output += p.setup(t, "The set-up is incomplete", "2m")
	readOnly.Release()
	p.write(t, "recovery/AWS_SECRET_ACCESS_KEY", "untested")
	output += p.setup(t, "AWS_SECRET_ACCESS_KEY differs", "2m")
	if err := os.RemoveAll(filepath.Join(p.dir, "recovery")); err != nil {
		t.Fatal(err)
	}
	output += p.setup(t, "Secret is missing", "2m")
	p.Nodes[0].Kill()

	// The five commands, typed again with the same bucket, must not start a second cluster. The kit's shares still unseal the first.
	p = newPod(t, s3.Access, "2")
	p.awaitRestore(t)
	if output += p.setup(t, "apply its recovery kit", "0s"); output != "" {
		t.Errorf("a failed run printed a kit:\n%s", output)
	}
	for _, share := range shares[2:] {
		p.vault(t, "Sealed", "operator", "unseal", share)
	}
	p.vault(t, "Success", login...)
	p.vault(t, "kept", "kv", "get", "secret/app")
	accessor := p.vault(t, "auth_", "read", "-field=accessor", "sys/auth/kubernetes")
	p.vault(t, strings.TrimSpace(accessor), "policy", "read", "strongroom-apps")
	if kit := p.setup(t, "No kit was written", "0s"); kit != "" {
		t.Errorf("it printed a kit whose key decrypts nothing:\n%s", kit)
	}

	p.write(t, "recovery/UNSEAL_KEY", strings.Repeat("1", 64))
	poll.Until(t, "the advice to restart", func() bool {
		return strings.Contains(p.vault(t, "", "operator", "seals", "status"), "now have the right key")
	})
}

// wantNotStored searches an export, and the keys in the pod's home directory.
func (p *pod) wantNotStored(t *testing.T, secrets []string) {
	export := filepath.Join(t.TempDir(), "all.jsonl")
	p.vault(t, "", "operator", "export", "-unencrypted", export)

	var home string
	for _, variable := range p.Nodes[0].Env() {
		if dir, ok := strings.CutPrefix(variable, "HOME="); ok {
			home = dir // the last one applies
		}
	}

	for _, file := range []string{export, filepath.Join(home, ".vault-setup")} {
		content, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, secret := range secrets {
			if strings.Contains(string(content), secret) {
				t.Errorf("%s has a key of the kit", file)
			}
		}
	}
}

// generateRoot uses the shares in both ways, without a valid token, while a stranger starts attempts.
func (p *pod) generateRoot(t *testing.T, shares []string) {
	stranger := []string{"write", "-force", "sys/generate-root/attempt"}
	p.vault(t, "nonce", stranger...)
	nonce := strings.Fields(p.vault(t, "Nonce", "operator", "generate-root", "-init"))[1]
	for _, share := range shares[:3] {
		p.vault(t, "nonce", stranger...)
		p.vault(t, nonce, "operator", "generate-root", share)
	}

	p.vault(t, "nonce", stranger...)
	root := p.vault(t, "hvs.", "operator", "generate-root", "-all-keys", strings.Join(shares, " "))
	p.vault(t, "root", "login", strings.TrimSpace(root))
}

func (p *pod) awaitRestore(t *testing.T) {
	poll.Within(t, poll.Timeout, func() error {
		if status := p.vault(t, "", "status"); !strings.Contains(status, "Snapshot Taken") {
			return fmt.Errorf("nothing is restored:\n%s", status)
		}
		return nil
	})
}
