package scan

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"sort"
	"strings"
)

const (
	chunkSize = 64 << 10
	// base64Depth allows for a Kubernetes pull secret, which has user:password in base64, inside JSON in base64.
	base64Depth = 2
)

// A stage is one step of a Scanner's pipeline. It decodes a stream for the next stages, or searches it.
type stage interface {
	// write takes the next bytes, which all come from one line of the source. It neither changes nor keeps them.
	write(p []byte, line int)
	// flush ends the stream, and prepares the stage for another.
	flush()
}

// A Scanner searches one stream at a time.
type Scanner struct {
	pipeline stage
	chunk    []byte
	report   func(line, value int)
}

// NewScanner returns a Scanner for the values of index.
func NewScanner(index *Index) *Scanner {
	s := &Scanner{chunk: make([]byte, chunkSize)}
	s.pipeline = newPipeline(index, base64Depth, func(line, value int) { s.report(line, value) })
	return s
}

// newPipeline searches a stream both as it is and unescaped, because a value may itself contain what looks like an escape.
func newPipeline(index *Index, depth int, report func(line, value int)) stage {
	unescaped := fanOut{&matcher{index: index, report: report}}
	if depth > 0 {
		// Nothing marks the start of base64, so any of four successive characters may begin a group.
		var alignments fanOut
		for offset := range 4 {
			decoded := &textFilter{index: index, next: newPipeline(index, depth-1, report)}
			alignments = append(alignments, &base64Decoder{offset: offset, next: decoded})
		}
		unescaped = append(unescaped, &base64Filter{next: alignments})
	}
	return &nulFilter{next: fanOut{&matcher{index: index, report: report}, &unescaper{next: unescaped}}}
}

// Scan reads r to its end, and reports the line where each match starts. Reports come in no order, and may repeat.
// After an error, it has reported the matches in what it could read.
func (s *Scanner) Scan(ctx context.Context, r io.Reader, report func(line, value int)) error {
	s.report = report
	defer s.pipeline.flush()

	for line := 1; ; {
		n, err := r.Read(s.chunk)
		for piece := range bytes.Lines(s.chunk[:n]) {
			s.pipeline.write(piece, line)
			if piece[len(piece)-1] == '\n' {
				line++
			}
		}

		if err == io.EOF {
			return nil
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
	}
}

// Contains reports whether text has any of the values.
func (s *Scanner) Contains(text string) bool {
	found := false
	_ = s.Scan(context.Background(), strings.NewReader(text), func(_, _ int) { found = true }) // a string cannot fail
	return found
}

type fanOut []stage

func (f fanOut) write(p []byte, line int) {
	for _, next := range f {
		next.write(p, line)
	}
}

func (f fanOut) flush() {
	for _, next := range f {
		next.flush()
	}
}

// nulFilter drops NULs, which turns the ASCII in UTF-16 into plain ASCII, with or without a byte-order mark.
type nulFilter struct {
	next stage
	out  []byte
}

func (f *nulFilter) write(p []byte, line int) {
	if bytes.IndexByte(p, 0) < 0 {
		f.next.write(p, line)
		return
	}

	f.out = f.out[:0]
	for _, b := range p {
		if b != 0 {
			f.out = append(f.out, b)
		}
	}
	f.next.write(f.out, line)
}

func (f *nulFilter) flush() { f.next.flush() }

// matcher collects a stream's significant bytes, and searches them when the longest pattern would fit.
type matcher struct {
	index  *Index
	report func(line, value int)
	text   []byte
	lines  []lineStart // ascending
}

type lineStart struct{ offset, line int }

func (m *matcher) write(p []byte, line int) {
	start := len(m.text)
	m.text = appendSignificant(m.text, p)
	if len(m.text) == start {
		return
	}
	if len(m.lines) == 0 || m.lines[len(m.lines)-1].line != line {
		m.lines = append(m.lines, lineStart{start, line})
	}

	decided := len(m.text) - max(m.index.longest, anchorLength)
	if decided >= chunkSize {
		m.search(decided)
		m.discard(decided)
	}
}

func (m *matcher) flush() {
	n := len(m.text)
	m.text = append(m.text, make([]byte, anchorLength)...) // no pattern has a NUL
	m.search(n)
	m.text, m.lines = m.text[:0], m.lines[:0]
}

func (m *matcher) search(n int) {
	m.index.search(m.text, n, func(offset, value int) { m.report(m.lines[m.lineIndex(offset)].line, value) })
}

func (m *matcher) discard(n int) {
	m.text = append(m.text[:0], m.text[n:]...)
	m.lines = append(m.lines[:0], m.lines[m.lineIndex(n):]...)
	for i := range m.lines {
		m.lines[i].offset -= n
	}
}

func (m *matcher) lineIndex(offset int) int {
	return sort.Search(len(m.lines), func(i int) bool { return m.lines[i].offset > offset }) - 1
}
