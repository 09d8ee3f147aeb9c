// Package registrytest runs Debian's docker-registry for tests, on a loopback port and in a temporary directory.
package registrytest

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// Options configure the registry. Without a user, it needs no login.
type Options struct{ User, Password string }

// Start starts a registry without TLS, and returns its address. It exits with the test.
func Start(t testing.TB, o Options) (host string) {
	t.Helper()
	err := apt.Install("docker-registry", "", func() bool {
		_, err := exec.LookPath("docker-registry")
		return err == nil
	})
	if err != nil {
		t.Fatal(err)
	}

	host = freeport.Addr(t)
	config := fmt.Sprintf("version: 0.1\nhttp: {addr: %q}\nstorage: {filesystem: {rootdirectory: %q}}\n", host, t.TempDir())
	if o.User != "" {
		hash, err := bcrypt.GenerateFromPassword([]byte(o.Password), bcrypt.MinCost)
		if err != nil {
			t.Fatal(err)
		}
		config += fmt.Sprintf("auth: {htpasswd: {realm: test, path: %q}}\n", tempFile(t, o.User+":"+string(hash)))
	}

	cmd := exec.CommandContext(t.Context(), "docker-registry", "serve", tempFile(t, config))
	cmd.Env = []string{} // REGISTRY_* variables would override the configuration
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	done, err := child.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { <-done })

	poll.Within(t, poll.Timeout, func() error {
		conn, err := net.Dial("tcp", host)
		if err != nil {
			return err
		}
		return conn.Close()
	})
	return host
}

func tempFile(t testing.TB, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
