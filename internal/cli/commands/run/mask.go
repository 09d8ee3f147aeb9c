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

// maskedOutput copies the stdout and stderr of a program, and of its restarts, to ours. It masks the secrets in them.
type maskedOutput struct {
	enabled bool
	pipes   []*outputPipe
	copying sync.WaitGroup

	mu      sync.Mutex
	secrets map[string]bool // includes replaced values, which a restarted program may still print
}

type outputPipe struct {
	reader *os.File
	copied chan struct{}
	err    error // valid once copied is closed
}

// addSecrets masks the variables' values in the programs that start from now on. It warns about new values that are too short.
func (o *maskedOutput) addSecrets(sys cli.IO, variables map[string]string) {
	if !o.enabled {
		return
	}

	o.mu.Lock()
	defer o.mu.Unlock()

	var tooShort []string
	for _, name := range cli.SortedKeys(variables) {
		if value := variables[name]; mask.TooShort(value) && !o.secrets[value] {
			tooShort = append(tooShort, fmt.Sprintf("%q", name))
		}
	}
	if len(tooShort) > 0 {
		names := strings.Join(tooShort, ", ")
		sys.Warn(fmt.Sprintf("WARNING! Values shorter than %d bytes are not masked: %s", mask.MinLength, names))
	}

	if o.secrets == nil {
		o.secrets = map[string]bool{}
	}
	for _, value := range variables {
		o.secrets[value] = true
	}
	if len(o.secrets) == 0 {
		sys.Warn("WARNING! Nothing is masked, because no variable comes from the server.")
	}
}

func (o *maskedOutput) matcher() *mask.Matcher {
	o.mu.Lock()
	defer o.mu.Unlock()
	return mask.NewMatcher(cli.SortedKeys(o.secrets))
}

// start starts the program. If masking is enabled, its output is pipes. The previous program must have exited.
func (o *maskedOutput) start(command []string, variables map[string]string, options child.Options) (*child.Process, error) {
	if !o.enabled {
		return child.Start(command, variables, options)
	}

	o.limitCopies()
	earlier := o.pipes
	matcher := o.matcher()

	stdout, err := o.pipeTo(os.Stdout, matcher, earlier)
	if err != nil {
		return nil, err
	}
	defer stdout.Close()

	stderr := stdout // only a shared pipe preserves the order of the two streams
	if !isSameOpenFile(os.Stdout, os.Stderr) {
		stderr, err = o.pipeTo(os.Stderr, matcher, earlier)
		if err != nil {
			return nil, err
		}
		defer stderr.Close()
	}

	options.Stdout, options.Stderr = stdout, stderr
	return child.Start(command, variables, options)
}

// limitCopies keeps the background processes of a program that has exited from prolonging the copies.
func (o *maskedOutput) limitCopies() {
	for _, pipe := range o.pipes {
		_ = pipe.reader.SetReadDeadline(time.Now().Add(backgroundOutputGrace)) // fails if the copy has finished
	}
}

func isSameOpenFile(a, b *os.File) bool {
	infoA, errA := a.Stat()
	infoB, errB := b.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// pipeTo returns the write end of a pipe that is masked and copied to destination, after the earlier pipes.
func (o *maskedOutput) pipeTo(destination *os.File, matcher *mask.Matcher, earlier []*outputPipe) (*os.File, error) {
	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("cannot create a pipe for -mask: %w", err)
	}

	pipe := &outputPipe{reader: reader, copied: make(chan struct{})}
	o.pipes = append(o.pipes, pipe)
	o.copying.Go(func() {
		defer close(pipe.copied)
		defer reader.Close() // if the destination fails, the program's next write fails too

		for _, other := range earlier {
			<-other.copied
		}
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
	o.limitCopies()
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
