package child

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

// Args converts a configured command to the argv to execute. A single string with spaces is a command line for /bin/sh, as in
// Vault's agent. If the whole string names an executable file, that file is run directly instead.
func Args(command []string) (args []string, shell bool) {
	if len(command) == 1 && strings.ContainsAny(command[0], " \t\n") {
		if _, err := exec.LookPath(command[0]); err != nil {
			return []string{"/bin/sh", "-c", command[0]}, true
		}
	}
	return command, false
}

// Run runs a command, which gets this process's environment plus the given variables. After timeout, Run kills the command and all
// its descendants. With a timeout of 0 it does not wait for the command.
func Run(args []string, variables map[string]string, timeout time.Duration) error {
	ctx, cancel := context.Background(), func() {}
	if timeout > 0 {
		ctx, cancel = context.WithTimeout(ctx, timeout)
	}
	defer cancel()

	cmd := exec.CommandContext(ctx, args[0], args[1:]...) //nolint:gosec // the command comes from the configuration
	cmd.Env = Environment(variables)
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: !inForeground()}
	cmd.Cancel = func() error {
		newTree(cmd.Process.Pid, cmd.SysProcAttr.Setpgid).signal(syscall.SIGKILL)
		return nil
	}

	if err := cmd.Start(); err != nil {
		return err
	}
	if timeout <= 0 {
		go cmd.Wait() //nolint:errcheck // this only reaps it
		return nil
	}

	err := cmd.Wait()
	if ctx.Err() != nil {
		return fmt.Errorf("%s was killed after %s: raise the timeout in the template's exec block if the command needs more time",
			args[0], timeout)
	}
	return err
}
