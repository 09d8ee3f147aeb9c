package program

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"runtime"
	"strings"
)

// ErrNoCompiler means that this machine cannot compile C for a platform.
var ErrNoCompiler = errors.New("no C compiler")

// CompileWithCgo builds cmd/NAME for Linux on arch into dir.
func (s Source) CompileWithCgo(ctx context.Context, arch, dir, name string) (Program, error) {
	compiler, err := findCompiler(arch)
	if err != nil {
		return Program{}, err
	}

	programs, err := s.compile(ctx, "linux", arch, dir, []string{"CGO_ENABLED=1", "CC=" + compiler}, []string{name})
	if err != nil {
		return Program{}, err
	}
	return programs[0], nil
}

func findCompiler(arch string) (string, error) {
	target := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[arch] + "-linux-gnu"
	names := []string{target + "-gcc"}
	if runtime.GOOS == "linux" && runtime.GOARCH == arch {
		names = []string{"gcc", target + "-gcc"} // Go's default comes first, to share its build cache
	}

	for _, name := range names {
		if _, err := exec.LookPath(name); err == nil {
			return name, nil
		}
	}
	return "", fmt.Errorf("%w for linux/%s: on Debian, install gcc-%s with its recommended packages",
		ErrNoCompiler, arch, strings.ReplaceAll(target, "_", "-"))
}
