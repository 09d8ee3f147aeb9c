package cli

import (
	"fmt"
	"sync"
	"time"
)

const (
	logProgressInterval = 5 * time.Second
	logProgressLines    = 10 // maximum, not counting the final line
)

// transferProgress reports a transfer on stderr: in the status line if there is one, and otherwise in a few lines.
// It is an io.Writer that counts bytes, and is safe for concurrent use.
type transferProgress struct {
	sys   IO
	label string // such as "Downloading"
	total int64  // 0 if unknown
	quiet bool   // print nothing if the transfer ends before the first update

	mu    sync.Mutex
	done  int64
	shown int64 // value of done when it was last printed
	last  time.Time
	ended bool
}

func NewProgress(sys IO, label string, total int64, quiet bool) *transferProgress {
	sys.StatusLine.update(func() { sys.StatusLine.late = false }) // a transfer makes any command slow
	return &transferProgress{sys: sys, label: label, total: total, quiet: quiet, last: time.Now()}
}

func (p *transferProgress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.done += int64(len(b))
	switch {
	case p.ended: // only count
	case p.sys.StatusLine != nil:
		p.sys.StatusLine.Set(p.text())
	case p.isLineDue():
		p.print("")
	}
	return len(b), nil
}

// isLineDue reports whether enough time and data have passed for another line. It leaves the last line to Finish.
func (p *transferProgress) isLineDue() bool {
	step := p.total / logProgressLines
	if p.total == 0 {
		step = p.shown // a line whenever the size has doubled
	}
	interval := logProgressInterval
	if p.sys.ErrIsTerminal {
		interval = statusInterval
	}

	return time.Since(p.last) >= interval && p.done-p.shown >= step && p.done != p.total
}

// restart resets the count, for example after a redirect.
func (p *transferProgress) restart() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done = 0
	p.shown = 0
	p.ended = false
}

// Finish prints the last line of a complete transfer, with a suffix.
func (p *transferProgress) Finish(suffix string) {
	p.mu.Lock()
	wantsLastLine := !p.quiet || p.shown > 0
	if wantsLastLine && !p.ended {
		p.print(suffix)
	}
	p.mu.Unlock()

	p.Stop()
}

// Stop ends the updates.
func (p *transferProgress) Stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.ended = true
	p.sys.StatusLine.Set("")
}

func (p *transferProgress) text() string {
	line := p.label + ": " + ByteSize(p.done)
	if p.total > 0 {
		line += fmt.Sprintf(" of %s (%d%%)", ByteSize(p.total), p.done*100/p.total)
	}
	return line
}

func (p *transferProgress) print(suffix string) {
	fmt.Fprintln(p.sys.Stderr, p.text()+suffix)
	p.shown = p.done
	p.last = time.Now()
}
