//go:build clients

package clients

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/child"
	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// sshHost is a real sshd on the loopback. Its configuration, its keys and what PAM does for it are in a folder of the test's own.
type sshHost struct {
	t    *testing.T
	dir  string
	port string
	log  string
}

// helperName makes the test binary what vault-ssh-helper is: PAM runs it to have a one-time password verified.
const helperName = "ssh-helper"

// helper asks the server by the configuration file at path whether the password on stdin lets PAM_USER in, by the client that vault-ssh-helper has.
func helper(path string) error {
	config, err := api.LoadSSHHelperConfig(path)
	if err != nil {
		return err
	}
	client, err := config.NewClient()
	if err != nil {
		return err
	}
	password := make([]byte, 512)
	n, err := os.Stdin.Read(password)
	if err != nil {
		return err
	}
	got, err := client.SSHHelperWithMountPoint(config.SSHMountPoint).Verify(strings.TrimRight(string(password[:n]), "\x00"))
	if err != nil {
		return err
	}
	if got.Username != os.Getenv("PAM_USER") || got.IP != "127.0.0.1" || got.RoleName != "otp" {
		return fmt.Errorf("the password is for %s at %s by %s", got.Username, got.IP, got.RoleName)
	}
	return nil
}

// newSSHHost makes a host whose key is at hostKey below dir. PAM lets in whom the server at addr knows.
func newSSHHost(t *testing.T, addr string) *sshHost {
	t.Helper()
	if os.Getuid() != 0 {
		t.Fatal("this test starts sshd, which lets people in only if it runs as root: run the test as root")
	}
	for name, program := range map[string]string{"openssh-server": "/usr/sbin/sshd", "openssh-client": "ssh-keygen", "sshpass": "sshpass"} {
		if err := apt.Install(name, "", func() bool { _, err := exec.LookPath(program); return err == nil }); err != nil {
			t.Fatal(err)
		}
	}
	h := &sshHost{t: t, dir: t.TempDir(), port: strconv.Itoa(freeport.Port(t))}
	h.log = filepath.Join(h.dir, "log")
	own, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	h.write("helper.hcl", fmt.Sprintf("vault_addr = %q\nssh_mount_point = \"ssh\"\nallowed_roles = \"*\"\n", addr))
	h.write("pam/sshd", "auth requisite pam_exec.so quiet expose_authtok "+own+" "+helperName+" "+h.path("helper.hcl")+"\nauth required pam_permit.so\naccount required pam_permit.so\nsession required pam_permit.so\n")
	h.keygen("host")
	return h
}

func (h *sshHost) path(name string) string { return filepath.Join(h.dir, name) }

func (h *sshHost) write(name, text string) {
	h.t.Helper()
	if err := os.MkdirAll(filepath.Dir(h.path(name)), 0o700); err != nil {
		h.t.Fatal(err)
	}
	if err := os.WriteFile(h.path(name), []byte(text), 0o600); err != nil {
		h.t.Fatal(err)
	}
}

// keygen makes a key pair at name, and returns the public key.
func (h *sshHost) keygen(name string) string {
	h.t.Helper()
	if out, err := exec.CommandContext(h.t.Context(), "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", h.path(name)).CombinedOutput(); err != nil {
		h.t.Fatalf("ssh-keygen: %v\n%s", err, out)
	}
	public, err := os.ReadFile(h.path(name) + ".pub")
	if err != nil {
		h.t.Fatal(err)
	}
	return string(public)
}

// start starts sshd, in a mount namespace where /etc/pam.d and /run are the test's.
func (h *sshHost) start() {
	h.t.Helper()
	h.write("sshd_config", fmt.Sprintf(`ListenAddress 127.0.0.1:%s
HostKey %[2]s/host
HostCertificate %[2]s/host-cert.pub
TrustedUserCAKeys %[2]s/authority.pub
AuthorizedKeysFile none
PermitRootLogin yes
UsePAM yes
PasswordAuthentication no
KbdInteractiveAuthentication yes
PidFile none
LogLevel VERBOSE
`, h.port, h.dir))
	cmd := exec.Command("unshare", "--mount", "--propagation", "private", "sh", "-c",
		`mount --bind "$1/pam" /etc/pam.d && mount -t tmpfs tmpfs /run && mkdir /run/sshd && exec /usr/sbin/sshd -D -f "$1/sshd_config" -E "$1/log"`, "sh", h.dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGTERM}
	done, err := child.Start(cmd)
	if err != nil {
		h.t.Fatal(err)
	}
	h.t.Cleanup(func() {
		if err := cmd.Process.Signal(syscall.SIGTERM); err != nil {
			h.t.Error(err)
		}
		<-done
		if log, err := os.ReadFile(h.log); h.t.Failed() {
			h.t.Logf("sshd's log (%v):\n%s", err, log)
		}
	})
	poll.Within(h.t, poll.Timeout, func() error {
		conn, err := net.Dial("tcp", "127.0.0.1:"+h.port)
		if err != nil {
			return err
		}
		return conn.Close()
	})
}
