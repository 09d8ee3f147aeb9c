package setup_test

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// onTerminal runs a script as "kubectl exec -it" does, types after its first line, and returns the terminal's output.
func (p *pod) onTerminal(t *testing.T, script, typed string) string {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	check(err)
	defer master.Close()

	check(unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	check(err)
	tty, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	check(err)

	cmd := p.command(t, script)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = tty, tty, tty
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	check(cmd.Start())
	defer cmd.Wait()
	tty.Close()

	output := bufio.NewReader(master)
	first, err := output.ReadString('\n')
	check(err)
	_, err = master.WriteString(typed)
	check(err)

	rest, _ := io.ReadAll(output) // a terminal ends with EIO
	return first + string(rest)
}
