package run

import (
	"errors"
	"io"
	"os"
	"strings"
	"syscall"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/cli"
	"github.com/strongroom/strongroom/internal/cli/commands/run/mask"
)

// With a slow reader, the deadline passes while the program's last output is still in the pipe.
func TestMaskDrainsAfterTheDeadline(t *testing.T) {
	for wantErr, want := range map[error]string{nil: "<masked> hunte", errOutputStillOpen: "<masked> <masked>"} {
		reader, writer, err := os.Pipe()
		if err != nil {
			t.Fatal(err)
		}
		defer reader.Close()
		defer writer.Close()

		writer.WriteString("hunter2 hunte")
		if wantErr == nil {
			writer.Close()
		}
		reader.SetReadDeadline(time.Unix(1, 0))

		var out strings.Builder
		err = copyMasked(mask.NewWriter(&out, mask.NewMatcher([]string{"hunter2"})), reader)
		if out.String() != want || !errors.Is(err, wantErr) {
			t.Errorf("got %q and %v, want %q and %v", out.String(), err, want, wantErr)
		}
	}
}

func TestMaskSignalEndsAStuckCopy(t *testing.T) {
	for _, tc := range []struct {
		signal   os.Signal
		copyTime time.Duration
		code     int
	}{
		{syscall.SIGTERM, time.Hour, 143},
		{syscall.SIGWINCH, time.Hour, 7},
		{syscall.SIGINT, backgroundOutputGrace, 7},
	} {
		synctest.Test(t, func(t *testing.T) {
			var output maskedOutput
			output.copying.Go(func() { time.Sleep(tc.copyTime) })
			defer output.copying.Wait()

			signals := make(chan os.Signal, 1)
			signals <- tc.signal
			if code := cli.Report(cli.IO{}, output.finish(cli.IO{}, 7, signals)); code != tc.code {
				t.Errorf("%+v: exit code %d", tc, code)
			}
		})
	}
}

func TestMaskWaitsForNonBlockingOutput(t *testing.T) {
	var fds [2]int
	if err := syscall.Pipe(fds[:]); err != nil {
		t.Fatal(err)
	}
	reader, writer := os.NewFile(uintptr(fds[0]), "reader"), os.NewFile(uintptr(fds[1]), "writer")
	defer reader.Close()
	defer writer.Close()
	syscall.SetNonblock(fds[1], true)
	go io.Copy(io.Discard, iotest.OneByteReader(reader))

	const size = 100_000
	if n, err := (blockingWriter{writer}).Write(make([]byte, size)); n != size || err != nil {
		t.Errorf("wrote %d bytes: %v", n, err)
	}
}
