package child

import (
	"os/exec"
	"runtime"
	"syscall"
	"testing"
	"time"
)

// Threads that end take no program along.
func TestAProgramOutlivesThreads(t *testing.T) {
	cmd := exec.Command("sleep", "60")
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	done, err := Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	for range 50 {
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			runtime.LockOSThread() // and never unlocks: the thread ends with it
		}()
		<-ended
	}
	select {
	case <-done:
		t.Errorf("it ended: %v", cmd.ProcessState)
	case <-time.After(200 * time.Millisecond):
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Error(err)
	}
	<-done
	if cmd.ProcessState.Success() {
		t.Error("it ended by itself")
	}
}

func TestAProgramThatIsNotThere(t *testing.T) {
	done, err := Start(exec.Command("/nowhere/program"))
	if err == nil {
		t.Fatal("it started")
	}
	<-done
}
