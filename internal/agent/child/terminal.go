package child

import (
	"errors"
	"os/signal"
	"syscall"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

// Terminal is the saved state of the terminal on stdin. An interactive process that is killed cannot restore that state itself.
type Terminal struct {
	state *term.State // nil unless this process was in the foreground of that terminal
}

// SaveTerminal saves the state of the terminal, if there is one.
func SaveTerminal() Terminal {
	if !inForeground() {
		return Terminal{}
	}
	state, _ := term.GetState(syscall.Stdin) // fails if stdin is redirected
	return Terminal{state}
}

// Restore undoes what a process that has exited did to the terminal. It does nothing while another job uses the terminal.
func (t Terminal) Restore() {
	if t.state == nil {
		return
	}

	reclaimForeground()
	if inForeground() {
		_ = term.Restore(syscall.Stdin, t.state) // fails only if the terminal is gone
	}
}

// reclaimForeground takes the terminal from a process group that no longer exists, such as that of a killed shell.
func reclaimForeground() {
	group, err := unix.IoctlGetInt(syscall.Stdin, unix.TIOCGPGRP)
	if err != nil || group <= 0 {
		return
	}
	if isGone := errors.Is(syscall.Kill(-group, 0), syscall.ESRCH); !isGone {
		return
	}

	signal.Ignore(syscall.SIGTTOU) // otherwise the request would stop this process, which is in the background
	_ = unix.IoctlSetPointerInt(syscall.Stdin, unix.TIOCSPGRP, syscall.Getpgrp())
}
