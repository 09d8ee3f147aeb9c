package scan

import (
	"encoding/base64"
	"slices"
)

// standardBase64 maps the characters of both base64 alphabets to the standard one, and all others to 0.
var standardBase64 = func() (table [256]byte) {
	for _, b := range []byte("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/") {
		table[b] = b
	}
	table['-'], table['_'] = '+', '/'
	return table
}()

// base64Filter passes on only the characters of base64, so that line breaks, indentation and quotes do not interrupt it.
type base64Filter struct {
	next stage
	out  []byte
}

func (f *base64Filter) write(p []byte, line int) {
	f.out = slices.Grow(f.out[:0], len(p))
	out, n := f.out[:len(p)], 0
	for _, b := range p {
		out[n] = standardBase64[b]
		if standardBase64[b] != 0 {
			n++
		}
	}

	if n > 0 {
		f.next.write(out[:n], line)
	}
}

func (f *base64Filter) flush() { f.next.flush() }

// base64Decoder decodes the output of a base64Filter, starting at an offset.
type base64Decoder struct {
	next            stage
	offset, skipped int
	pending, out    []byte
	line            int // of the last write
}

func (d *base64Decoder) write(p []byte, line int) {
	skip := min(d.offset-d.skipped, len(p))
	d.skipped += skip
	d.pending = append(d.pending, p[skip:]...)
	d.line = line
	d.decode(len(d.pending) - len(d.pending)%4)
}

func (d *base64Decoder) flush() {
	if len(d.pending) > 1 { // one character is less than a byte
		d.decode(len(d.pending))
	}
	d.pending, d.skipped = d.pending[:0], 0
	d.next.flush()
}

func (d *base64Decoder) decode(n int) {
	d.out, _ = base64.RawStdEncoding.AppendDecode(d.out[:0], d.pending[:n]) // all characters are valid
	d.pending = append(d.pending[:0], d.pending[n:]...)
	d.next.write(d.out, d.line)
}

// textFilter passes on only the runs of text that are long enough for a value.
// Nearly all of a base64Decoder's output is noise, and decoding that again would take most of the time.
type textFilter struct {
	next   stage
	index  *Index
	isOpen bool   // the last write ended in a run that is long enough
	held   []byte // the run in which the last write ended, if it is still too short
	lines  []int  // of each held byte
}

func (f *textFilter) write(p []byte, line int) {
	isText, shortest := &f.index.isText, f.index.shortest
	for {
		end := 0
		for end < len(p) && isText[p[end]] {
			end++
		}
		f.extendRun(p[:end], line)
		if end == len(p) {
			return
		}
		f.endRun()
		p = p[end+1:]

		// Searching backwards from the end of the shortest run skips most of the noise unread.
		for i := shortest - 1; i >= 0 && len(p) > 0; i-- {
			i = min(i, len(p)-1)
			if !isText[p[i]] {
				p, i = p[i+1:], shortest
			}
		}
	}
}

func (f *textFilter) extendRun(p []byte, line int) {
	if !f.isOpen && len(f.held)+len(p) < f.index.shortest {
		f.held = append(f.held, p...)
		for range p {
			f.lines = append(f.lines, line)
		}
		return
	}

	for i := range f.held {
		f.next.write(f.held[i:i+1], f.lines[i])
	}
	f.held, f.lines = f.held[:0], f.lines[:0]
	f.isOpen = true
	f.next.write(p, line)
}

func (f *textFilter) endRun() {
	f.held, f.lines = f.held[:0], f.lines[:0]
	f.isOpen = false
}

func (f *textFilter) flush() {
	f.endRun()
	f.next.flush()
}
