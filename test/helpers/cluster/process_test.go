package cluster_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

func TestTailKeepsAnEarlierPanic(t *testing.T) {
	p := &cluster.Process{Log: filepath.Join(t.TempDir(), "log")}
	for line, kept := range map[string]bool{"panic: boom\n": true, "fatal error: concurrent map writes\n": true, "[INFO] no panic: all is well\n": false} {
		if err := os.WriteFile(p.Log, []byte("start\n"+line+strings.Repeat("stack\n", 2000)), 0o600); err != nil {
			t.Fatal(err)
		}
		if tail := p.Tail(); strings.HasPrefix(tail, line) != kept || !strings.HasSuffix(tail, "stack\n") || len(tail) > 5000 {
			t.Errorf("after %q, the tail has %d bytes and begins with %.40q", line, len(tail), tail)
		}
	}
}
