package kubetest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/test/helpers/conda"
	"github.com/strongroom/strongroom/test/helpers/gobuild"
)

const (
	// KineVariable names the environment variable that, if set, gives every [ControlPlane] K3s' datastore: Kine with SQLite.
	// A [Cluster] always has etcd.
	KineVariable = "STRONGROOM_TEST_KINE"

	// CompactionVariable names the environment variable with the API server's interval between compactions.
	// The default is 5m, as in K3s, and 0 disables them.
	CompactionVariable = "STRONGROOM_TEST_COMPACTION"
)

// kineArgs leaves Kine's defaults alone, as K3s does. SQLite runs in WAL mode with synchronous=NORMAL, and watches get
// progress notifications every 5 s. The API server triggers compactions, which spare the last 1,000 revisions.
func kineArgs() []string {
	return []string{"--listen-address=unix://client:0", "--metrics-bind-address=0"}
}

// restartKine kills Kine and starts it again. It stays the first process, so that it is the last to stop.
func (cp *ControlPlane) restartKine() error {
	cp.running[0].stop()
	if err := cp.runBinary(cp.site.kine, kineArgs()); err != nil {
		return err
	}

	last := len(cp.running) - 1
	cp.running[0] = cp.running[last]
	cp.running = cp.running[:last]
	return nil
}

// QueryKine runs a query on Kine's database, and decodes its rows as a JSON array of objects.
// Each write of the API server adds one row to the table kine, whose id is the object's resource version.
func (cp *ControlPlane) QueryKine(ctx context.Context, query string, rows any) error {
	binDir, err := conda.Install(ctx, os.Stderr, "sqlite")
	if err != nil {
		return fmt.Errorf("kubetest: install SQLite: %w", err)
	}

	database := filepath.Join(cp.dir, "db", "state.db")
	out, err := exec.CommandContext(ctx, filepath.Join(binDir, "sqlite3"), "-readonly", "-json", database, query).CombinedOutput()
	if err != nil {
		return fmt.Errorf("kubetest: query %s: %w: %s", database, err, out)
	}
	if len(out) == 0 { // no rows
		out = []byte("[]")
	}
	return json.Unmarshal(out, rows)
}

// KineDiskWrites returns the bytes that Kine has written to the disk, as Linux counts them.
func (cp *ControlPlane) KineDiskWrites() (bytes int, err error) {
	counters, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", cp.running[0].cmd.Process.Pid))
	if err != nil {
		return 0, err
	}

	_, value, _ := strings.Cut(string(counters), "\nwrite_bytes:")
	_, err = fmt.Sscan(value, &bytes)
	return bytes, err
}

// selectedKine returns the path of Kine's binary, which it builds on first use. Without [KineVariable], it returns "".
func selectedKine(ctx context.Context, progress io.Writer) (string, error) {
	if os.Getenv(KineVariable) == "" {
		return "", nil
	}

	dir, err := kineSet.build(ctx, progress)
	if err != nil {
		return "", err
	}
	return filepath.Join(dir, "kine"), nil
}

func (s source) compileKine(ctx context.Context, progress io.Writer, out string) error {
	s.dir = filepath.Join(s.dir, "kine")
	s.unshared = gobuild.ThirdParty()
	s.cgo = true // K3s has SQLite's C library. Without cgo, Kine would use a translation to Go.
	return s.goBuild(ctx, progress, "-s -w", out, "github.com/k3s-io/kine")
}
