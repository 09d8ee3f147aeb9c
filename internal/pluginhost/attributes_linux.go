package pluginhost

import (
	"syscall"

	"golang.org/x/sys/unix"
)

// processAttributes gives the plugin its own process group, and has the kernel terminate it when the server dies.
// SIGTERM lets a plugin finish what it is writing to its device.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
}

// hideFromChildren keeps processes of the same user from reading the server's memory and environment in /proc. It does not stop root.
func hideFromChildren() error { return unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0) }
