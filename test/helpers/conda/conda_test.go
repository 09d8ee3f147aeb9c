package conda

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
)

// standIn replaces micromamba, which test/demo runs for real. It logs its arguments and creates the prefix.
// While the file "fail" exists, it leaves a partial environment and fails.
const standIn = `#!/bin/sh
here=${0%/*}
echo "$*" >>"$here/calls"
while [ "$1" != --prefix ]; do shift; done
mkdir -p "$2/bin"
[ ! -e "$here/fail" ] || { touch "$2/bin/partial"; echo no network; exit 1; }
`

func TestInstall(t *testing.T) {
	bin := t.TempDir()
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	fail := filepath.Join(bin, "fail")
	if err := errors.Join(os.WriteFile(filepath.Join(bin, "micromamba"), []byte(standIn), 0o700), os.WriteFile(fail, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	if _, err := Install(t.Context(), io.Discard, "etcd"); err == nil || !strings.Contains(err.Error(), "no network") {
		t.Errorf("a failed installation returns %v", err)
	}
	if err := os.Remove(fail); err != nil {
		t.Fatal(err)
	}
	var installs sync.WaitGroup
	for range 4 {
		installs.Go(func() {
			dir, err := Install(t.Context(), io.Discard, "etcd")
			if files, listErr := os.ReadDir(dir); err != nil || listErr != nil || len(files) > 0 {
				t.Errorf("after a failed installation, %s has %v: %v, %v", dir, files, err, listErr)
			}
		})
	}
	installs.Wait()
	calls, err := os.ReadFile(filepath.Join(bin, "calls"))
	if err != nil || strings.Count(string(calls), "\n") != 2 || !strings.Contains(string(calls), "--override-channels --channel conda-forge ") {
		t.Errorf("want two calls, for conda-forge only: %v\n%s", err, calls)
	}
	t.Setenv("PATH", t.TempDir())
	if _, err := Install(t.Context(), io.Discard, "etcd"); err != nil {
		t.Errorf("an installed environment needs micromamba: %v", err)
	}
	if _, err := Install(t.Context(), io.Discard, "helm"); !errors.Is(err, ErrNoMicromamba) {
		t.Errorf("without micromamba: %v", err)
	}
}
