package pluginhost

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strconv"
	"syscall"
)

// child runs a command for go-plugin. go-plugin's own runner would ignore plugin_tmpdir for the sockets of callbacks,
// and would miss the exit of a plugin whose children keep its output open.
type child struct {
	cmd            *exec.Cmd
	stdout, stderr *os.File
	exited         chan struct{}
	err            error // set before exited is closed
}

// Start implements runner.Runner.
func (c *child) Start(context.Context) error {
	stdout, toStdout, err := os.Pipe()
	if err != nil {
		return err
	}
	defer toStdout.Close()

	stderr, toStderr, err := os.Pipe()
	if err != nil {
		return errors.Join(err, stdout.Close())
	}
	defer toStderr.Close()

	c.stdout, c.stderr = stdout, stderr
	c.cmd.Stdout, c.cmd.Stderr = toStdout, toStderr
	if err := c.cmd.Start(); err != nil {
		return errors.Join(err, stdout.Close(), stderr.Close())
	}

	go func() {
		c.err = c.cmd.Wait()
		_ = c.killGroup() // usually the group is empty
		close(c.exited)
	}()
	return nil
}

func (c *child) killGroup() error { return syscall.Kill(-c.cmd.Process.Pid, syscall.SIGKILL) }

// Wait implements runner.Runner. go-plugin calls it when it has read all output.
func (c *child) Wait(context.Context) error {
	<-c.exited
	return errors.Join(c.err, c.stdout.Close(), c.stderr.Close())
}

// Kill implements runner.Runner.
func (c *child) Kill(context.Context) error {
	select {
	case <-c.exited: // the PID may have been reused
		return nil
	default:
		return c.killGroup()
	}
}

// ID implements runner.Runner.
func (c *child) ID() string {
	if c.cmd.Process == nil {
		return ""
	}
	return strconv.Itoa(c.cmd.Process.Pid)
}

// The rest of runner.Runner.

func (c *child) Name() string                    { return c.cmd.Path }
func (c *child) Stdout() io.ReadCloser           { return c.stdout }
func (c *child) Stderr() io.ReadCloser           { return c.stderr }
func (c *child) Diagnose(context.Context) string { return "" }

func (c *child) PluginToHost(network, address string) (string, string, error) {
	return network, address, nil
}

func (c *child) HostToPlugin(network, address string) (string, string, error) {
	return network, address, nil
}
