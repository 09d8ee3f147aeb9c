//go:build unix

package checkup

import "golang.org/x/sys/unix"

// checkAccess does not open the file, because closing it would release the store's lock on it.
func checkAccess(path string, write bool) error {
	mode := uint32(unix.R_OK)
	if write {
		mode |= unix.W_OK
	}
	return unix.Access(path, mode)
}
