//go:build integration

package ui_test

import (
	"fmt"
	"os/exec"
	"runtime"
	"unsafe"

	"golang.org/x/sys/unix"
)

// startWithoutNetlink starts cmd so that it cannot watch the network interfaces. Chromium aborts requests with ERR_NETWORK_CHANGED
// whenever another suite starts or stops a Kubernetes node.
func startWithoutNetlink(cmd *exec.Cmd) error {
	started := make(chan error)
	go func() {
		runtime.LockOSThread()
		if err := denyNetlink(); err != nil {
			started <- err
		} else {
			started <- cmd.Start()
		}

		// No other goroutine may inherit the filter, and the thread's exit would send Pdeathsig to its children.
		select {}
	}()
	return <-started
}

// denyNetlink makes socket(AF_NETLINK) fail in this thread and its future children.
func denyNetlink() error {
	const (
		load        = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		jumpIfEqual = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K

		// Offsets in seccomp_data, on a little-endian machine.
		syscallNumber = 0
		firstArgument = 16
	)
	filter := []unix.SockFilter{
		{Code: load, K: syscallNumber},
		{Code: jumpIfEqual, K: unix.SYS_SOCKET, Jf: 3},
		{Code: load, K: firstArgument},
		{Code: jumpIfEqual, K: unix.AF_NETLINK, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EAFNOSUPPORT)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}

	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("set no_new_privs: %w", err)
	}

	_, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program)))
	if errno != 0 {
		return fmt.Errorf("install the seccomp filter: %w", errno)
	}
	return nil
}
