//go:build clients

package guides_test

import (
	"os"
	"regexp"
	"testing"
)

func authInstallOpenSSH(t *testing.T) {
	installPackage(t, "openssh-server", "/usr/sbin/sshd")
	installPackage(t, "openssh-client", "ssh")
	installPackage(t, "sshpass", "sshpass")
}

// authSSHHelper replaces vault-ssh-helper. PAM passes it a one-time password, which it verifies with the server.
const authSSHHelper = `#!/bin/sh
export PATH=/usr/bin:/bin
user=$(curl -fsS --cacert /etc/ssh/vault-ca.pem -d "{\"otp\": \"$(tr -d '\0')\"}" ` + serverAddr + `/v1/ssh/verify | jq -r .data.username)
test "$user" = "$PAM_USER" && touch /run/otp-verified
`

const authSSHPAMConfig = `auth requisite pam_exec.so quiet expose_authtok /usr/local/bin/ssh-helper
auth required pam_permit.so
account required pam_permit.so
session required pam_permit.so
`

// setUpSSHHost makes the sandbox the page's host: it runs sshd on port 22, with new host keys and the user ubuntu.
func setUpSSHHost(t *testing.T, s *session) {
	check(t, os.WriteFile("/usr/local/bin/ssh-helper", []byte(authSSHHelper), 0o755))
	s.save(t, "/etc/pam.d/sshd", authSSHPAMConfig)
	s.save(t, "/etc/ssh/sshd_config.d/00-otp.conf", "KbdInteractiveAuthentication yes\nPasswordAuthentication no\n")
	s.run(t, `cp "$SSL_CERT_FILE" /etc/ssh/vault-ca.pem
ip address add 10.0.0.1/32 dev lo
id ubuntu || useradd --create-home --home-dir /srv/ubuntu ubuntu
rm -f /etc/ssh/ssh_host_* && ssh-keygen -A
mkdir -p -m 700 ~/.ssh && ssh-keygen -q -t ed25519 -N '' -f ~/.ssh/id_ed25519
service ssh start`)
	s.terminal.ReplyTo(regexp.MustCompile(`continue connecting \(yes/no.*\? $`), func() string { return "yes" })

	// Only the host's certificate can vouch for it once its key is forgotten.
	s.before["Sign host keys"] = func() { s.run(t, "rm ~/.ssh/known_hosts") }
	s.before["Log in with a one-time password"] = func() { s.run(t, "test ! -s ~/.ssh/known_hosts") }
	t.Cleanup(func() {
		if _, err := os.Stat("/run/otp-verified"); err != nil && !t.Failed() {
			t.Errorf("the last login did not use a one-time password: %v", err)
		}
	})
}
