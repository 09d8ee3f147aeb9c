//go:build clients

package clients

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/socketdir"
)

// sshCase is a run of `vault ssh`.
type sshCase struct {
	what   string
	args   string   // of vault ssh, up to the host
	ssh    []string // more arguments for ssh
	then   string   // a command for the host
	code   int
	stdout string
	stderr string // a part of it
}

// TestSSH logs in to a real sshd by `vault ssh`, by a signed key and by a one-time password.
func TestSSH(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root := s.client(t, "root")
	write := func(path string, data map[string]any) *api.Secret {
		t.Helper()
		return must[*api.Secret](t)(root.Logical().Write(path, data))
	}
	me := must[*user.User](t)(user.Current()).Username
	for _, path := range []string{"ssh", "hosts", "other-hosts"} {
		write("sys/mounts/"+path, map[string]any{"type": "ssh"})
		write(path+"/config/ca", map[string]any{"key_type": "ed25519"})
	}
	write("ssh/roles/ca", map[string]any{"key_type": "ca", "allow_user_certificates": true, "allowed_users": me + ",other", "default_extensions": map[string]any{"permit-pty": ""}, "ttl": "5m"})
	write("ssh/roles/otp", map[string]any{"key_type": "otp", "default_user": me, "cidr_list": "127.0.0.0/8", "ttl": "5m"})
	write("hosts/roles/host", map[string]any{"key_type": "ca", "allow_host_certificates": true, "allowed_domains": "*"})

	h := newSSHHost(t, s.addr)
	public := must[[]byte](t)(os.ReadFile(h.path("host.pub")))
	signed := write("hosts/sign/host", map[string]any{"cert_type": "host", "valid_principals": "127.0.0.1", "public_key": string(public)})
	h.write("host-cert.pub", signed.Data["signed_key"].(string))
	h.write("authority.pub", must[*api.Secret](t)(root.Logical().Read("ssh/config/ca")).Data["public_key"].(string))
	h.keygen("me")
	if err := os.WriteFile(h.path("wrapper"), []byte("#!/bin/sh\necho wrapped >&2\nexec ssh \"$@\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	h.start()

	byKey := "-mode=ca -role=ca -private-key-path=" + h.path("me")
	trusting := " -host-key-mount-point=hosts"
	byPassword := "-mode=otp -role=otp -user-known-hosts-file=" + h.path("known") + " -strict-host-key-checking="
	for _, c := range []sshCase{
		{what: "a signed key", args: byKey + trusting, then: "echo in", stdout: "in\n"},
		{what: "the code of a command", args: byKey + trusting, then: "exit 7", code: 7},
		{what: "a host that the authority does not sign for", args: byKey + trusting + " -host-key-hostnames=*.example.com", then: "echo in", code: 255, stderr: "Host key verification failed"},
		{what: "another ssh", args: byKey + trusting + " -ssh-executable=" + h.path("wrapper"), then: "echo in", stdout: "in\n", stderr: "wrapped"},
		{what: "an ssh that is missing", args: byKey + " -ssh-executable=" + h.path("none"), code: 1, stderr: "Cannot run ssh"},
		{what: "a certificate for another user only", args: byKey + trusting + " -valid-principals=other", code: 255, stderr: "Permission denied"},
		{what: "a one-time password", args: byPassword + "accept-new", then: "echo in", stdout: "in\n"},
		{what: "a host that is known by now", args: byPassword + "yes", then: "echo in", stdout: "in\n"},
		{what: "a one-time password and a host CA", args: "-mode=otp -role=otp" + trusting, then: "echo in", stdout: "in\n"},
		{what: "a role that there is not", args: "-mode=ca -role=none -private-key-path=" + h.path("me"), code: 2, stderr: "unknown role: none"},
	} {
		h.login(s, me, c)
	}
	h.checkOnlyCAIsTrusted(s, me, byKey, byPassword+"no")
	h.checkRevocationsApply(s, me, byKey+trusting, "-mode=otp -role=otp"+trusting)
	h.login(s, "other", sshCase{what: "somebody whom the host does not have", args: byKey + trusting, code: 255, stderr: "Permission denied"})
	h.login(s, "nobody", sshCase{what: "a user whom the role does not allow", args: byKey, code: 2, stderr: "nobody is not a valid value for valid_principals"})

	// A password is good once, and not after its lease.
	ask := func() (string, string) {
		lent := write("ssh/creds/otp", map[string]any{"ip": "127.0.0.1"})
		return lent.Data["key"].(string), lent.LeaseID
	}
	verify := func(password string) error {
		_, err := s.client(t, "").SSHHelper().Verify(password)
		return err
	}
	used, _ := ask()
	if err := verify(used); err != nil {
		t.Error(err)
	}
	refused(t, verify(used), 400, "OTP not found")
	over, lease := ask()
	if err := root.Sys().Revoke(lease); err != nil {
		t.Fatal(err)
	}
	refused(t, verify(over), 400, "OTP not found")
}

// checkOnlyCAIsTrusted checks that no other source of trust lets ssh accept a host that -host-key-mount-point did not sign.
func (h *sshHost) checkOnlyCAIsTrusted(s *server, me string, modes ...string) {
	h.t.Helper()
	h.write("listed", "[127.0.0.1]:"+h.port+" "+string(must[[]byte](h.t)(os.ReadFile(h.path("host.pub")))))
	shared := "-oControlPath=" + filepath.Join(socketdir.New(h.t), "s")
	h.login(s, me, sshCase{what: "a shared connection", args: modes[0], ssh: []string{shared, "-oControlMaster=yes", "-oControlPersist=5m", "-E" + h.path("shared.log"), "-oGlobalKnownHostsFile=" + h.path("listed")}, then: "true"})
	defer func() {
		if out, err := exec.Command("ssh", "-F", "none", shared, "-Oexit", "127.0.0.1").CombinedOutput(); err != nil {
			h.t.Errorf("close the shared connection: %v\n%s", err, out)
		}
	}()
	for _, mode := range modes {
		args := mode + " -host-key-mount-point=other-hosts"
		for _, option := range []string{
			"-oStrictHostKeyChecking=no", "-oUserKnownHostsFile=" + h.path("listed"), "-oGlobalKnownHostsFile=" + h.path("listed"),
			"-oKnownHostsCommand=/bin/cat " + h.path("listed"), "-oNoHostAuthenticationForLocalhost=yes", shared,
		} {
			h.login(s, me, sshCase{what: mode + " " + option, args: args, ssh: []string{option}, then: "echo in", code: 255, stderr: "Host key verification failed"})
		}
		h.login(s, me, sshCase{what: mode + " -S", args: args, ssh: []string{"-S", strings.TrimPrefix(shared, "-oControlPath=")}, then: "echo in", code: 1, stderr: "-S option"})
	}
}

// checkRevocationsApply checks that a host key with a valid certificate is refused if any known_hosts file revokes it.
func (h *sshHost) checkRevocationsApply(s *server, me string, modes ...string) {
	h.t.Helper()
	for _, name := range []string{"revoked", "revoked  keys"} {
		h.write(name, "# a comment\n  @revoked * "+strings.TrimSpace(string(must[[]byte](h.t)(os.ReadFile(h.path("host.pub"))))))
	}
	home := must[string](h.t)(filepath.EvalSymlinks(must[*user.User](h.t)(user.Current()).HomeDir))
	fromHome := must[string](h.t)(filepath.Rel(home, h.path("revoked")))
	for _, args := range modes {
		for _, option := range []string{
			"-oGlobalKnownHostsFile=" + h.path("revoked"), "-oGlobalKnownHostsFile=~/" + fromHome, "-oGlobalKnownHostsFile=~" + me + "/" + fromHome,
			"-oUserKnownHostsFile=" + h.path("missing") + ` "` + h.path("revoked  keys") + `"`,
		} {
			h.login(s, me, sshCase{what: args + " " + option, args: args, ssh: []string{option}, then: "echo in", code: 255, stderr: "REVOKED HOST KEY"})
		}
		h.login(s, me, sshCase{what: args + " and the flag", args: args + " -user-known-hosts-file=" + h.path("revoked"), then: "echo in", code: 255, stderr: "REVOKED HOST KEY"})
	}
}

// login runs `vault ssh` for a user of the host.
func (h *sshHost) login(s *server, who string, c sshCase) {
	h.t.Helper()
	args := append([]string{"ssh"}, strings.Fields(c.args)...)
	args = append(append(args, who+"@127.0.0.1", "-F", "none", "-p", h.port), c.ssh...)
	if c.then != "" {
		args = append(args, c.then)
	}
	cmd := exec.CommandContext(h.t.Context(), filepath.Join(binDir, "vault"), args...)
	cmd.Env = append(os.Environ(), "VAULT_ADDR="+s.addr, "VAULT_TOKEN=root", "HOME="+s.home)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	code := 0
	if ended, ok := errors.AsType[*exec.ExitError](err); ok {
		code = ended.ExitCode()
	} else if err != nil {
		h.t.Fatal(err)
	}
	if code != c.code || stdout.String() != c.stdout || !strings.Contains(stderr.String(), c.stderr) {
		h.t.Errorf("%s: code %d, want %d\n%s\n%s", c.what, code, c.code, &stdout, &stderr)
	}
}
