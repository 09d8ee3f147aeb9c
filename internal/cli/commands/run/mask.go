package run

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/strongroom/strongroom/internal/agent/child"
	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/run/mask"
)

const (
	backgroundOutputGrace = time.Second // lets a filter such as tee finish after the program has exited
	maxPipeCapacity       = 1 << 20     // Linux's default for fs.pipe-max-size
)

var errOutputStillOpen = errors.New("a background process still has the output open")

// secretMatcher returns a matcher for the variables that came from the server. It warns about those that are too short.
func (r *runner) secretMatcher() *mask.Matcher {
	var secrets, tooShort []string
	for _, name := range cli.SortedKeys(r.secretVariables) {
		secrets = append(secrets, r.secretVariables[name])
		if mask.TooShort(r.secretVariables[name]) {
			tooShort = append(tooShort, fmt.Sprintf("%q", name))
		}
	}

	if len(secrets) == 0 {
		r.Warn("WARNING! Nothing is masked, because no variable comes from the server.")
	}
	if len(tooShort) > 0 {
		names := strings.Join(tooShort, ", ")
		r.Warn(fmt.Sprintf("WARNING! Values shorter than %d bytes are not masked: %s", mask.MinLength, names))
	}
	return mask.NewMatcher(secrets)
}

// maskedOutput copies a program's stdout and stderr to ours, and masks the secrets in them.
type maskedOutput struct {
	pipes   []*outputPipe
	copying sync.WaitGroup
}

type outputPipe struct {
	reader *os.File
	err    error // valid once copying has finished
}

// start starts the program with pipes as its output.
func (o *maskedOutput) start(command []string, variables map[string]string, matcher *mask.Matcher) (*child.Process, error) {
	stdout, err := o.pipeTo(os.Stdout, matcher)
	if err != nil {
		return nil, err
	}
	defer stdout.Close()

	stderr := stdout // only a shared pipe preserves the order of the two streams
	if !isSameOpenFile(os.Stdout, os.Stderr) {
		stderr, err = o.pipeTo(os.Stderr, matcher)
		if err != nil {
			return nil, err
		}
		defer stderr.Close()
	}

	return child.StartWith(command, variables, child.Options{Stdout: stdout, Stderr: stderr})
}

func isSameOpenFile(a, b *os.File) bool {
	infoA, errA := a.Stat()
	infoB, errB := b.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// pipeTo returns the write end of a pipe that is masked and copied to destination.
func (o *maskedOutput) pipeTo(destination *os.File, matcher *mask.Matcher) (*os.File, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("cannot create a pipe for -mask: %w", err)
	}

	pipe := &outputPipe{reader: reader}
	o.pipes = append(o.pipes, pipe)
	o.copying.Go(func() {
		defer reader.Close() // if the destination fails, the program's next write fails too
		pipe.err = copyMasked(mask.NewWriter(blockingWriter{destination}, matcher), reader)
	})
	return writer, nil
}

// copyMasked copies until the end of the pipe, or until its read deadline.
func copyMasked(to *mask.Writer, pipe *os.File) error {
	_, err := io.Copy(to, pipe)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = drainPipe(to, pipe) // if the destination is slow, the program's own output may still be there
	}

	if errors.Is(err, errOutputStillOpen) {
		if err := to.Abort(); err != nil {
			return err
		}
	}
	if err != nil {
		return err
	}
	return to.Close()
}

// drainPipe copies what a non-blocking pipe contains, and does not wait for more.
func drainPipe(to io.Writer, pipe *os.File) error {
	conn, err := pipe.SyscallConn()
	if err != nil {
		return err
	}

	buffer := make([]byte, 64<<10)
	for copied := 0; copied <= maxPipeCapacity; { // a background process may never stop writing
		var n int
		var readErr error
		if err := conn.Control(func(fd uintptr) { n, readErr = unix.Read(int(fd), buffer) }); err != nil {
			return err
		}
		if errors.Is(readErr, syscall.EAGAIN) {
			break
		}
		if readErr != nil || n == 0 {
			return readErr
		}

		if _, err := to.Write(buffer[:n]); err != nil {
			return err
		}
		copied += n
	}
	return errOutputStillOpen
}

// finish waits for the remaining output of a program that has exited. It returns the result of the whole command.
func (o *maskedOutput) finish(sys cli.IO, code int, signals <-chan os.Signal) error {
	for _, pipe := range o.pipes {
		_ = pipe.reader.SetReadDeadline(time.Now().Add(backgroundOutputGrace)) // fails if the copy has finished
	}
	if err := o.wait(signals); err != nil {
		return err
	}

	stillOpen := false
	for _, pipe := range o.pipes {
		switch {
		case errors.Is(pipe.err, errOutputStillOpen):
			stillOpen = true
		case errors.Is(pipe.err, syscall.EPIPE): // a reader such as head wants no more
		case pipe.err != nil:
			return &cli.Error{Code: max(code, cli.ExitUsage), Err: fmt.Errorf("cannot write the program's output: %w", pipe.err)}
		}
	}

	if stillOpen {
		sys.Warn("WARNING! The program left a background process, whose next write to stdout or stderr will fail. " +
			"Wait for that process, or redirect its output.")
	}
	return cli.Silent(code)
}

// wait waits for the copies. A signal ends the wait, because our reader may never read again.
func (o *maskedOutput) wait(signals <-chan os.Signal) error {
	copied := make(chan struct{})
	go func() {
		o.copying.Wait()
		close(copied)
	}()

	for {
		select {
		case <-copied:
			return nil
		case s := <-signals:
			isExitRequest := s == syscall.SIGINT || s == syscall.SIGTERM || s == syscall.SIGHUP || s == syscall.SIGQUIT
			if !isExitRequest {
				continue
			}

			// This may be the Ctrl-C that stopped the program, whose last lines must still appear.
			select {
			case <-copied:
				return nil
			case <-time.After(2 * backgroundOutputGrace):
				return cli.Silent(128 + int(s.(syscall.Signal)))
			}
		}
	}
}

// blockingWriter waits for a file that has become non-blocking. A terminal does when the program sets O_NONBLOCK on its stdin.
type blockingWriter struct{ file *os.File }

func (w blockingWriter) Write(p []byte) (written int, err error) {
	for {
		n, err := w.file.Write(p[written:])
		written += n
		if !errors.Is(err, syscall.EAGAIN) {
			return written, err
		}
		_, _ = unix.Poll([]unix.PollFd{{Fd: int32(w.file.Fd()), Events: unix.POLLOUT}}, -1) // the next write reports any error
	}
}
