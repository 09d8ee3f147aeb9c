package engines

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// `vault ssh` rejects invalid arguments before it sends any request.
func TestSSHRefuses(t *testing.T) {
	const noHostMount = "-host-key-mount-point (VAULT_SSH_HOST_KEY_MOUNT_POINT) is %q: pass the path of the SSH engine that signs host keys, or leave it out\n"
	clitest.RunGolden(t, []clitest.GoldenCase{
		{Args: []string{"ssh"}, Code: 1, Stderr: "An argument is missing. Usage: vault ssh [options] [USER@]HOST [SSH OPTIONS] [COMMAND]\n", Sent: []string{}},
		{Args: []string{"ssh", "-role=web", "host"}, Code: 1, Stderr: "-mode must be ca (for a signed key) or otp (for a one-time password)\n", Sent: []string{}},
		{Args: []string{"ssh", "-mode=dynamic", "-role=web", "host"}, Code: 1, Stderr: "-mode=dynamic is not supported: use ca or otp, with a role of that type\n", Sent: []string{}},
		{Args: []string{"ssh", "-mode=ca", "host"}, Code: 1, Stderr: "-role is missing: pass the name of a role in the SSH engine\n", Sent: []string{}},
		{Args: []string{"ssh", "-mode=ca", "-role=web", "-host-key-mount-point=/", "127.0.0.1"}, Code: 1, Stderr: fmt.Sprintf(noHostMount, "/"), Sent: []string{}},
		{Args: []string{"ssh", "-mode=ca", "-role=web", "-host-key-mount-point=", "127.0.0.1"}, Code: 1, Stderr: fmt.Sprintf(noHostMount, ""), Sent: []string{}},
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

// A KV v1 mount, for example, responds to any write without a body.
func TestSSHEmptyResponse(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("the fake ssh is a shell script")
	}
	script := filepath.Join(t.TempDir(), "ssh") // also passed as the key, which only the server parses
	if err := os.WriteFile(script, []byte("#!/bin/sh\necho user ann\necho hostname 127.0.0.1\n"), 0o700); err != nil {
		t.Fatal(err)
	}

	for _, mode := range []string{"otp", "ca"} {
		t.Run(mode, func(t *testing.T) {
			term := clitest.NewTerminal(t, clitest.Serve(t, map[string]clitest.Response{"PUT ssh/creds/web": clitest.NoContent, "PUT ssh/sign/web": clitest.NoContent}))
			got := term.Run("ssh", "-mode="+mode, "-role=web", "-no-exec", "-ssh-executable="+script,
				"-public-key-path="+script, "-private-key-path="+script, "127.0.0.1")
			if got.Code == 0 || !strings.Contains(got.Stderr, "returned no data") {
				t.Errorf("%+v", got)
			}
		})
	}
}
