//go:build services

package main

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// server is a real server with a pkcs11 seal on a token.
type server struct {
	token
	node      *cluster.Node
	cluster   *cluster.Cluster
	rootToken string
	logStart  int // where the log of the current process starts
}

// newServer initializes a server, and stores one secret. The key "one" must be on the token.
func newServer(k token, pin, moreConfig string) *server {
	self, err := os.Executable()
	k.check(err)
	k.check(os.Symlink(self, k.path("kms-aead")))
	k.check(os.Symlink(filepath.Join(built, binary), k.path(binary)))
	config := fmt.Sprintf(`plugin_directory = %q
plugin_tmpdir = %q
plugin "kms" "pkcs11" { env = ["FAULTS"] }
seal "pkcs11" {
  lib           = %q
  token_label   = "vault"
  key_label     = "one"
  rsa_oaep_hash = "sha1"
  pin           = %q
}
%s`, k.dir, socketdir.New(k.t), filepath.Join(built, "faulty.so"), pin, moreConfig)
	s := &server{token: k, cluster: cluster.NewWith(k.t, cluster.Options{Config: config, Log: "trace", Env: append(k.env(), "HSM_PIN="+userPIN)})}
	s.node = s.cluster.Nodes[0]
	var keys struct {
		Token string `json:"root_token"`
	}
	k.check(json.Unmarshal([]byte(s.vault("operator", "init", "-format=json")), &keys))
	s.rootToken = keys.Token
	poll.Until(s.t, "a write", func() bool { _, err := s.try("write", "cubbyhole/a", "value=stored"); return err == nil })
	k.t.Cleanup(func() {
		if strings.Contains(readFile(s.node.Log()), userPIN) {
			k.t.Error("the PIN is in the log")
		}
	})
	return s
}

func readFile(path string) string {
	content, _ := os.ReadFile(path)
	return string(content)
}

func (s *server) try(args ...string) (string, error) {
	cmd := s.cluster.Vault(s.t.Context(), s.node, args...)
	cmd.Env = append(append(cmd.Env, s.env()...), "VAULT_TOKEN="+s.rootToken)
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (s *server) vault(args ...string) string {
	s.t.Helper()
	out, err := s.try(args...)
	if err != nil {
		s.t.Fatalf("vault %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return out
}

func (s *server) awaitSecret() {
	s.t.Helper()
	poll.Until(s.t, "the secret", func() bool { out, _ := s.try("read", "-field=value", "cubbyhole/a"); return out == "stored" })
}

func (s *server) awaitLog(text string) {
	s.t.Helper()
	poll.Until(s.t, "the log line "+text, func() bool { return strings.Contains(readFile(s.node.Log())[s.logStart:], text) })
}

func (s *server) restart() {
	s.t.Helper()
	s.node.Kill()
	s.logStart = len(readFile(s.node.Log()))
	s.check(s.node.Restart(s.t.Context()))
}

// pluginProcess returns the directory below /proc of the server's only child.
func (s *server) pluginProcess() string {
	s.t.Helper()
	var children []string
	files, err := filepath.Glob("/proc/[0-9]*/status")
	s.check(err)
	for _, file := range files {
		if strings.Contains(readFile(file), fmt.Sprintf("\nPPid:\t%d\n", s.node.PID())) {
			children = append(children, filepath.Dir(file))
		}
	}
	if len(children) != 1 {
		s.t.Fatalf("the server's children are %q, want one", children)
	}
	return children[0]
}

func TestServerUnsealsWithTheToken(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	k.write("pin", userPIN+"\n")
	s := newServer(k, "file://"+k.path("pin"), "")
	s.restart()
	s.awaitSecret()
	t.Log(s.vault("status"))
	process := s.pluginProcess()
	if visible := readFile(process+"/cmdline") + readFile(process+"/environ"); !strings.Contains(visible, "SOFTHSM2_CONF=") || strings.Contains(visible, userPIN) {
		t.Errorf("the plugin's arguments and environment: %q", visible)
	}

	s.vault("operator", "raft", "snapshot", "save", k.path("snapshot"))
	t.Log(s.vault("operator", "raft", "snapshot", "verify", "-config="+s.node.Config, k.path("snapshot")))

	k.write("pin", "wrong-"+userPIN)
	if report, _ := s.try("operator", "doctor"); !strings.Contains(report, "seal_unhealthy") {
		t.Errorf("the doctor must report the changed PIN:\n%s", report)
	}
	s.awaitLog("has changed")
	if k.failures() != 0 || strings.Contains(readFile(s.node.Log()), "rejected the PIN") { // a good login resets the token's count
		t.Error("the running server tried the changed PIN")
	}

	s.restart()
	s.awaitLog("rejected the PIN")
	if k.failures() != 1 {
		t.Errorf("%d failed logins, want 1", k.failures())
	}
	k.write("pin", userPIN)
	s.awaitSecret()
}

func TestReloadDoesNotRetryAWrongPIN(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	k.write("pin", userPIN)
	s := newServer(k, "file://"+k.path("pin"), "enable_multiseal = true\nseal \"shamir\" {}")
	k.write("pin", "wrong-"+userPIN)
	for range 2 {
		s.logStart = len(readFile(s.node.Log()))
		k.check(syscall.Kill(s.node.PID(), syscall.SIGHUP))
		s.awaitLog("rejected the PIN")
	}
	if k.failures() > 1 {
		t.Errorf("%d failed logins, want at most 1", k.failures())
	}
	t.Log(s.vault("operator", "seals", "status"))
}

func TestHangingPluginDiesWithTheServer(t *testing.T) {
	k := newToken(t)
	k.generateAES("one")
	s := newServer(k, "env://HSM_PIN", "")
	k.check(s.node.Terminate())
	defer os.Remove(k.path("hang"))
	k.write("hang", "")
	s.restart()
	poll.Until(s.t, "the plugin to hang", func() bool { return os.Remove(k.path("hanging")) == nil })
	process, killed := s.pluginProcess(), time.Now()
	s.node.Kill()
	poll.Until(s.t, "the plugin's exit", func() bool { return readFile(process+"/cmdline") == "" }) // a zombie has none either
	if waited := time.Since(killed); waited < time.Second {
		t.Errorf("the plugin exited after %v, without waiting for the call in flight", waited)
	}
}

// The second seal is a plugin too, with OpenBao's aead wrapper.
func TestNextSealOpensTheServer(t *testing.T) {
	k := newToken(t)
	k.tool("--keypairgen --key-type rsa:2048 --label one")
	s := newServer(k, "env://HSM_PIN", fmt.Sprintf(`enable_multiseal = true
plugin "kms" "aead" { command = "kms-aead" }
seal "aead" {
  aead_type = "aes-gcm"
  key       = %q
}`, base64.StdEncoding.EncodeToString(secret.NewKey())))
	opens := func(logged string) {
		t.Helper()
		s.restart()
		s.awaitSecret()
		s.awaitLog(logged)
	}
	move := func(from, to string) { k.check(os.Rename(k.path(from), k.path(to))) }

	move("kms-aead", "removed")
	opens("install the plugin there")
	move("removed", "kms-aead")

	move(binary, "removed")
	opens("install it next to the server binary")
	move("removed", binary)

	for fault, logged := range map[string]string{"crash": "the plugin exited", "garbage": "decryption did not return the original plaintext"} {
		k.write(fault, "")
		opens(logged)
		move(fault, "removed")
	}

	k.tool("--delete-object --type privkey --label one")
	opens("the token has no")
	t.Log(s.vault("status"))
}
