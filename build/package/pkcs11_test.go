//go:build charts

package main

import (
	"debug/elf"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/build/program"
)

func testPKCS11Archive(t *testing.T, dist string) {
	name := pkcs11Plugin + "-" + version + "-linux-" + runtime.GOARCH
	headers, content := unpack(t, filepath.Join(dist, name+".tar.gz"))
	binary, err := elf.NewFile(strings.NewReader(content[name+"/"+pkcs11Plugin]))
	if err != nil {
		t.Fatal(err)
	}
	// The stub that a build without cgo gives is static.
	if libraries, err := binary.ImportedLibraries(); err != nil || !slices.Contains(libraries, "libc.so.6") {
		t.Errorf("the plugin needs %q, %v", libraries, err)
	}
	if mode := headers[name+"/"+pkcs11Plugin].Mode; mode != 0o755 {
		t.Errorf("the plugin's mode is %o", mode)
	}
	if content[name+"/LICENSE"] == "" || !strings.Contains(content[name+"/THIRD-PARTY"], "github.com/miekg/pkcs11") {
		t.Error("licences are missing")
	}
}

func TestPKCS11WithoutCompiler(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	var progress strings.Builder
	o := options{architectures: []string{"amd64", "arm64"}}
	plugins, err := o.buildPKCS11Archives(t.Context(), program.Source{}, t.TempDir(), &progress)
	if err != nil || len(plugins) > 0 || !strings.Contains(progress.String(), "install gcc-aarch64-linux-gnu") || !strings.Contains(progress.String(), "install gcc-x86-64-linux-gnu") {
		t.Errorf("%v, %v\n%s", plugins, err, &progress)
	}
}
