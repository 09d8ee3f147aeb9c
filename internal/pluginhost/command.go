// Package pluginhost runs plugin binaries that speak go-plugin's gRPC protocol, and connects to them with mutual TLS. It verifies a
// binary before every start. A Pool starts instances on demand, and restarts them after a crash or hang. The package does not know which
// services a plugin offers.
package pluginhost

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"github.com/hashicorp/go-hclog"
)

// ErrUntrusted means that the binary was not started, because it failed a check.
var ErrUntrusted = errors.New("the plugin is not trusted")

type Command struct {
	Path    string
	Args    []string
	Env     []string // NAME=VALUE, or NAME to pass on the server's variable
	SHA256  []byte   // of the binary; nil skips the check
	TempDir string   // for the socket; "" is the system's
	File    FileRule
	Version string // of the plugin; informational only

	Isolated bool         // it inherits no variable, and cannot read the server's memory
	Log      hclog.Logger // gets the plugin's log; nil discards it
}

// FileRule restricts the owner and the permissions of a binary.
type FileRule struct {
	UID  *int        // plugin_file_uid; nil allows every owner
	Mode fs.FileMode // plugin_file_permissions: the most that the file may allow; 0 sets no limit
}

func (r FileRule) check(path string, info fs.FileInfo) error {
	if owner := int(info.Sys().(*syscall.Stat_t).Uid); r.UID != nil && owner != *r.UID {
		return fmt.Errorf("%w: user %d owns %s, but plugin_file_uid is %d; run \"chown %[4]d\" on it", ErrUntrusted, owner, path, *r.UID)
	}
	if mode := info.Mode().Perm(); r.Mode != 0 && mode&^r.Mode != 0 {
		return fmt.Errorf(
			"%w: %s has the mode %04o, which grants more permissions than plugin_file_permissions allows; run \"chmod %04o\" on it",
			ErrUntrusted, path, mode, mode&r.Mode)
	}
	return nil
}

// Verify checks the binary. It runs before every start, because the file may be replaced while the server runs.
func (c Command) Verify() error {
	f, err := os.OpenFile(c.Path, os.O_RDONLY|syscall.O_NONBLOCK, 0) // a named pipe must not block
	if err != nil {
		return fmt.Errorf("%w: install the plugin there", err)
	}
	defer f.Close()

	info, err := f.Stat()
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() || info.Mode()&0o111 == 0 {
		return fmt.Errorf("%s is not an executable file", c.Path)
	}
	if info.Mode()&0o002 != 0 {
		return fmt.Errorf("%w: every user can write to %s; run \"chmod o-w\" on it", ErrUntrusted, c.Path)
	}
	if err := c.File.check(c.Path, info); err != nil {
		return err
	}

	if c.SHA256 == nil {
		return nil
	}
	h := sha256.New()
	if _, err := io.Copy(h, f); err != nil {
		return err
	}
	if sum := h.Sum(nil); subtle.ConstantTimeCompare(sum, c.SHA256) != 1 {
		if c.Isolated {
			return fmt.Errorf("%w: the SHA-256 of %s is %x, not the registered checksum; restore the binary, or register the new checksum",
				ErrUntrusted, c.Path, sum)
		}
		return fmt.Errorf("%w: the SHA-256 of %s is %x, not the configured sha256sum; restore the binary, or correct sha256sum",
			ErrUntrusted, c.Path, sum)
	}
	return nil
}

// Environ returns the plugin's environment. The server's tokens and other seals' credentials are left out, unless Env names them.
func (c Command) Environ() []string {
	inherited := []string{"PATH", "HOME", "TMPDIR", "TZ", "LD_LIBRARY_PATH", "SSL_CERT_FILE", "SSL_CERT_DIR",
		"HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"}
	if c.Isolated {
		inherited = []string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"}
	}

	var env []string
	for _, entry := range append(inherited, c.Env...) {
		if strings.Contains(entry, "=") {
			env = append(env, entry)
		} else if value, ok := os.LookupEnv(entry); ok {
			env = append(env, entry+"="+value)
		}
	}
	return env
}
