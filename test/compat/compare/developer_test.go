package compare

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// TestDeveloperCommands runs the commands that Vault's CLI lacks, with each pair of KV versions. make compare uses Vault's server.
func TestDeveloperCommands(t *testing.T) {
	t.Parallel()
	ours := ourBinary(t)
	s := startServer(t, cmp.Or(os.Getenv("COMPARE_VAULT"), ours), false)
	script := must(os.ReadFile("testdata/developer.sh"))(t)

	cmd := exec.CommandContext(t.Context(), "bash", "-c", string(script))
	cmd.Dir = s.home
	cmd.Env = append(environment(s.home), "VAULT_ADDR="+s.address, "PATH="+filepath.Dir(ours)+":"+os.Getenv("PATH"))
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
}
