//go:build clients

package guides_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// sandboxVariable names the page that the test binary follows inside a sandbox.
const sandboxVariable = "STRONGROOM_GUIDE"

// hosts are the names that resolve to 127.0.0.1 in the sandbox. The session's certificate is valid for all of them.
var hosts = []string{
	"localhost", "vault.example.com", "vault-0.example.com", "a.example.com", "cache.example.com", "db.example.com", "host.example.com",
	"git.example.com", "ldap.example.com", "login.example.com", "api.github.com", "token.actions.githubusercontent.com",
}

// sandboxScript runs in new namespaces. Loopback is their only network, so pages can use real host names and ports.
// They can also write to the directories below without changing this machine.
const sandboxScript = `set -e
ip link set lo up
mount --bind "$1" /etc
for dir in /run /srv /opt /usr/local /var/log; do mount -t tmpfs -o mode=755 tmpfs $dir; done
mkdir /usr/local/bin
shift
exec "$@"`

// buildPrograms returns the directory of the binaries, and installs the tools that every page may use.
func buildPrograms(t *testing.T) (binDir string) {
	if os.Getuid() != 0 {
		t.Fatal("the guides run in their own network and mount namespaces: run this test as root")
	}
	for program, name := range map[string]string{"ip": "iproute2", "unshare": "util-linux", "jq": "jq", "curl": "curl", "openssl": "openssl"} {
		installPackage(t, name, program)
	}
	binDir, err := cluster.Build(t.Context(), os.Stderr)
	check(t, err)
	return binDir
}

// installPackage installs a Debian package, unless its program is already on the PATH.
func installPackage(t *testing.T, name, program string) {
	t.Helper()
	check(t, apt.Install(name, "", func() bool { _, err := exec.LookPath(program); return err == nil }))
}

// runInSandbox runs this test binary again, for one page. All processes of the sandbox exit with it.
func runInSandbox(t *testing.T, page, binDir string) {
	self, err := os.Executable()
	check(t, err)
	home := t.TempDir()
	cmd := exec.CommandContext(t.Context(), "unshare", "--net", "--mount", "--pid", "--fork", "--mount-proc", "--kill-child",
		"sh", "-c", sandboxScript, "sh", copyEtc(t, home), self, "-test.run=^TestGuides$", "-test.v", "-test.timeout=15m")
	cmd.Env = append(cluster.CleanEnv(), sandboxVariable+"="+page, cluster.BinDirVariable+"="+binDir, homeVariable+"="+home)
	output, err := cmd.CombinedOutput()
	// The indentation keeps the inner test's result lines from being read as this test's.
	t.Log(strings.ReplaceAll("\n"+string(output), "\n", "\n| "))
	check(t, err)
}

// homeVariable names the reader's home directory in the sandbox.
const homeVariable = "STRONGROOM_GUIDE_HOME"

// copyEtc returns a copy of /etc with the sandbox's host names. It also moves root's home, because ssh ignores $HOME.
func copyEtc(t *testing.T, home string) string {
	etc := filepath.Join(t.TempDir(), "etc")
	lock, err := apt.Freeze()
	check(t, err)
	defer lock.Close()
	if output, err := exec.Command("cp", "-a", "/etc", etc).CombinedOutput(); err != nil {
		t.Fatalf("copy /etc: %v\n%s", err, output)
	}
	machine, err := os.Hostname()
	check(t, err)
	passwd := regexp.MustCompile(`(?m)^(root(?::[^:]*){4}:)[^:]*`).ReplaceAllString(readFile(t, "/etc/passwd"), "${1}"+home)
	for name, content := range map[string]string{"passwd": passwd, "hosts": "127.0.0.1 " + strings.Join(hosts, " ") + " " + machine + "\n"} {
		check(t, os.RemoveAll(filepath.Join(etc, name))) // It could be a link to a file outside the copy.
		writeFile(t, filepath.Join(etc, name), content)
	}
	return etc
}
