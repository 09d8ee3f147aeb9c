package cli

import (
	"fmt"
	"sync"
	"time"
)

const (
	terminalProgressInterval = 200 * time.Millisecond
	logProgressInterval      = 5 * time.Second
	logProgressLines         = 10 // maximum, not counting the final line
)

// transferProgress reports a transfer on stderr: one updating line on a terminal, and a few lines in a log.
// It is an io.Writer that counts bytes, and is safe for concurrent use.
type transferProgress struct {
	sys   IO
	label string // such as "Downloading"
	total int64  // 0 if unknown
	quiet bool   // print nothing if the transfer ends before the first update

	mu          sync.Mutex
	done        int64
	shown       int64 // value of done when it was last printed
	last        time.Time
	open, ended bool // open: the terminal's line has no newline yet
}

func newProgress(sys IO, label string, total int64, quiet bool) *transferProgress {
	return &transferProgress{sys: sys, label: label, total: total, quiet: quiet, last: time.Now()}
}

func (p *transferProgress) Write(b []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done += int64(len(b))
	due := time.Since(p.last) >= terminalProgressInterval
	if !p.sys.ErrIsTerminal {
		step := p.total / logProgressLines
		if p.total == 0 {
			step = p.shown // a line whenever the size has doubled
		}
		due = time.Since(p.last) >= logProgressInterval && p.done-p.shown >= step
	}
	if due && !p.ended && p.done != p.total {
		p.print("")
	}
	return len(b), nil
}

// restart resets the count, for example after a redirect.
func (p *transferProgress) restart() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.done, p.shown, p.ended = 0, 0, false
}

// finish prints the last line of a complete transfer, with a suffix.
func (p *transferProgress) finish(suffix string) {
	p.mu.Lock()
	if !p.ended && (!p.quiet || p.shown > 0) {
		p.print(suffix)
	}
	p.mu.Unlock()
	p.stop()
}

// stop ends the updates, and leaves the cursor on a new line.
func (p *transferProgress) stop() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.open {
		fmt.Fprintln(p.sys.Stderr)
	}
	p.open, p.ended = false, true
}

func (p *transferProgress) print(suffix string) {
	line := p.label + ": " + byteSize(p.done)
	if p.total > 0 {
		line += fmt.Sprintf(" of %s (%d%%)", byteSize(p.total), p.done*100/p.total)
	}
	if p.open = p.sys.ErrIsTerminal; p.open {
		fmt.Fprint(p.sys.Stderr, "\r"+line+suffix+"\x1b[K")
	} else {
		fmt.Fprintln(p.sys.Stderr, line+suffix)
	}
	p.shown, p.last = p.done, time.Now()
}
