package exportfile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"
)

type Writer struct {
	out   *bufio.Writer
	sum   hash.Hash
	line  []byte
	count int64
}

// NewWriter starts an export with the header h. It sets the header's Format and Version.
func NewWriter(w io.Writer, h Header) (*Writer, error) {
	out := &Writer{out: bufio.NewWriterSize(w, 64<<10), sum: sha256.New()}
	h.Format, h.Version = Format, Version
	text, err := json.Marshal(h)
	if err != nil {
		return nil, fmt.Errorf("plain: encode: %w", err)
	}
	out.line = append(out.line, text...)
	return out, out.writeLine()
}

// writeLine terminates the buffered line and writes it.
func (w *Writer) writeLine() error {
	w.line = append(w.line, '\n')
	w.sum.Write(w.line)
	_, err := w.out.Write(w.line)
	clear(w.line)
	w.line = w.line[:0]
	if err != nil {
		return fmt.Errorf("plain: write: %w", err)
	}
	return nil
}

// Put writes one record. mountPath is the mount that owns it, or "".
// record, if not nil, is a human-readable form of value that the mount's engine can convert back.
func (w *Writer) Put(key string, value []byte, mountPath, mountType string, record json.RawMessage) error {
	w.appendField(`{"key":`, key)
	if mountPath != "" {
		w.appendField(`,"mount":`, mountPath)
		w.appendField(`,"type":`, mountType)
	}

	switch {
	case record != nil:
		w.line = append(append(w.line, `,"record":`...), record...)
	case isSingleLineJSON(value):
		w.line = append(append(w.line, `,"json":`...), value...)
	case isPrintable(value):
		w.appendField(`,"text":`, string(value))
	default:
		w.line = base64.StdEncoding.AppendEncode(append(w.line, `,"base64":"`...), value)
		w.line = append(w.line, '"')
	}

	w.line = append(w.line, '}')
	w.count++
	return w.writeLine()
}

// appendField appends prefix, such as `,"mount":`, and then text as a JSON string.
func (w *Writer) appendField(prefix, text string) {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	_ = e.Encode(text) // encoding a string cannot fail
	w.line = append(append(w.line, prefix...), bytes.TrimSuffix(b.Bytes(), []byte("\n"))...)
}

// isSingleLineJSON reports whether value is JSON that can be copied unchanged into a line of the output.
func isSingleLineJSON(value []byte) bool {
	if len(value) == 0 {
		return false
	}
	if len(bytes.TrimSpace(value)) != len(value) {
		return false // a reader would drop the surrounding whitespace
	}

	isObjectOrArray := value[0] == '{' || value[0] == '['
	return isObjectOrArray && !bytes.ContainsAny(value, "\r\n") && utf8.Valid(value) && json.Valid(value)
}

// isPrintable reports whether value is text that JSON encoding preserves exactly.
func isPrintable(value []byte) bool {
	return utf8.Valid(value) && !strings.ContainsFunc(string(value), func(r rune) bool {
		if r == '\n' || r == '\t' || r == '\r' {
			return false
		}
		return r == utf8.RuneError || !unicode.IsPrint(r)
	})
}

// Close writes the footer and flushes the export. The underlying writer stays open.
func (w *Writer) Close() error {
	text, err := json.Marshal(footer{&w.count, hex.EncodeToString(w.sum.Sum(nil))})
	if err != nil {
		return fmt.Errorf("plain: encode: %w", err)
	}

	if _, err := w.out.Write(append(text, '\n')); err != nil {
		return fmt.Errorf("plain: write: %w", err)
	}
	if err := w.out.Flush(); err != nil {
		return fmt.Errorf("plain: write: %w", err)
	}
	return nil
}
