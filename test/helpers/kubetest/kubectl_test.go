package kubetest

import (
	"encoding/json"
	"strings"
	"testing"
)

// testCommandSizes sends kubectld commands that end around the ends of common read buffers. Each must print its output.
func testCommandSizes(t *testing.T, cp *ControlPlane) {
	for _, buffer := range []int{1024, 1536, 3584, 4096} {
		for size := buffer - 1; size <= buffer+1; size++ {
			cmd := cp.Kubectl(t.Context(), "version")
			cmd.Dir, cmd.Env = "/", []string{"PAD=", "PWD=/", "KUBECTLD=" + cp.dir, "KUBECONFIG=" + cp.Kubeconfig}
			message, err := json.Marshal(map[string]any{"Dir": cmd.Dir, "Args": cmd.Args[1:], "Env": cmd.Env})
			if err != nil {
				t.Fatal(err)
			}
			cmd.Env[0] += strings.Repeat("x", size-len(message))
			if out, err := cmd.Output(); err != nil || !strings.Contains(string(out), "Server Version") {
				t.Errorf("a command of %d bytes prints %q: %v", size, out, err)
			}
		}
	}
}
