//go:build integration

package ui_test

import (
	"os/exec"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

// installOpenSSH installs what browser/sshd.mjs runs.
func installOpenSSH(t *testing.T) {
	t.Helper()
	for name, binary := range map[string]string{"openssh-server": "/usr/sbin/sshd", "openssh-client": "ssh-keygen", "curl": "curl"} {
		if err := apt.Install(name, "", func() bool { _, err := exec.LookPath(binary); return err == nil }); err != nil {
			t.Fatal(err)
		}
	}
}
