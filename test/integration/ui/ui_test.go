//go:build integration

// Package ui_test uses the web UI as its readers do: in Chromium, against real servers, from setting them up on. The steps are in
// browser/, where main.mjs lists them; each is a subtest here.
//
// STRONGROOM_UI_SHOTS names a folder that gets a picture of every page in both themes; STRONGROOM_UI_ONLY, a regular expression, picks steps.
// STRONGROOM_UI_AXE=sample checks colour contrast once for each route, and does not check how pages look in a namespace.
// Outside the walks, it runs axe only on dialogs, errors, and pages without the navigation.
package ui_test

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"debug/buildinfo"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"

	"github.com/strongroom/strongroom/test/bench/tokenreview"
	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
	"github.com/strongroom/strongroom/test/helpers/ldaptest"
	"github.com/strongroom/strongroom/test/helpers/oidctest"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// step is what main.mjs says of one, a line of JSON each.
type step struct {
	Name  string
	Error string   // empty: it passed
	Notes []string // figures
	MS    int
}

// TestUI runs the steps in four parts, each on servers of its own: a page waits more than it works.
func TestUI(t *testing.T) {
	root, err := gobuild.Root()
	if err != nil {
		t.Fatal(err)
	}
	tools := install(t, root)
	installOpenSSH(t)
	run(t, root, tools.env, "make", "ui/node_modules/.package-lock.json")
	binDir, err := cluster.Build(t.Context(), t.Output())
	if err != nil {
		t.Fatal(err)
	}
	s3 := newBuckets(t)
	env := append(tools.env, "CHROMIUM="+tools.chromium, "SHELL_OF_CHROMIUM="+tools.shell, "VAULT_BIN="+filepath.Join(binDir, "vault"),
		"SHOTS="+os.Getenv("STRONGROOM_UI_SHOTS"), "ONLY="+os.Getenv("STRONGROOM_UI_ONLY"), "SETTING="+setting(t, s3, modules(t, filepath.Join(binDir, "strongroom"))))
	// Each of these is initialized, joined or restored by a step of its own.
	for name, config := range map[string]string{"PGP_NODE": "", "JOINING_NODE": "", "EMPTY_NODE": "", "NEW_NODE": "", "AUTO_NODE": staticSeal()} {
		one := cluster.NewWith(t, cluster.Options{Config: "ui = true\n" + config, Env: []string{"VAULT_RAFT_NODE_ID=" + name}})
		env = append(env, name+"="+one.Nodes[0].Addr)
	}
	for _, part := range []string{"secrets", "administration", "everybody", "walk"} {
		t.Run(part, func(t *testing.T) {
			t.Parallel()
			browse(t, filepath.Join(root, "test/integration/ui/browser/main.mjs"), tools.node, append(slices.Clip(env), "PART="+part), s3.Good.Environ())
		})
	}
}

// browse runs a part's steps on three new servers.
func browse(t *testing.T, program, node string, env, serverEnv []string) {
	audit := func(int) string {
		return fmt.Sprintf("audit \"file\" \"main\" {\n  file_path = %q\n}", filepath.Join(t.TempDir(), "audit.log"))
	}
	if slices.Contains(env, "PART=everybody") { // it tests the first day
		directories := fmt.Sprintf("audit_directories = [%q, %q]", filepath.Join(t.TempDir(), "not", "there"), t.TempDir())
		audit = func(int) string { return directories }
	}
	c := cluster.NewWith(t, cluster.Options{Nodes: 3, Patience: 3, Config: "ui = true\n", Node: audit, Env: append(serverEnv, "GOMAXPROCS=1")}) // the browser has use for the other core
	ctx := t.Context()
	if end, ok := t.Deadline(); ok { // in time to say which step it was that took so long
		var cancel context.CancelFunc
		ctx, cancel = context.WithDeadline(ctx, end.Add(-30*time.Second))
		defer cancel()
	}
	answers := filepath.Join(t.TempDir(), "answers")
	cmd := exec.CommandContext(ctx, node, program)
	cmd.Env = append(env, "ANSWERS="+answers, "HOME="+t.TempDir(), "DEV_ADDRESS="+freeport.Addr(t), fmt.Sprint("SSHD_PORT=", freeport.Port(t)))
	for i, n := range c.Nodes {
		cmd.Env = append(cmd.Env, fmt.Sprintf("NODE_%d=%s", i, n.Addr), fmt.Sprintf("KILL_NODE_%d=%s", i, killURL(t, n)))
		cmd.Env = append(cmd.Env, fmt.Sprintf("PID_OF_NODE_%d=%d", i, n.PID()))
	}
	cmd.Stderr = t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // it ends its browser
	cmd.WaitDelay = 10 * time.Second
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := startWithoutNetlink(cmd); err != nil {
		t.Fatal(err)
	}
	steps := report(t, bufio.NewScanner(out))
	if err := cmd.Wait(); err != nil {
		t.Errorf("the browser's steps: %v", errors.Join(err, context.Cause(ctx)))
	}
	described := checkAnswers(t, answers)
	t.Logf("%d steps; %d answers were held against the OpenAPI document", steps, described)
	if os.Getenv("STRONGROOM_UI_ONLY") == "" && (steps < 4 || described < 200) {
		t.Error("these are too few")
	}
}

// setting starts what sign-ins and engines ask besides the server, and describes it in JSON.
func setting(t *testing.T, s3 buckets, modules map[string]string) string {
	provider := oidctest.Start(t)
	review, err := tokenreview.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(review.Close)
	var tokens [2]string
	for i, namespace := range []string{"vault", "app"} {
		if tokens[i], err = review.Issue(namespace, "default"); err != nil {
			t.Fatal(err)
		}
	}
	directory := ldaptest.New(t)
	pg := pgtest.New(t)
	pg.Query(t, "CREATE ROLE billing WITH LOGIN PASSWORD 'first'")
	b, err := json.Marshal(map[string]any{
		"database": map[string]string{"url": pg.URL("postgres", ""), "password": pg.Password},
		"ldap": map[string]any{"url": directory.Secure, "ca": directory.CA, "people": ldaptest.People, "groups": ldaptest.Groups, "reader": ldaptest.Reader,
			"password": map[string]string{"ada": ldaptest.Password("ada"), "reader": ldaptest.Password("reader")}},
		"services":   services(t, directory),
		"buckets":    s3,
		"owners":     newOwners(t, 5),
		"reporter":   reporter(t, tokens[1]),
		"operator":   operatorURL(t),
		"jwt":        signedToken(t),
		"moving":     moving(t),
		"multiseal":  map[string]any{"withShares": multiseal(t, `seal "shamir" {}`), "withoutShares": multiseal(t, "")},
		"inPlace":    onVaultVolume(t),
		"tls":        secure(t),
		"modules":    modules,
		"oidc":       map[string]string{"oidc_discovery_url": provider.URL, "oidc_discovery_ca_pem": provider.CA, "oidc_client_id": oidctest.Client, "oidc_client_secret": oidctest.Secret},
		"kubernetes": map[string]any{"jwt": tokens[1], "config": map[string]string{"kubernetes_host": review.URL, "kubernetes_ca_cert": review.CA, "token_reviewer_jwt": tokens[0]}},
	})
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// modules are those that the linker says are in a program, and their versions.
func modules(t *testing.T, program string) map[string]string {
	info, err := buildinfo.ReadFile(program)
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]string{"Go": info.GoVersion}
	for _, m := range info.Deps {
		all[m.Path] = m.Version
		if m.Replace != nil {
			all[m.Path] = m.Replace.Version
		}
	}
	return all
}

// signedToken is a JWT of https://issuer.example, and the public key that it is verified with.
func signedToken(t *testing.T) map[string]string {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	public, err := x509.MarshalPKIXPublicKey(&key.PublicKey)
	if err != nil {
		t.Fatal(err)
	}
	signer, err := jose.NewSigner(jose.SigningKey{Algorithm: jose.ES256, Key: key}, nil)
	if err != nil {
		t.Fatal(err)
	}
	token, err := jwt.Signed(signer).Claims(map[string]any{"iss": "https://issuer.example", "sub": "build-7", "aud": "strongroom", "project": "shop",
		"iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix()}).Serialize()
	if err != nil {
		t.Fatal(err)
	}
	return map[string]string{"key": string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: public})), "token": token}
}

// report makes a subtest of each step, as it comes.
func report(t *testing.T, lines *bufio.Scanner) (steps int) {
	lines.Buffer(nil, 1<<20)
	for lines.Scan() {
		var s step
		if err := json.Unmarshal(lines.Bytes(), &s); err != nil {
			t.Logf("browser: %s", lines.Text())
			continue
		}
		steps++
		t.Run(s.Name, func(t *testing.T) {
			t.Logf("%d ms %s", s.MS, strings.Join(s.Notes, "; "))
			if s.Error != "" {
				t.Error(s.Error)
			}
		})
	}
	return steps
}

// tools are what this test needs besides Go.
type tools struct {
	node, chromium, shell string
	env                   []string
}

// install installs Debian's packages of the missing tools. .ci/tools then replaces a Node.js that is too old.
func install(t *testing.T, root string) tools {
	t.Helper()
	// The headless shell halves the CPU time of a page. Only the full browser can present a client certificate, which certutil stores.
	for name, binary := range map[string]string{
		"make": "make", "gcc": "gcc", "npm": "npm", "chromium": "chromium", "chromium-headless-shell": "chromium-headless-shell", "openssl": "openssl", "libnss3-tools": "certutil",
	} {
		if err := apt.Install(name, "", func() bool { _, err := exec.LookPath(binary); return err == nil }); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), filepath.Join(root, ".ci", "tools"))
	cmd.Stderr = t.Output()
	before, err := cmd.Output()
	if err != nil {
		t.Fatalf(".ci/tools: %v", err)
	}
	if dir := strings.TrimSpace(string(before)); dir != "" {
		t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	}
	found := tools{env: os.Environ()}
	for program, path := range map[string]*string{"node": &found.node, "chromium": &found.chromium, "chromium-headless-shell": &found.shell} {
		if *path, err = exec.LookPath(program); err != nil {
			t.Fatal(err)
		}
	}
	return found
}

func run(t *testing.T, dir string, env []string, name string, args ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), name, args...)
	cmd.Dir, cmd.Env = dir, env
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s %s: %v\n%s", name, strings.Join(args, " "), err, out)
	}
}
