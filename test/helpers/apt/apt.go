// Package apt has Debian's packages installed that tests need. Tests of several of our packages run at once, and each may find
// something missing: it lets one ask at a time, and waits for whoever else is installing something.
package apt

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// lockFile is not below TMPDIR, because each suite has its own.
const lockFile = "/tmp/strongroom-apt.lock"

// patience is how long others may take with what they install.
const patience = 5 * time.Minute

// Install has the package called name installed unless there says that what it brings is there. Answers are those to its
// questions, as debconf-set-selections takes them; "": it has none.
func Install(name, answers string, there func() bool) error {
	if _, err := exec.LookPath("apt-get"); err != nil || os.Getuid() != 0 {
		if there() {
			return nil
		}
		return fmt.Errorf("a test needs what Debian has in the package %s: install it (apt-get install %s), or its like", name, name)
	}
	lock, err := Freeze() // a package that is being installed is there only in part
	if err != nil {
		return err
	}
	installed := there()
	if lock.Close(); installed {
		return nil
	}
	if lock, err = acquire(syscall.LOCK_EX); err != nil {
		return err
	}
	defer lock.Close()
	for end := time.Now().Add(patience); !there(); {
		cmd := exec.Command("sh", "-c", `printf '%s\n' "$2" | debconf-set-selections && apt-get update -q && apt-get install -qy --no-install-recommends "$1"`, "sh", name, answers)
		cmd.Env = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive")
		out, err := cmd.CombinedOutput()
		switch {
		case err == nil && !there():
			return errors.New("the package " + name + " does not bring what it should")
		case err != nil && (!busy(out) || time.Now().After(end)):
			return fmt.Errorf("%s could not be installed: %w\n%s", name, err, out)
		case err != nil:
			time.Sleep(time.Second) // they tell nobody when they are done
		}
	}
	return nil
}

// busy says whether apt-get, or debconf, has given up because another of them runs.
func busy(out []byte) bool {
	return bytes.Contains(out, []byte("Could not get lock")) || bytes.Contains(out, []byte("Unable to acquire the dpkg frontend lock")) || bytes.Contains(out, []byte("is locked by another process"))
}

// Freeze keeps other tests from installing packages until the file is closed.
func Freeze() (*os.File, error) { return acquire(syscall.LOCK_SH) }

// acquire waits for other tests that use apt. Closing the file releases the lock.
func acquire(mode int) (*os.File, error) {
	lock, err := os.OpenFile(lockFile, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(lock.Fd()), mode); err != nil {
		lock.Close()
		return nil, fmt.Errorf("wait for other tests that install packages: %w", err)
	}
	return lock, nil
}
