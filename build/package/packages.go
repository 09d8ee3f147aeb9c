package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"

	"github.com/strongroom/strongroom/build/program"
)

// nfpm is pinned, and runs from source like the linters.
const nfpm = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.45.2"

// buildPackages builds deb, rpm or apk packages from the server's files in dir.
func (o options) buildPackages(ctx context.Context, src program.Source, arch, dir string, kinds ...string) error {
	out, err := filepath.Abs(o.out)
	if err != nil {
		return err
	}

	match := semantic.FindStringSubmatch(o.version)
	for _, kind := range kinds {
		release, prerelease := match[1], match[2]
		if kind == "apk" {
			prerelease = alpinePrerelease(prerelease)
		}

		cmd := exec.CommandContext(ctx, "go", "run", nfpm, "package",
			"--config", "build/package/nfpm.yaml", "--packager", kind, "--target", out+"/")
		cmd.Dir = src.Root
		cmd.Env = append(os.Environ(), "VERSION="+release, "PRERELEASE="+prerelease, "ARCH="+arch, "FILES="+dir, sourceDateEnv(src.Created))
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build the %s package: %w\n%s", kind, err, text)
		}
	}
	return nil
}

var alpineSuffix = regexp.MustCompile(`^(alpha|beta|pre|rc)[.-]?(\d*)$`)

// alpinePrerelease maps a prerelease to one of the few suffixes that apk accepts.
func alpinePrerelease(prerelease string) string {
	if m := alpineSuffix.FindStringSubmatch(prerelease); m != nil {
		return m[1] + m[2]
	}
	if prerelease != "" {
		return "pre"
	}
	return ""
}
