package cli

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"

	"golang.org/x/sys/unix"
)

// MessagePrefix turns a message into a YAML comment that differs from the manifest's own.
const MessagePrefix = "#| "

// runForManifest runs a command whose stdout must stay valid YAML if stderr joins it.
// It always comments the messages, because a pod cannot detect "kubectl exec ... 2>&1".
func (c *Command) runForManifest(ctx context.Context, sys IO, path string, args []string) int {
	if sys.catchSignals != nil {
		ctx = sys.catchSignals(ctx)
		sys.catchSignals = nil // a second call would detach ctx from the signals
	}

	if sys.disableEcho != nil && !sys.inBackground() {
		restore := sys.disableEcho()
		defer restore()
	}

	stderr := sys.Stderr
	sys.Stderr = &CommentWriter{Out: stderr}
	sys.ErrIsTerminal = false // YAML forbids colour codes, even in comments

	code := c.run(ctx, sys, path, args)
	if code != ExitOK {
		fmt.Fprint(stderr, MessagePrefix) // kubectl adds "command terminated with exit code N"
	}
	return code
}

// CommentWriter writes whole lines as YAML comments.
type CommentWriter struct {
	Out   io.Writer
	first sync.Once
}

func (w *CommentWriter) Write(p []byte) (int, error) {
	var b strings.Builder
	w.first.Do(func() { b.WriteString("\n") }) // the file's last line may be unfinished
	for line := range strings.Lines(string(p)) {
		b.WriteString(strings.TrimSpace(MessagePrefix+CommentText(line)) + "\n")
	}

	if _, err := io.WriteString(w.Out, b.String()); err != nil {
		return 0, err
	}
	return len(p), nil
}

// CommentText replaces the characters that would end a YAML comment, or make it invalid.
func CommentText(text string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || r == '\t' {
			return r
		}
		return ' '
	}, text)
}

// disableEcho keeps typed characters, such as ^C, out of stdout, if that is a terminal.
func disableEcho() (restore func()) {
	before, err := unix.IoctlGetTermios(unix.Stdout, getTermios)
	if err != nil {
		return func() {}
	}

	quiet := *before
	quiet.Lflag &^= unix.ECHO
	quiet.Lflag |= unix.NOFLSH // otherwise Ctrl-C discards output that is still queued
	_ = unix.IoctlSetTermios(unix.Stdout, setTermios, &quiet)
	return func() { _ = unix.IoctlSetTermios(unix.Stdout, setTermios, before) }
}
