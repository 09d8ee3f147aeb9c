//go:build pods

package e2e_test

import (
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cli/keyshare"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/markdown"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const leakedKitPath = "../../../docs/operations/leaked-kit.md"

// leak is what the holder of a kit has, after using it.
type leak struct {
	kit      string
	password string
	ca       string
	tokens   map[string]string // by kind
}

// TestLeakedKit follows the runbook, tries every part of the old kit, and recovers from the new one.
func TestLeakedKit(t *testing.T) {
	t.Parallel()
	s3 := s3test.New(t)
	install := emptyClusterGuide(t, s3.Access, installPath)
	install.follow(t, "Five commands", []expectation{{prints: []string{noProblems}}})

	p := install.pods
	old := useKit(t, install)
	install.follow(t, applicationSection, []expectation{{prints: []string{`^secret/data/apps/shop/db$`}}})
	deployApplication(t, p)
	install.awaitLastChange(t)
	p.vault(t, "vault-0", "operator", "step-down") // the page's commands must work on a standby too
	awaitFindings(t, p)

	s3.ReplaceKey("new-access-key", rand.Text()) // step 1
	g := backupGuide(t, p, s3.Access, leakedKitPath)
	write(t, filepath.Join(g.terminal.Dir, "recovery-kit.yaml"), old.kit)

	applicationSecret := func() string {
		return p.kubectl(t, "get", "secret", "db", "-n", "shop", "-o", "jsonpath={.metadata.uid} {.data}")
	}
	before := applicationSecret()
	followLeakedKit(t, g)
	if after := applicationSecret(); after != before {
		t.Errorf("the application's Secret changed from %s to %s", before, after)
	}

	old.wantRefused(t, p)
	old.wantLockedOutOfBackups(t, s3.Access, g.kit(t))

	t.Log("the operator syncs")
	p.vault(t, "vault-0", "kv", "patch", "secret/apps/shop/db", "password=rotated")
	poll.Within(t, poll.Timeout, func() error {
		if got := p.secret(t, "shop", "db")["password"]; got != "rotated" {
			return fmt.Errorf("the application's password is %q: %s", got, p.events(t, "shop", ""))
		}
		return nil
	})

	t.Log("the new kit restores the cluster")
	g.awaitLastChange(t)
	newCA := p.secret(t, "vault", "vault-tls")["ca.crt"]
	p.helm(t, "uninstall", "vault", "-n", "vault")
	p.kubectl(t, "delete", "pvc,secret", "--all", "-n", "vault")
	for _, command := range markdown.Commands(shellBlocks(t, installPath, "Recover from the kit")[0].Text)[:2] { // the operator remains
		g.does(t, command)
	}

	p.kubectl(t, "rollout", "status", "statefulset/vault", "-n", "vault", "--timeout=4m")
	g.logIn(t)
	connectTrusting(t, p, newCA)
	for version, want := range map[string]string{"1": "correct-horse", "2": "rotated"} {
		got := p.vault(t, "vault-0", "kv", "get", "-field=password", "-version="+version, "secret/apps/shop/db")
		if strings.TrimSpace(got) != want {
			t.Errorf("version %s of the restored secret is %q", version, got)
		}
	}
}

// useKit gets tokens with the kit, and adds a user.
func useKit(t *testing.T, g *guide) leak {
	p := g.pods
	l := leak{kit: g.kit(t), password: g.logIn(t), ca: p.secret(t, "vault", "vault-tls")["ca.crt"]}
	l.tokens = map[string]string{
		"login": p.root,
		"root":  p.pipe(t, l.kit, "exec", "-i", "-n", "vault", "vault-0", "--", "vault", "operator", "generate-root", "-all-keys"),
		"batch": p.vault(t, "vault-0", "token", "create", "-field=token", "-type=batch", "-orphan"),
	}
	for kind, token := range l.tokens {
		if out, err := lookUpToken(t, p, token); err != nil {
			t.Fatalf("the %s token does not work: %v\n%s", kind, err, out)
		}
	}

	p.vault(t, "vault-0", "write", "auth/userpass/users/intruder", "password="+rand.Text(), "token_policies=strongroom-admin")
	return l
}

func lookUpToken(t *testing.T, p *pods, token string) (string, error) {
	return p.inPod(t, "vault", "vault-0", "env", "VAULT_TOKEN="+strings.TrimSpace(token), "vault", "token", "lookup")
}

// followLeakedKit types every command of the page, and leaves the test logged in with the new kit.
func followLeakedKit(t *testing.T, g *guide) {
	g.follow(t, "2. See whether the kit was used", []expectation{{prints: []string{
		`(^.* update +sys/generate-root/attempt +success\n){2}`, ` userpass-admin +update +auth/userpass/login/admin +success$`,
	}}})
	g.follow(t, "3. Save the data and the audit log", []expectation{{prints: []string{`^Success! Data deleted`}}})

	const deletion = "4. Delete the old cluster"
	g.does(t, "mv export.json complete.json")
	for _, spoil := range []string{"head -n -1 complete.json > export.json", "cp complete.json export.json; touch -d yesterday export.json"} {
		g.does(t, spoil)
		if out, err := g.terminal.Type(t.Context(), shellBlocks(t, g.path, deletion)[0].Text); err == nil || strings.Contains(out, "deleted") {
			t.Fatalf("the deletion went on after %q: %v\n%s", spoil, err, out)
		}
	}
	g.does(t, "mv complete.json export.json")
	g.follow(t, deletion, []expectation{{prints: []string{`^pod "vault-2" deleted`}}})

	start := shellBlocks(t, g.path, "5. Start a new cluster")
	if len(start) != 3 {
		t.Fatalf("step 5 has %d blocks", len(start))
	}
	g.run(t, start[0], expectation{prints: []string{`^pod/vault-0 condition met$`}})
	poll.Within(t, poll.Timeout, func() error {
		if out, err := g.terminal.Type(t.Context(), start[1].Text); err != nil {
			return fmt.Errorf("%w\n%s", err, out)
		}
		return nil
	})
	g.run(t, start[2], expectation{prints: []string{`^secret/ +kv `, `^Lost:\n.*snapshot-auto/config/recommended`}})
	if t.Failed() {
		t.FailNow()
	}

	g.follow(t, "6. Write the new kit", []expectation{{prints: []string{noProblems}}})
	g.follow(t, "7. Check the new kit", []expectation{{prints: []string{noProblems, `Secret is current`, `^Success! Revoked`}}})

	password := g.logIn(t)
	g.terminal.ReplyTo(regexp.MustCompile(`Password \(will be hidden\): $`), func() string { return password })
	g.follow(t, "8. Remove other ways in", []expectation{{prints: []string{
		` intruder \(auth/userpass/users/intruder\)$`, `^  root token: `, `"path":"auth/userpass/users/intruder"$`,
	}}})
}

// wantRefused tries the shares, the password, the tokens and the CA on the running servers.
func (l leak) wantRefused(t *testing.T, p *pods) {
	generate := p.command(t.Context(), "exec", "-i", "-n", "vault", "vault-0", "--", "vault", "operator", "generate-root", "-all-keys")
	generate.Stdin = strings.NewReader(l.kit)
	if out, err := generate.CombinedOutput(); err == nil || !strings.Contains(string(out), "Code: 400") {
		t.Errorf("the old shares were not refused: %v\n%s", err, out)
	}

	out, err := p.inPod(t, "vault", "vault-0", "vault", "write", "auth/userpass/login/admin", "password="+l.password)
	if err == nil || !strings.Contains(out, "invalid username or password") {
		t.Errorf("the old password was not refused: %v\n%s", err, out)
	}

	for kind, token := range l.tokens {
		if out, err := lookUpToken(t, p, token); err == nil || !strings.Contains(out, "invalid token") {
			t.Errorf("the old %s token was not refused: %v\n%s", kind, err, out)
		}
	}

	if trusted := p.secret(t, "vault", "vault-tls")["ca.crt"]; strings.Count(trusted, "BEGIN") != 1 || trusted == l.ca {
		t.Errorf("ca.crt must have only a new CA:\n%s", trusted)
	}

	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(l.ca))
	for name, server := range p.servers(t, "vault") {
		conn, err := tls.Dial("tcp", server.Status.PodIP+":8200", &tls.Config{RootCAs: roots, ServerName: "vault.vault"})
		if err == nil {
			conn.Close()
		}
		if _, isUnknown := errors.AsType[x509.UnknownAuthorityError](err); !isUnknown {
			t.Errorf("a client with the old CA did not refuse %s: %v", name, err)
		}
	}
}

// wantLockedOutOfBackups gives the old kit's holder the bucket's new credentials too.
func (l leak) wantLockedOutOfBackups(t *testing.T, s3 s3test.Access, newKit string) {
	binDir, err := cluster.Build(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}

	dir := t.TempDir()
	for name, kit := range map[string]string{"old": l.kit, "new": newKit} {
		keys, _ := keyshare.ParseKitKeys(kit)
		write(t, filepath.Join(dir, name+".shares"), strings.Join(keys.Shares, "\n"))

		key := regexp.MustCompile(`UNSEAL_KEY: ("\w+")`).FindStringSubmatch(kit)[1]
		write(t, filepath.Join(dir, name+".hcl"), "seal \"static\" {\ncurrent_key_id = \"1\"\ncurrent_key = "+key+"\n}\n")
	}

	oldURL, newURL := s3.URL("strongroom"), s3.URL("strongroom-2")
	for _, c := range []struct {
		args    []string
		refusal string // "" if the keys work
	}{
		{[]string{"verify", "-config=old.hcl", oldURL}, ""},
		{[]string{"verify", "-config=new.hcl", newURL}, ""},
		{[]string{"verify", "-config=old.hcl", newURL}, "is not the key"},
		{[]string{"verify", "-key-file=old.shares", newURL}, "keys do not match"},
		// A comparison decrypts both snapshots with the keyring of one. So a mere rekey would fail the last case.
		{[]string{"diff", "-key-file=old.shares", oldURL, oldURL}, ""},
		{[]string{"diff", "-key-file=old.shares", oldURL, newURL}, "keys do not match"},
	} {
		cmd := exec.CommandContext(t.Context(), filepath.Join(binDir, "strongroom"), append([]string{"operator", "raft", "snapshot"}, c.args...)...)
		cmd.Dir = dir
		cmd.Env = append(cluster.CleanEnv(), s3.Environ()...)

		out, err := cmd.CombinedOutput()
		wantsSuccess := c.refusal == ""
		if (err == nil) != wantsSuccess || !strings.Contains(string(out), c.refusal) {
			t.Errorf("%s: want the refusal %q, got %v:\n%s", c.args, c.refusal, err, out)
		}
	}
}
