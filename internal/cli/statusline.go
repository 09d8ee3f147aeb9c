package cli

import (
	"cmp"
	"fmt"
	"io"
	"sync"
	"time"
)

const (
	statusDelay     = time.Second // a quick command shows no status
	lateStatusDelay = 10 * time.Second
	statusInterval  = 200 * time.Millisecond
	eraseLine       = "\r\x1b[K"
)

// StatusMode says when a command shows its status line. "kubectl exec -t" merges both streams, so a script may be reading the terminal.
type StatusMode int

const (
	StatusLate   StatusMode = iota // usually quick: after lateStatusDelay, unless a format is selected
	StatusEarly                    // usually slow: after statusDelay, unless a format is selected
	StatusAlways                   // usually slow, with no formatted output: after statusDelay
)

// StatusLine shows on a terminal what a long command is doing, and for how long. The command's streams pass through it,
// so it is erased before any output, and stays hidden during a prompt. A nil StatusLine shows nothing.
type StatusLine struct {
	terminal     io.Writer
	inBackground func() bool

	mu      sync.Mutex
	detail  string // replaces the command's activity
	late    bool   // wait for lateStatusDelay
	visible bool
	midLine bool // the last output has no newline yet, as in a prompt
	pauses  int
}

// ShowStatus runs a status line for c until stop is called.
func ShowStatus(c *Call, activity string, mode StatusMode) (stop func()) {
	if activity == "" || !canShowStatus(c, mode) {
		return func() {}
	}

	s := &StatusLine{terminal: c.Stderr, inBackground: c.inBackground, late: mode == StatusLate}
	c.StatusLine = s
	c.Stdin = statusReader{s, c.Stdin}
	c.Stderr = statusWriter{s, c.Stderr}
	if c.OutIsTerminal {
		c.Stdout = statusWriter{s, c.Stdout}
	}

	start := time.Now()
	done := make(chan struct{})
	go func() {
		for wait := statusDelay; ; wait = statusInterval {
			select {
			case <-done:
				return
			case <-time.After(wait):
				s.update(func() { s.draw(activity, time.Since(start)) })
			}
		}
	}()

	return func() {
		done <- struct{}{} // waits for a draw in flight
		s.update(s.erase)
	}
}

func canShowStatus(c *Call, mode StatusMode) bool {
	if !c.ErrIsTerminal || c.Env("TERM") == "dumb" {
		return false
	}
	if c.outIsPipe { // the next process in a pipeline may prompt on the terminal at any time
		return false
	}

	formatSelected := c.Given("format", "field") || cmp.Or(c.Env("VAULT_FORMAT"), "table") != "table"
	mayBeParsed := c.OutIsTerminal && formatSelected
	return mode == StatusAlways || !mayBeParsed
}

// update calls change with the lock held.
func (s *StatusLine) update(change func()) {
	if s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		change()
	}
}

// inForeground is checked before each write, because the user can move a running job to the background.
func (s *StatusLine) inForeground() bool { return s.inBackground == nil || !s.inBackground() }

func (s *StatusLine) draw(activity string, elapsed time.Duration) {
	isDue := !s.late || elapsed >= lateStatusDelay
	mayBePrompting := s.midLine || s.pauses > 0
	if isDue && !mayBePrompting && s.inForeground() {
		fmt.Fprintf(s.terminal, "%s[%s] %s", eraseLine, elapsed.Truncate(time.Second), cmp.Or(s.detail, activity))
		s.visible = true
	}
}

func (s *StatusLine) erase() {
	if s.visible && s.inForeground() {
		fmt.Fprint(s.terminal, eraseLine)
	}
	s.visible = false
}

// Set replaces the line's text. It must be short, because a line that wraps cannot be erased.
func (s *StatusLine) Set(detail string) { s.update(func() { s.detail = detail }) }

// pause stops the updates while the user may be typing, here or at another process's prompt.
func (s *StatusLine) pause() (resume func()) {
	s.update(func() { s.pauses++ })
	return func() { s.update(func() { s.pauses-- }) }
}

// Counter shows the number of bytes that are written to it. Unlike NewProgress, it prints nothing to a log.
func (s *StatusLine) Counter(label string, total int64) *transferProgress {
	return &transferProgress{sys: IO{Stderr: io.Discard, StatusLine: s}, label: label, total: total, quiet: true}
}

type statusWriter struct {
	line *StatusLine
	to   io.Writer
}

func (w statusWriter) Write(p []byte) (n int, err error) {
	w.line.update(func() {
		w.line.erase()
		n, err = w.to.Write(p)
		if n > 0 {
			w.line.midLine = p[n-1] != '\n'
		}
	})
	return n, err
}

type statusReader struct {
	line *StatusLine
	from io.Reader
}

func (r statusReader) Read(p []byte) (int, error) {
	resume := r.line.pause()
	defer resume()
	return r.from.Read(p)
}
