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

// nfpm is a module of its own version, run from source, as the linters are.
const nfpm = "github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.45.2"

// packages writes packages of the given kinds, of the server whose files are in dir.
func (o options) packages(ctx context.Context, src program.Source, arch, dir string, kinds ...string) error {
	out, err := filepath.Abs(o.out)
	if err != nil {
		return err
	}
	version := semantic.FindStringSubmatch(o.version)
	for _, kind := range kinds {
		prerelease := version[2]
		if kind == "apk" {
			prerelease = alpinePrerelease(prerelease)
		}
		cmd := exec.CommandContext(ctx, "go", "run", nfpm, "package", "--config", "build/package/nfpm.yaml", "--packager", kind, "--target", out+"/")
		cmd.Dir = src.Root
		cmd.Env = append(os.Environ(), "VERSION="+version[1], "PRERELEASE="+prerelease, "ARCH="+arch, "FILES="+dir, epoch(src.Created))
		if text, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("build the %s package: %w\n%s", kind, err, text)
		}
	}
	return nil
}

var alpineSuffix = regexp.MustCompile(`^(alpha|beta|pre|rc)[.-]?(\d*)$`)

// alpinePrerelease is the suffix of a version that apk knows: it takes no others than these.
func alpinePrerelease(prerelease string) string {
	if m := alpineSuffix.FindStringSubmatch(prerelease); m != nil {
		return m[1] + m[2]
	}
	if prerelease != "" {
		return "pre"
	}
	return ""
}
