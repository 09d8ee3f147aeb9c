package cli

import (
	"fmt"
	"testing"
)

// `vault ssh` rejects invalid arguments before it sends any request.
func TestSSHRefuses(t *testing.T) {
	const noHostMount = "-host-key-mount-point (VAULT_SSH_HOST_KEY_MOUNT_POINT) is %q: pass the path of the SSH engine that signs host keys, or leave it out\n"
	runGolden(t, []goldenCase{
		{args: []string{"ssh"}, code: 1, stderr: "An argument is missing. Usage: vault ssh [options] [USER@]HOST [SSH OPTIONS] [COMMAND]\n", sent: []string{}},
		{args: []string{"ssh", "-role=web", "host"}, code: 1, stderr: "-mode must be ca (for a signed key) or otp (for a one-time password)\n", sent: []string{}},
		{args: []string{"ssh", "-mode=dynamic", "-role=web", "host"}, code: 1, stderr: "-mode=dynamic is not supported: use ca or otp, with a role of that type\n", sent: []string{}},
		{args: []string{"ssh", "-mode=ca", "host"}, code: 1, stderr: "-role is missing: pass the name of a role in the SSH engine\n", sent: []string{}},
		{args: []string{"ssh", "-mode=ca", "-role=web", "-host-key-mount-point=/", "127.0.0.1"}, code: 1, stderr: fmt.Sprintf(noHostMount, "/"), sent: []string{}},
		{args: []string{"ssh", "-mode=ca", "-role=web", "-host-key-mount-point=", "127.0.0.1"}, code: 1, stderr: fmt.Sprintf(noHostMount, ""), sent: []string{}},
	})
}

// A quoted path stays a single ssh option value, whatever characters it contains.
func TestSSHPath(t *testing.T) {
	for path, want := range map[string]string{`/a b/c`: `"/a b/c"`, `/100%/"q"\`: `"/100%%/\"q\"\\"`} {
		if got := quoteSSHPath(path); got != want {
			t.Errorf("%s is %s", path, got)
		}
	}
}
