package mask

import "io"

// Placeholder replaces a secret, or several that overlap.
const Placeholder = "<masked>"

// Writer masks one stream. It delays only the trailing bytes that could be the start of a secret.
// No timer releases them, because a buffered program can pause for any time in the middle of a secret.
type Writer struct {
	to      io.Writer
	matcher *Matcher
	state   *state

	pending []byte // input that is neither written nor replaced yet
	offset  int64  // of pending in the stream
	matches []span // within pending, in order, and disjoint
	output  []byte // reused between writes
}

// span is a half-open range of offsets in the stream.
type span struct{ start, end int64 }

// NewWriter returns a Writer that masks the secrets of m. End the stream with Close or Abort.
func NewWriter(to io.Writer, m *Matcher) *Writer {
	return &Writer{to: to, matcher: m, state: &m.root}
}

func (w *Writer) Write(p []byte) (int, error) {
	position := w.end()
	w.pending = append(w.pending, p...)
	for _, b := range p {
		position++
		w.state = w.matcher.next(w.state, b)
		if w.state.matched > 0 {
			w.addMatch(span{position - int64(w.state.matched), position})
		}
	}

	if err := w.flush(position - int64(w.state.undecided)); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close ends a complete stream, and writes the delayed bytes.
func (w *Writer) Close() error { return w.flush(w.end()) }

// Abort ends a stream that was cut off. The cut may be inside a secret, so the delayed bytes count as one.
func (w *Writer) Abort() error {
	if w.state.undecided >= MinLength {
		w.addMatch(span{w.end() - int64(w.state.undecided), w.end()})
	}
	return w.Close()
}

func (w *Writer) end() int64 { return w.offset + int64(len(w.pending)) }

// addMatch merges match with the earlier ones that it overlaps.
func (w *Writer) addMatch(match span) {
	for last := len(w.matches) - 1; last >= 0 && w.matches[last].end > match.start; last-- {
		match.start = min(match.start, w.matches[last].start)
		w.matches = w.matches[:last]
	}

	if match.start < w.offset {
		w.consume(match.end) // it overlaps a match whose placeholder is already written
		return
	}
	w.matches = append(w.matches, match)
}

// flush writes the stream up to limit. No future match may start before limit.
func (w *Writer) flush(limit int64) error {
	w.output = w.output[:0]
	for len(w.matches) > 0 && w.matches[0].start <= limit {
		match := w.matches[0]
		w.matches = w.matches[1:]
		w.output = append(w.output, w.consume(match.start)...)
		w.output = append(w.output, Placeholder...)
		w.consume(match.end)
	}
	if limit > w.offset {
		w.output = append(w.output, w.consume(limit)...)
	}

	if len(w.output) == 0 {
		return nil
	}
	_, err := w.to.Write(w.output)
	return err
}

// consume removes the pending bytes before limit, and returns them.
func (w *Writer) consume(limit int64) []byte {
	consumed := w.pending[:limit-w.offset]
	w.pending = w.pending[len(consumed):]
	w.offset = limit
	return consumed
}
