//go:build charts

package main

import (
	"archive/tar"
	"bufio"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/former"
)

const version = "0.2.0-rc.1"

func TestPackages(t *testing.T) {
	dist := t.TempDir()
	o, err := parse([]string{"-version", version, "-arch", runtime.GOARCH, "-system", "linux", "-out", dist}, t.Output())
	if err != nil {
		t.Fatal(err)
	}
	if err := o.build(t.Context(), t.Output()); err != nil {
		t.Fatal(err)
	}
	t.Run("sums", func(t *testing.T) {
		check := exec.CommandContext(t.Context(), "sha256sum", "--check", "--strict", "SHA256SUMS")
		check.Dir = dist
		out, err := check.CombinedOutput()
		if err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		for _, name := range []string{"strongroom-" + version + "-linux-" + runtime.GOARCH + ".tar.gz", "strongroom-" + version + ".spdx.json",
			"vault-" + version + ".tgz", "vault-secrets-operator-" + version + ".tgz", "index.yaml", "strongroom-k3s.yaml", "completion/_strongroom"} {
			if !strings.Contains(string(out), name+": OK\n") {
				t.Errorf("there is no %s in\n%s", name, out)
			}
		}
	})
	t.Run("archive", func(t *testing.T) { testArchive(t, dist) })
	t.Run("pkcs11", func(t *testing.T) { testPKCS11Archive(t, dist) })
	t.Run("bill", func(t *testing.T) { testBill(t, filepath.Join(dist, "strongroom-"+version+".spdx.json")) })
	t.Run("charts", func(t *testing.T) { testCharts(t, dist) })
	t.Run("what Alpine gets", func(t *testing.T) { testAlpine(t, only(t, dist, "*.apk")) })
	for _, kind := range []string{"deb", "rpm", "apk"} {
		t.Run(kind, func(t *testing.T) { testInstallation(t, only(t, dist, "*."+kind)) })
	}
}

// only is the one file of that name.
func only(t *testing.T, dir, pattern string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, pattern))
	if err != nil || len(files) != 1 {
		t.Fatalf("%s: %v, %v; want one file", pattern, files, err)
	}
	return files[0]
}

// testInstallation installs a package with the newest release's binary, and then upgrades to the one at path.
func testInstallation(t *testing.T, path string) {
	if os.Getuid() != 0 {
		t.Fatal("installing packages needs root")
	}
	before := formerPackage(t, strings.TrimPrefix(filepath.Ext(path), "."))
	frozen, err := apt.Freeze() // the script's overlay would show another test's unfinished installation
	if err != nil {
		t.Fatal(err)
	}
	defer frozen.Close()
	out, err := exec.CommandContext(t.Context(), "unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "live.sh", before, path).CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{"strongroom operator init", "The stored secrets stay in /var/lib/strongroom", "== done"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("it does not say %q:\n%s", want, out)
		}
	}
}

// formerPackage is a package of the newest release's binary. It is cached until a file in this directory changes: compressing it takes seconds.
func formerPackage(t *testing.T, kind string) string {
	t.Helper()
	sum := sha256.New()
	err := fs.WalkDir(os.DirFS("."), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(name)
		fmt.Fprintln(sum, name, len(content), string(content))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return former.Keep(t, fmt.Sprintf("%x.%s", sum.Sum(nil)[:6], kind), func() string {
		dir := t.TempDir()
		pack(t, options{version: "0.1.0", out: dir}, former.Release(t, former.Commit), kind)
		return only(t, dir, "*."+kind)
	})
}

// pack makes packages of a program.
func pack(t *testing.T, o options, binary string, kinds ...string) {
	t.Helper()
	src, err := program.Find(t.Context(), o.version)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	err = errors.Join(exec.Command("cp", binary, filepath.Join(dir, "strongroom")).Run(),
		os.WriteFile(filepath.Join(dir, "LICENSE"), nil, 0o600), os.WriteFile(filepath.Join(dir, "THIRD-PARTY"), nil, 0o600))
	if err == nil {
		err = o.buildPackages(t.Context(), src, runtime.GOARCH, dir, kinds...)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// Packages do not depend on the modes and times of files in a clone. The tests of build/image compare the programs themselves.
func TestSameBytes(t *testing.T) {
	binary := filepath.Join(t.TempDir(), "strongroom")
	sums := func(mode os.FileMode, at time.Time) string {
		t.Helper()
		err := errors.Join(os.WriteFile(binary, []byte("#!/bin/sh\n"), 0o600), os.Chmod(binary, mode), os.Chtimes(binary, at, at))
		if err != nil {
			t.Fatal(err)
		}
		o := options{version: version, out: t.TempDir()}
		pack(t, o, binary, "deb", "rpm", "apk")
		if err := writeSums(o.out, io.Discard); err != nil {
			t.Fatal(err)
		}
		text, err := os.ReadFile(filepath.Join(o.out, "SHA256SUMS"))
		if err != nil || bytes.Count(text, []byte("\n")) != 3 {
			t.Fatalf("%v\n%s", err, text)
		}
		return string(text)
	}
	if a, b := sums(0o755, time.Now()), sums(0o700, time.Unix(1, 0)); a != b {
		t.Errorf("the packages were\n%sand are\n%s", a, b)
	}
}

// unpack reads a tar file, or several in a row, each compressed on its own, as Alpine's packages are.
func unpack(t *testing.T, path string) (headers map[string]*tar.Header, content map[string]string) {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	headers, content = map[string]*tar.Header{}, map[string]string{}
	stream := bufio.NewReader(file)
	for {
		part, err := gzip.NewReader(stream)
		if errors.Is(err, io.EOF) {
			return headers, content
		}
		if err != nil {
			t.Fatal(err)
		}
		part.Multistream(false)
		for archive := tar.NewReader(part); ; {
			header, err := archive.Next()
			if errors.Is(err, io.EOF) {
				break
			}
			if err != nil {
				t.Fatal(err)
			}
			text, err := io.ReadAll(archive)
			if err != nil {
				t.Fatal(err)
			}
			headers[header.Name], content[header.Name] = header, string(text)
		}
		if _, err := io.Copy(io.Discard, part); err != nil {
			t.Fatal(err)
		}
	}
}

func testArchive(t *testing.T, dist string) {
	name := "strongroom-" + version + "-linux-" + runtime.GOARCH
	headers, content := unpack(t, filepath.Join(dist, name+".tar.gz"))
	for _, file := range []string{"LICENSE", "THIRD-PARTY", "completion/strongroom.bash", "completion/_strongroom", "completion/strongroom.fish"} {
		if content[name+"/"+file] == "" {
			t.Errorf("there is no %s", file)
		}
	}
	path := filepath.Join(t.TempDir(), "strongroom")
	if err := os.WriteFile(path, []byte(content[name+"/strongroom"]), headers[name+"/strongroom"].FileInfo().Mode()); err != nil {
		t.Fatal(err)
	}
	out, err := exec.CommandContext(t.Context(), path, "version").CombinedOutput()
	if err != nil || !strings.Contains(string(out), version) {
		t.Errorf("strongroom version: %v\n%s", err, out)
	}
}

func testAlpine(t *testing.T, path string) {
	headers, content := unpack(t, path)
	if info := content[".PKGINFO"]; !strings.Contains(info, "\npkgver = 0.2.0_rc1\n") || !strings.Contains(info, "\ndepend = openssl\n") {
		t.Errorf("the package is\n%s", info)
	}
	for name, mode := range map[string]int64{"usr/bin/strongroom": 0o755, "etc/init.d/strongroom": 0o755, "etc/strongroom/strongroom.hcl": 0o644} {
		if header := headers[name]; header == nil || header.Mode&0o777 != mode || header.Uname != "root" {
			t.Errorf("/%s is %+v", name, header)
		}
	}
	if content[".post-install"] == "" || content[".post-install"] != content[".post-upgrade"] || content[".pre-deinstall"] == "" {
		t.Error("scripts are missing")
	}
	if slices.ContainsFunc(slices.Collect(keys(headers)), func(name string) bool { return strings.Contains(name, "systemd") }) {
		t.Error("it has a unit for systemd, which Alpine lacks")
	}
}

func keys(m map[string]*tar.Header) func(func(string) bool) {
	return func(yield func(string) bool) {
		for name := range m {
			if !yield(name) {
				return
			}
		}
	}
}

func TestAlpinePrerelease(t *testing.T) {
	for prerelease, want := range map[string]string{"": "", "dev": "pre", "rc.1": "rc1", "beta2": "beta2", "alpha": "alpha", "rc.1.x": "pre"} {
		if got := alpinePrerelease(prerelease); got != want {
			t.Errorf("%q: %q, want %q", prerelease, got, want)
		}
	}
}

func TestFlags(t *testing.T) {
	for args, want := range map[string]string{
		"":                                 `-version "" is not a version like 1.2.3 or 1.2.3-rc.1`,
		"-version=v1.0.0":                  `-version "v1.0.0" is not a version like 1.2.3 or 1.2.3-rc.1`,
		"-version=1.0.0 -arch=riscv64":     `-arch "riscv64" is not amd64 or arm64`,
		"-version=1.0.0 -system=plan9":     `-system "plan9" is not linux or darwin`,
		"-version=1.0.0 -arch=arm64,":      `-arch "" is not amd64 or arm64`,
		"-version=1.0.0 x":                 `unexpected argument "x"; see -h`,
		"-version=1.0.0 -arch=arm64,arm64": "-arch arm64,arm64 lists a value twice",
		"-version=1.0.0 -system=linux":     "<nil>",
	} {
		if _, err := parse(strings.Fields(args), io.Discard); fmt.Sprint(err) != want {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}
