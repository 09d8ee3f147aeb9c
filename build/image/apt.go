package main

import (
	"context"
	"crypto/sha256"
	"crypto/sha512"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/build/program"
)

// apt is apt-get for one architecture, with its own state. It uses the machine's keyrings and proxies, and changes nothing outside dir.
type apt struct{ dir, arch string }

// listsAge is how long package lists are cached. A failed download refreshes them sooner.
const listsAge = 24 * time.Hour

const buildElsewhere = "To build in a container instead, run the command that build/image-help prints"

// fetchFrom gets one architecture's packages. sources is the content of a sources.list, or "" for the machine's sources.
func fetchFrom(ctx context.Context, arch, sources string) (packages, error) {
	for _, name := range []string{"apt-get", "dpkg-deb"} {
		if _, err := exec.LookPath(name); err != nil {
			return packages{}, fmt.Errorf("%w. %s", err, buildElsewhere)
		}
	}

	cache, err := os.UserCacheDir()
	if err != nil {
		return packages{}, fmt.Errorf("find a cache directory for Debian packages: %w; set HOME or XDG_CACHE_HOME", err)
	}
	a := apt{dir: filepath.Join(cache, "strongroom", "debian", arch), arch: arch}
	if sources != "" {
		a.dir += "-fallback"
	}

	lock, err := a.lock()
	if err != nil {
		return packages{}, err
	}
	defer lock.Close()

	if err := a.configure(sources); err != nil {
		return packages{}, err
	}

	debs, err := a.fetch(ctx)
	if err != nil {
		return packages{}, fmt.Errorf("%w\nCheck the apt sources for %s, or leave it out of make's ARCH. %s", err, arch, buildElsewhere)
	}
	return debs, nil
}

// lock creates the state's directories, and waits for other builds that use them. Closing the file unlocks them.
func (a apt) lock() (*os.File, error) {
	for _, dir := range []string{"state/lists/partial", "cache/archives/partial", "packages", "sources.list.d"} {
		if err := os.MkdirAll(filepath.Join(a.dir, dir), 0o755); err != nil {
			return nil, err
		}
	}

	lock, err := os.OpenFile(filepath.Join(a.dir, "lock"), os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", lock.Name(), err), lock.Close())
	}
	return lock, nil
}

// configure overrides the machine's configuration. Its hooks would clean the machine's caches.
// Its variants, such as Ubuntu's amd64v3, would select a busybox that older CPUs cannot run.
func (a apt) configure(sources string) error {
	config := fmt.Sprintf(`#clear APT::Update::Pre-Invoke;
#clear APT::Update::Post-Invoke;
#clear APT::Update::Post-Invoke-Success;
#clear APT::Architecture-Variants;
#clear APT::Architectures;
APT::Architecture %q;
APT::Architectures { %q; };
APT::Sandbox::User "";
Acquire::Languages "none";
Dir::State %q;
Dir::State::status %q;
Dir::Cache %q;
Dir::Cache::pkgcache "pkgcache.bin";
Dir::Cache::srcpkgcache "srcpkgcache.bin";
`, a.arch, a.arch, a.dir+"/state", a.dir+"/status", a.dir+"/cache")

	if sources != "" {
		config += fmt.Sprintf("Dir::Etc::sourcelist %q;\nDir::Etc::sourceparts %q;\n", a.dir+"/sources.list", a.dir+"/sources.list.d")
	}

	return errors.Join(
		os.WriteFile(a.dir+"/status", nil, 0o644), // nothing is installed here
		os.WriteFile(a.dir+"/sources.list", []byte(sources), 0o644),
		os.WriteFile(a.dir+"/apt.conf", []byte(config), 0o644))
}

func (a apt) runAptGet(ctx context.Context, dir string, args ...string) (string, error) {
	return program.Output(ctx, dir, "apt-get", append(args, "-q", "-c", a.dir+"/apt.conf")...)
}

// fetch downloads the packages, and updates the lists if necessary. apt verifies the lists, which have the packages' checksums.
func (a apt) fetch(ctx context.Context) (packages, error) {
	stamp := filepath.Join(a.dir, "updated")
	if info, err := os.Stat(stamp); err == nil && time.Since(info.ModTime()) < listsAge {
		if debs, err := a.downloadAll(ctx); err == nil {
			return debs, nil
		}
	}

	log, err := a.runAptGet(ctx, a.dir, "update")
	if err != nil {
		return packages{}, err
	}

	debs, err := a.downloadAll(ctx)
	if err != nil {
		// An unreachable mirror does not fail the update.
		return packages{}, fmt.Errorf("%w\napt-get update printed:\n%s", err, log)
	}
	return debs, os.WriteFile(stamp, nil, 0o644)
}

func (a apt) downloadAll(ctx context.Context) (packages, error) {
	busybox, err := a.download(ctx, "busybox-static:"+a.arch)
	if err != nil {
		return packages{}, err
	}

	certificates, err := a.download(ctx, "ca-certificates")
	if err != nil {
		return packages{}, err
	}

	base, err := a.download(ctx, "base-files")
	if err != nil {
		return packages{}, err
	}
	return packages{busybox: busybox, certificates: certificates, base: base}, nil
}

// apt prints only the strongest checksum: SHA256 on Debian, and SHA512 on Ubuntu.
var aptURI = regexp.MustCompile(`(?m)^'[^']*' (\S+) \d+ (SHA(?:256|512):[0-9a-f]+)$`)

// download gets one package, unless it is cached.
func (a apt) download(ctx context.Context, name string) (deb, error) {
	// In the packages' directory, apt would print nothing for a cached file.
	listed, err := a.runAptGet(ctx, a.dir, "download", "--print-uris", name)
	if err != nil {
		return deb{}, err
	}
	uri := aptURI.FindStringSubmatch(listed)
	if uri == nil {
		return deb{}, fmt.Errorf("apt-get printed no URL with a SHA256 or SHA512 checksum for %s; its output was:\n%s", name, listed)
	}

	file := filepath.Join(a.dir, "packages", uri[1])
	checksum := uri[2]
	if verifyChecksum(file, checksum) == nil {
		return unpack(ctx, file)
	}

	// apt would keep a damaged file of the right size.
	if err := os.RemoveAll(file); err != nil {
		return deb{}, err
	}
	if _, err := a.runAptGet(ctx, filepath.Dir(file), "download", name); err != nil {
		return deb{}, err
	}
	if err := verifyChecksum(file, checksum); err != nil {
		return deb{}, err
	}
	return unpack(ctx, file)
}

func verifyChecksum(file, checksum string) error {
	content, err := os.ReadFile(file)
	if err != nil {
		return err
	}

	switch checksum {
	case fmt.Sprintf("SHA256:%x", sha256.Sum256(content)), fmt.Sprintf("SHA512:%x", sha512.Sum512(content)):
		return nil
	}
	return fmt.Errorf("%s does not match the signed package list", file)
}
