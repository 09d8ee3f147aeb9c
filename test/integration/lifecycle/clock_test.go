//go:build integration

package lifecycle

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

const (
	binaryVariable = "LIFECYCLE_BINARY"
	skewVariable   = "LIFECYCLE_CLOCK_SKEW"
)

// skewedFiles match the code that dates, schedules, selects and deletes snapshots.
var skewedFiles = []string{
	"internal/storage/schedule/*.go",
	"internal/storage/offsite/*.go",
	"internal/cluster/transfer/snapshot*.go",
	"internal/cluster/node/schedulehost.go",
}

const skewSource = `package %s

import (
	"os"
	"time"
)

var clockSkew, _ = time.ParseDuration(os.Getenv(%q))
`

// serverBinary builds a server in which skewedFiles add $LIFECYCLE_CLOCK_SKEW to the time. The kernel has one wall clock
// for all processes, and an overlay of package time would recompile everything.
func serverBinary(t *testing.T) string {
	if binary := os.Getenv(binaryVariable); binary != "" {
		return binary
	}
	root, err := gobuild.Root()
	if err = errors.Join(err, gobuild.TrackSources()); err != nil {
		t.Fatal(err)
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	skew := strings.NewReplacer("time.Now()", "time.Now().Add(clockSkew)", "time.Since(", "time.Now().Add(clockSkew).Sub(", "time.Until(", "-time.Now().Add(clockSkew).Sub(")
	for _, pattern := range skewedFiles {
		paths, _ := filepath.Glob(filepath.Join(root, pattern))
		if len(paths) == 0 {
			t.Fatalf("no file matches %s: update skewedFiles", pattern)
		}
		pkg := filepath.Base(filepath.Dir(pattern))
		replace[filepath.Join(root, filepath.Dir(pattern), "clockskew.go")] = write(pkg+".go", fmt.Sprintf(skewSource, pkg, skewVariable))
		for _, path := range paths {
			source, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			replace[path] = write(pkg+"-"+filepath.Base(path), skew.Replace(string(source)))
		}
	}
	overlay, _ := json.Marshal(map[string]any{"Replace": replace})
	binary := filepath.Join(dir, "strongroom")
	build := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-tags", "serveronly", "-ldflags", "-s -w",
		"-overlay", write("overlay.json", string(overlay)), "-o", binary, "./cmd/strongroom")
	build.Dir, build.Env = root, append(os.Environ(), gobuild.Env()...)
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build a server with a skewed clock: %v\n%s", err, out)
	}
	return binary
}
