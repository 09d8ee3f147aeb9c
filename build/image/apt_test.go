//go:build charts

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/build/program"
	"github.com/strongroom/strongroom/build/sbom"
)

// repositoryScript builds a repository like Ubuntu's: zstd packages with a merged /usr, and a Release file that lists
// an architecture which is not there. Its arguments are the architecture, the applets and the index's checksums.
const repositoryScript = `
arch=$1 applets=$2; shift 2
put() { mkdir -p "$(dirname "$1")"; echo "$2" >"$1"; }
put busybox-static/usr/bin/busybox "$arch"
echo "$applets " | tr ' ' '\0' >>busybox-static/usr/bin/busybox
put base-files/usr/share/common-licenses/GPL-2 licence
put ca-certificates/usr/share/ca-certificates/mozilla/a.crt certificate
mkdir -p "dists/noble/main/binary-$arch"
for package in "busybox-static:$arch" "base-files:$arch" ca-certificates:all; do
	name=${package%:*}
	put "$name/usr/share/doc/$name/copyright" notice
	put "$name/DEBIAN/control" "Package: $name
Version: 1
Architecture: ${package#*:}
Maintainer: Ubuntu Developers <ubuntu-devel-discuss@lists.ubuntu.com>
Description: test"
	dpkg-deb -Zzstd --root-owner-group --build "$name" >&2
	cat "$name/DEBIAN/control"
	printf 'Filename: %s\nSize: %s\n' "$name.deb" "$(wc -c <"$name.deb")"
	for hash; do echo "SHA$hash: $("sha${hash}sum" "$name.deb" | cut -d ' ' -f 1)"; done
	echo
done >Packages
cp Packages "dists/noble/main/binary-$arch"
entry="$(sha256sum Packages | cut -d ' ' -f 1) $(wc -c <Packages)"
put dists/noble/Release "Suite: noble
Date: Thu, 25 Apr 2024 00:00:00 UTC
Architectures: amd64 arm64
Components: main
SHA256:
 $entry main/binary-amd64/Packages
 $entry main/binary-arm64/Packages"
`

func newRepository(t *testing.T, arch string, hashes ...string) (dir string) {
	t.Helper()
	dir = t.TempDir()
	args := append([]string{"-ec", repositoryScript, "sh", arch, strings.Join(applets(), " ")}, hashes...)
	if _, err := program.Output(t.Context(), dir, "sh", args...); err != nil {
		t.Fatal(err)
	}
	return dir
}

func sourceLine(options, repository string) string {
	return fmt.Sprintf("deb [%s] copy:%s noble main\n", options, repository)
}

// useSources replaces the machine's apt sources, and returns a new cache directory.
func useSources(t *testing.T, sources string) (cache string) {
	t.Helper()
	dir := t.TempDir()
	config := fmt.Sprintf(`Dir::Etc::sourcelist "%s/sources.list"; Dir::Etc::sourceparts %[2]q; Dir::Etc::parts %[2]q;`, dir, t.TempDir())
	for name, content := range map[string]string{"sources.list": sources, "apt.conf": config} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o644); err != nil {
			t.Fatal(err)
		}
	}

	t.Setenv("APT_CONFIG", filepath.Join(dir, "apt.conf"))
	t.Setenv("XDG_CACHE_HOME", dir)
	t.Setenv("LC_ALL", "C")
	return dir
}

// checkUbuntuSystem fetches packages, and checks the files and the SBOM that an image gets from them.
func checkUbuntuSystem(t *testing.T, arch, fallback string) {
	t.Helper()
	debs, err := fetchPackages(t.Context(), t.Output(), arch, fallback)
	if err != nil {
		t.Fatal(err)
	}
	files, err := debs.serverSystem()
	if err != nil {
		t.Fatal(err)
	}

	if got := string(files["bin/busybox"].content); !strings.HasPrefix(got, arch) {
		t.Errorf("busybox is for %q, want %s", got, arch)
	}
	if notice := string(files["usr/share/doc/busybox-static/SOURCE"].content); strings.Contains(notice, "Debian") {
		t.Errorf("the source notice names the wrong distribution: %s", notice)
	}

	var bill sbom.Document
	bill.AddDeb(debs.busybox.describe())
	if got := bill.Packages[0].References[0].Locator; got != "pkg:deb/ubuntu/busybox-static@1?arch="+arch {
		t.Errorf("the SBOM names %s", got)
	}
}

func zeroFile(t *testing.T, file string) {
	t.Helper()
	info, err := os.Stat(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, make([]byte, info.Size()), 0o644); err != nil {
		t.Fatal(err)
	}
}

func TestAptVerifiesChecksums(t *testing.T) {
	for _, hashes := range []string{"256", "512", "1 256 512"} {
		t.Run(hashes, func(t *testing.T) {
			repository := newRepository(t, "amd64", strings.Fields(hashes)...)
			cache := useSources(t, sourceLine("trusted=yes", repository))
			checkUbuntuSystem(t, "amd64", "")

			cached := filepath.Join(cache, "strongroom/debian/amd64/packages/busybox-static_1_amd64.deb")
			zeroFile(t, cached)
			checkUbuntuSystem(t, "amd64", "")

			zeroFile(t, cached)
			zeroFile(t, filepath.Join(repository, "busybox-static.deb"))
			if _, err := fetchPackages(t.Context(), t.Output(), "amd64", ""); !strings.Contains(fmt.Sprint(err), "Hash Sum mismatch") {
				t.Errorf("a damaged package: %v", err)
			}
		})
	}
}

func TestAptRefusesSHA1(t *testing.T) {
	useSources(t, sourceLine("trusted=yes", newRepository(t, "amd64", "1")))
	if _, err := fetchPackages(t.Context(), t.Output(), "amd64", ""); !strings.Contains(fmt.Sprint(err), "SHA256 or SHA512") {
		t.Errorf("got %v", err)
	}
}

func TestAptFallsBackForAnotherArchitecture(t *testing.T) {
	primary := newRepository(t, "amd64", "512")
	ports := newRepository(t, "arm64", "512")

	for name, options := range map[string]string{"missing index": "trusted=yes", "restricted source": "trusted=yes arch=amd64"} {
		t.Run(name, func(t *testing.T) {
			useSources(t, sourceLine(options, primary))
			if _, err := fetchPackages(t.Context(), t.Output(), "arm64", ""); !strings.Contains(fmt.Sprint(err), "ARCH") {
				t.Errorf("without a fallback: %v", err)
			}

			unsigned := sourceLine("arch=arm64", ports)
			if _, err := fetchPackages(t.Context(), t.Output(), "arm64", unsigned); !strings.Contains(fmt.Sprint(err), "not signed") {
				t.Errorf("with an unsigned fallback: %v", err)
			}

			checkUbuntuSystem(t, "amd64", sourceLine("trusted=yes", ports))
			checkUbuntuSystem(t, "arm64", sourceLine("trusted=yes", ports))
		})
	}
}

func TestUbuntuSources(t *testing.T) {
	const mint = "ID=linuxmint\nVERSION_CODENAME=wilma\nUBUNTU_CODENAME=noble\n"
	for arch, archive := range map[string]string{"amd64": "archive.ubuntu.com/ubuntu", "arm64": "ports.ubuntu.com/ubuntu-ports"} {
		if got := ubuntuSources(mint, arch); !strings.Contains(got, archive+" noble-security main\n") {
			t.Errorf("%s: %s", arch, got)
		}
	}

	if got := ubuntuSources("ID=debian\nVERSION_CODENAME=bookworm\n", "arm64"); got != "" {
		t.Errorf("on Debian: %s", got)
	}
}
