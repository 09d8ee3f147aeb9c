//go:build !linux

package pluginhost

import "syscall"

// processAttributes gives the plugin its own process group. Only Linux can kill it when the server dies.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

// hideFromChildren does nothing: only Linux has /proc/PID/environ.
func hideFromChildren() error { return nil }
