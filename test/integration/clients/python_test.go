//go:build clients

package clients

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/apt"
)

// withHVAC returns a Python that has the stock client. It installs Debian's if there is none.
func withHVAC(t *testing.T) (python string) {
	t.Helper()
	err := apt.Install("python3-hvac", "", func() bool {
		for _, python = range []string{"python3", "/usr/bin/python3"} {
			if exec.CommandContext(t.Context(), python, "-c", "import hvac").Run() == nil {
				return true
			}
		}
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	return python
}

// The stock Python client against a server nobody has initialized: python/client.py.
func TestPythonClient(t *testing.T) {
	t.Parallel()
	python := withHVAC(t)
	s := startFile(t, "")
	cmd := exec.CommandContext(t.Context(), python, "python/client.py")
	cmd.Env = append(os.Environ(), "VAULT_ADDR="+s.addr, "PYTHONWARNINGS=ignore")
	out, err := cmd.CombinedOutput()
	if err != nil || !strings.HasSuffix(strings.TrimSpace(string(out)), "ok") {
		t.Errorf("hvac: %v\n%s", err, out)
	}
}
