package apt

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
)

// unpackScript moves the program $1 from the first of the packages $3… that Debian has to the path $2.
const unpackScript = `
program=$1 target=$2; shift 2
download() { for name; do apt-get download -q "$name" && return; done; return 1; }
download "$@" || { apt-get update -q; download "$@"; }
dpkg-deb -x ./*.deb root
mv "root/usr/bin/$program" "$target"`

// Unpack returns the path of a program: on the PATH, or from the first of the packages that Debian has. It unpacks the
// program into the user's cache and installs nothing, because installing the package would start its service.
func Unpack(program string, packages ...string) (string, error) {
	if path, err := exec.LookPath(program); err == nil {
		return path, nil
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "strongroom", "debian")
	target := filepath.Join(dir, program)
	lock, err := acquire(syscall.LOCK_EX)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	if _, err := os.Stat(target); err == nil {
		return target, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	cmd := exec.Command("sh", append([]string{"-ec", unpackScript, "sh", program, target}, packages...)...)
	if cmd.Dir, err = os.MkdirTemp(dir, "unpack-"); err != nil {
		return "", err
	}
	defer os.RemoveAll(cmd.Dir)
	if out, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("a test needs %s, which could not be unpacked from Debian's packages. Put it on the PATH: %w\n%s", program, err, out)
	}
	return target, nil
}
