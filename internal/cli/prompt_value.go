package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/term"
)

const (
	// pasteGap is the silence that tells Enter from a pasted line break, on a terminal without bracketed paste.
	pasteGap = 250 * time.Millisecond

	enableBracketedPaste  = "\x1b[?2004h"
	disableBracketedPaste = "\x1b[?2004l"
)

// ValuePrompt returns the function that asks for the value of KEY=-, or nil if the value is read from stdin.
func ValuePrompt(c *Call) func(key string) ([]byte, error) {
	if c.inTerminal == nil || c.Options.NonInteractive {
		return nil
	}

	return func(key string) ([]byte, error) {
		name := NameFormat(Printable).On(c.ErrIsTerminal)(key)
		value, err := promptForValue(c.IO, name)
		if err != nil {
			return nil, fmt.Errorf("%s=-: %w", name, err)
		}
		return value, nil
	}
}

// isDocumentField reports whether an API parameter is typed over several lines. A prompt would send only the first,
// such as a policy without its later deny rules, and leave the others to the shell.
func isDocumentField(name string) bool {
	switch lastWord := name[strings.LastIndex(name, "_")+1:]; lastWord {
	case "policy", "rules", "statements", "ldif", "template", "document":
		return true
	}
	return false
}

// promptForValue uses raw mode. ReadPassword would cut a long line, and leave the other lines of a paste to the shell.
func promptForValue(sys IO, name string) ([]byte, error) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()

	fd := int(sys.inTerminal.Fd())
	before, err := term.MakeRaw(fd)
	if err != nil {
		return nil, err
	}
	defer fmt.Fprintln(sys.Stderr)
	defer term.Restore(fd, before)

	if sys.ErrIsTerminal && sys.Env("TERM") != "dumb" {
		fmt.Fprint(sys.Stderr, enableBracketedPaste)
		defer fmt.Fprint(sys.Stderr, disableBracketedPaste)
	}

	var value typedValue
	typeAhead, err := readTerminal(fd, 0)
	if err != nil {
		return nil, err
	}
	value.add(typeAhead)
	if mayBeTruncated(typeAhead) {
		value.err = errors.New("the terminal may have cut what you pasted before the prompt: wait for the prompt, and paste it again")
	}

	fmt.Fprintf(sys.Stderr, "Value of %s (will be hidden): ", name)
	explained := false
	for ctx.Err() == nil {
		input, err := readTerminal(fd, pasteGap)
		switch {
		case err != nil:
			return nil, err
		case len(input) > 0:
			value.add(input)
		case value.isComplete():
			return value.result()
		case value.isMultiline() && !explained:
			fmt.Fprint(sys.Stderr, "\r\nThe value has several lines. Press Ctrl-D to finish: ")
			explained = true
		}
	}
	return nil, errPromptInterrupted
}

// mayBeTruncated reports whether input from before raw mode has a line near the terminal's limit.
func mayBeTruncated(typeAhead []byte) bool {
	limit := 1000 // macOS allows 1,024 bytes
	if runtime.GOOS == "linux" {
		limit = 4090 // of 4,096
	}

	for line := range bytes.Lines(typeAhead) {
		if len(line) > limit {
			return true
		}
	}
	return false
}

// readTerminal returns the next input, or nothing after the timeout. It uses select, because poll fails for terminals on macOS.
func readTerminal(fd int, timeout time.Duration) ([]byte, error) {
	for {
		var readable unix.FdSet
		readable.Set(fd)
		limit := unix.NsecToTimeval(timeout.Nanoseconds())
		ready, err := unix.Select(fd+1, &readable, nil, nil, &limit)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || ready == 0 {
			return nil, err
		}

		input := make([]byte, 4096)
		n, err := unix.Read(fd, input)
		if err != nil {
			return nil, err
		}
		if n == 0 { // the terminal was closed
			return nil, io.ErrUnexpectedEOF
		}
		return input[:n], nil
	}
}
