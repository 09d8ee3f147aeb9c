// Package child starts the programs of others that tests use, such as PostgreSQL, so that they end with the test's process.
package child

import (
	"os/exec"
	"runtime"
)

// Start starts cmd and waits for it: done is closed when it has ended. A cmd with Pdeathsig gets that signal when the thread
// that started it ends, which Go may do at any time. So one goroutine keeps that thread until cmd has ended.
func Start(cmd *exec.Cmd) (done <-chan struct{}, err error) {
	started, ended := make(chan error), make(chan struct{})
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			_ = cmd.Wait() // how it ended is in cmd.ProcessState
		}
		close(ended)
	}()
	return ended, <-started
}
