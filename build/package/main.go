// Command package writes the release files to a directory: deb, rpm and apk packages, archives of the server and the pkcs11 plugin,
// a Helm chart repository, a K3s manifest, shell completions, an SPDX SBOM and checksums. The output is reproducible.
//
//	go run ./build/package -version 0.1.0 -arch amd64,arm64 -system linux,darwin -out dist
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/sbom"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	err := run(ctx)
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "package:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	o, err := parse(os.Args[1:], os.Stderr)
	if err != nil {
		return err
	}
	return o.build(ctx, os.Stdout)
}

type options struct {
	version                string
	architectures, systems []string
	out                    string
}

// semantic matches a semantic version. Helm and package managers sort versions, so they accept no other form.
var semantic = regexp.MustCompile(`^(\d+\.\d+\.\d+)(?:-([0-9A-Za-z.-]+))?$`)

func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	var architectures, systems string
	flags := flag.NewFlagSet("package", flag.ContinueOnError)
	flags.SetOutput(stderr)
	flags.StringVar(&o.version, "version", "", "`version` of all release files")
	flags.StringVar(&architectures, "arch", "amd64,arm64", "`architectures` to build for, separated by commas")
	flags.StringVar(&systems, "system", "linux,darwin", "operating `systems` to build for, separated by commas")
	flags.StringVar(&o.out, "out", "dist", "`directory` to write to")
	if err := flags.Parse(args); err != nil {
		return o, err
	}

	if flags.NArg() > 0 {
		return o, fmt.Errorf("unexpected argument %q; see -h", flags.Arg(0))
	}
	if !semantic.MatchString(o.version) {
		return o, fmt.Errorf("-version %q is not a version like 1.2.3 or 1.2.3-rc.1", o.version)
	}

	var err error
	o.architectures, err = parseChoices("-arch", architectures, "amd64", "arm64")
	if err != nil {
		return o, err
	}
	o.systems, err = parseChoices("-system", systems, "linux", "darwin")
	return o, err
}

// parseChoices splits a comma-separated list, and rejects unknown and duplicate values.
func parseChoices(name, list string, known ...string) ([]string, error) {
	words := strings.Split(list, ",")
	for i, word := range words {
		if !slices.Contains(known, word) {
			return nil, fmt.Errorf("%s %q is not %s", name, word, strings.Join(known, " or "))
		}
		if slices.Contains(words[:i], word) {
			return nil, fmt.Errorf("%s %s lists a value twice", name, list)
		}
	}
	return words, nil
}

func (o options) build(ctx context.Context, progress io.Writer) error {
	src, err := program.Find(ctx, o.version)
	if err != nil {
		return err
	}

	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	if err := removeStale(o.out, o.version); err != nil {
		return err
	}

	work, err := os.MkdirTemp("", "strongroom-package-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)

	var programs []program.Program
	for _, system := range o.systems {
		for _, arch := range o.architectures {
			fmt.Fprintf(progress, "compiling for %s/%s\n", system, arch)
			p, err := o.buildPlatform(ctx, src, system, arch, filepath.Join(work, system+"-"+arch))
			if err != nil {
				return err
			}
			programs = append(programs, p)
		}
	}

	if slices.Contains(o.systems, "linux") {
		plugins, err := o.buildPKCS11Archives(ctx, src, work, progress)
		if err != nil {
			return err
		}
		programs = append(programs, plugins...)
	}

	// The operator is compiled only for the SBOM.
	operator, err := src.Compile(ctx, "linux", o.architectures[0], filepath.Join(work, "operator"), "strongroom-operator")
	if err != nil {
		return err
	}
	programs = append(programs, operator...)

	bill, err := sbom.New(ctx, src, "strongroom", o.version, programs)
	if err != nil {
		return err
	}
	if err := bill.Write(filepath.Join(o.out, "strongroom-"+o.version+".spdx.json")); err != nil {
		return err
	}

	if err := o.writeCharts(src); err != nil {
		return err
	}
	if err := os.CopyFS(filepath.Join(o.out, "completion"), os.DirFS(filepath.Join(src.Root, "build/package/completion"))); err != nil {
		return err
	}
	return writeSums(o.out, progress)
}

// buildPlatform compiles and packages the server for one platform.
func (o options) buildPlatform(ctx context.Context, src program.Source, system, arch, dir string) (program.Program, error) {
	programs, err := src.Compile(ctx, system, arch, dir, "strongroom")
	if err != nil {
		return program.Program{}, err
	}
	p := programs[0]

	notices, err := src.Licences(ctx, p)
	if err != nil {
		return p, err
	}
	licence, err := os.ReadFile(filepath.Join(src.Root, "LICENSE"))
	if err != nil {
		return p, err
	}

	if err := errors.Join(
		os.WriteFile(filepath.Join(dir, "LICENSE"), licence, 0o644),
		os.WriteFile(filepath.Join(dir, "THIRD-PARTY"), notices, 0o644),
	); err != nil {
		return p, err
	}

	if err := o.writeArchive(src, p, system, arch); err != nil {
		return p, err
	}
	if system != "linux" {
		return p, nil
	}
	return p, o.buildPackages(ctx, src, arch, dir, "deb", "rpm", "apk")
}

func sourceDateEnv(at time.Time) string { return fmt.Sprintf("SOURCE_DATE_EPOCH=%d", at.Unix()) }
