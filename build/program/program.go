// Package program compiles Strongroom's release binaries, and lists their modules and licences.
package program

import (
	"bytes"
	"context"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"strings"
	"time"
)

// Source is the repository that the binaries are built from.
type Source struct {
	Root     string    // root directory of the module
	Revision string    // the commit; empty without git or $REVISION
	Created  time.Time // commit time; the Unix epoch without git or $BUILD_DATE
	url      string    // its page on GitHub; empty if the remote origin is elsewhere
	ldflags  string    // output of build/ldflags
}

var (
	revision  = regexp.MustCompile(`\.Revision=(\S+)`)
	buildDate = regexp.MustCompile(`\.BuildDate=(\S+)`)
)

// Find locates the module that contains the working directory.
func Find(ctx context.Context, version string) (Source, error) {
	mod, err := Output(ctx, "", "go", "env", "GOMOD")
	if err != nil {
		return Source{}, err
	}

	s := Source{Root: filepath.Dir(mod), Created: time.Unix(0, 0).UTC()}
	script := filepath.Join(s.Root, "build", "ldflags")
	if _, err := os.Stat(script); err != nil {
		return Source{}, fmt.Errorf("%w; run this inside the repository", err)
	}

	s.ldflags, err = Output(ctx, s.Root, script, version)
	if err != nil {
		return Source{}, err
	}

	origin, _ := Output(ctx, s.Root, "git", "config", "--get", "remote.origin.url") // there may be none
	s.url = githubURL(origin)

	if m := revision.FindStringSubmatch(s.ldflags); m != nil {
		s.Revision = m[1]
	}
	if m := buildDate.FindStringSubmatch(s.ldflags); m != nil {
		s.Created, err = time.Parse(time.RFC3339, m[1])
		if err != nil {
			return Source{}, fmt.Errorf("BUILD_DATE: %w; write it as 2006-01-02T15:04:05Z", err)
		}
	}
	return s, nil
}

// Program is one compiled binary.
type Program struct {
	Path string
	Info *debug.BuildInfo
}

// Compile builds cmd/NAME into dir for each name. system and arch are GOOS and GOARCH values.
func (s Source) Compile(ctx context.Context, system, arch, dir string, names ...string) ([]Program, error) {
	// The Dockerfile and make build the web UI first. This covers running the command directly.
	if _, err := os.Stat(filepath.Join(s.Root, "ui", "dist", "app", "index.html.gz")); err != nil {
		if _, err := Output(ctx, s.Root, "make", "ui"); err != nil {
			return nil, fmt.Errorf("build the web UI, which the server embeds: %w", err)
		}
	}
	return s.compile(ctx, system, arch, dir, []string{"CGO_ENABLED=0"}, names)
}

func (s Source) compile(ctx context.Context, system, arch, dir string, env, names []string) ([]Program, error) {
	dir, err := filepath.Abs(dir) // go build runs in the repository's root
	if err != nil {
		return nil, err
	}

	args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags", s.ldflags, "-o", dir + string(filepath.Separator)}
	for _, name := range names {
		args = append(args, "./cmd/"+name)
	}

	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Dir = s.Root
	cmd.Env = append(append(os.Environ(), env...), "GOOS="+system, "GOARCH="+arch)
	if out, err := cmd.CombinedOutput(); err != nil {
		return nil, fmt.Errorf("go build for %s/%s: %w\n%s", system, arch, err, out)
	}

	var programs []Program
	for _, name := range names {
		path := filepath.Join(dir, name)
		info, err := buildinfo.ReadFile(path)
		if err != nil {
			return nil, err
		}
		programs = append(programs, Program{path, info})
	}
	return programs, nil
}

// Modules returns p's dependencies, with replacements applied.
func (p Program) Modules() []debug.Module {
	var list []debug.Module
	for _, m := range p.Info.Deps {
		if m.Replace != nil {
			m = m.Replace
		}
		list = append(list, *m)
	}
	return list
}

// Module is a Go module and its source directory.
type Module struct{ Path, Version, Dir string }

// Modules returns p's dependencies with their source directories.
func (s Source) Modules(ctx context.Context, p Program) ([]Module, error) {
	args := []string{"list", "-m", "-f", "{{.Path}}\t{{.Version}}\t{{.Dir}}"}
	for _, m := range p.Modules() {
		args = append(args, m.Path)
	}
	listed, err := Output(ctx, s.Root, "go", args...)
	if err != nil {
		return nil, err
	}

	var modules []Module
	for line := range strings.Lines(listed) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		modules = append(modules, Module{fields[0], fields[1], fields[2]})
	}
	return modules, nil
}

// Licences returns the notices of Go and of p's modules, which must ship with the binary. A module without one is an error.
func (s Source) Licences(ctx context.Context, p Program) ([]byte, error) {
	goroot, err := Output(ctx, s.Root, "go", "env", "GOROOT")
	if err != nil {
		return nil, err
	}

	modules, err := s.Modules(ctx, p)
	if err != nil {
		return nil, err
	}

	goItself := Module{"Go", p.Info.GoVersion, goLicenceDir(goroot, modules)}
	var text bytes.Buffer
	for _, m := range append(modules, goItself) {
		if err := addLicences(&text, m.Path+" "+m.Version, m.Dir); err != nil {
			return nil, err
		}
	}
	return text.Bytes(), nil
}

// goLicenceDir returns a directory with Go's licence. Distributions move it out of GOROOT, but golang.org/x/sys has the same text.
func goLicenceDir(goroot string, modules []Module) string {
	if _, err := Licence(goroot); err == nil {
		return goroot
	}

	for _, m := range modules {
		if m.Path == "golang.org/x/sys" {
			return m.Dir
		}
	}
	return goroot
}

func addLicences(text *bytes.Buffer, module, dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return fmt.Errorf("the licence of %s: %w", module, err)
	}

	found := false
	for _, entry := range entries {
		if !noticeFile.MatchString(entry.Name()) || !entry.Type().IsRegular() {
			continue
		}

		content, err := os.ReadFile(filepath.Join(dir, entry.Name()))
		if err != nil {
			return err
		}
		found = true
		fmt.Fprintf(text, "==== %s, %s\n\n%s\n\n", module, entry.Name(), bytes.TrimSpace(content))
	}

	if !found {
		return fmt.Errorf("found no licence file for %s in %s: "+
			"check whether the module may be redistributed, and add the location of its licence to build/program", module, dir)
	}
	return nil
}

var noticeFile = regexp.MustCompile(`(?i)^(licen[sc]e|copying|notice|patents|aplv2$)`)

// Output is like Capture, but trims surrounding white space.
func Output(ctx context.Context, dir, name string, args ...string) (string, error) {
	out, err := Capture(ctx, dir, name, args...)
	return strings.TrimSpace(string(out)), err
}

// Capture runs a command and returns its standard output.
func Capture(ctx context.Context, dir, name string, args ...string) ([]byte, error) {
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Dir = dir
	var stderr bytes.Buffer
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w\n%s", filepath.Base(name), args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}
