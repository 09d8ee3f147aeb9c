package exportfile

import (
	"bufio"
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"hash"
	"io"

	"github.com/strongroom/strongroom/internal/storage"
)

// maxLine fits the largest value, even if escaping doubles its size.
const maxLine = 2*storage.MaxBatch + 64<<10

type Reader struct {
	Header Header

	in      *bufio.Reader
	sum     hash.Hash
	line    []byte
	lastKey string
	count   int64
	done    bool
}

// NewReader reads the first line of an export. If the file is invalid, the error matches ErrDamaged.
func NewReader(r io.Reader) (*Reader, error) {
	in := &Reader{in: bufio.NewReaderSize(r, 64<<10), sum: sha256.New()}
	if head, _ := in.in.Peek(1); string(head) != "{" {
		return nil, damaged("it does not begin with a line of JSON; if the file is encrypted, decrypt it first")
	}

	if err := in.readLine(); err != nil {
		return nil, err
	}
	if err := json.Unmarshal(in.line, &in.Header); err != nil || in.Header.Format != Format {
		return nil, damaged("its first line does not specify the format %q", Format)
	}
	if in.Header.Version != Version {
		return nil, damaged("it has version %d, but this release supports only version %d", in.Header.Version, Version)
	}

	in.sum.Write(in.line)
	return in, nil
}

// nextLineNumber counts from 1, and includes the header. It is valid once the header has been read.
func (r *Reader) nextLineNumber() int64 { return r.count + 2 }

func (r *Reader) readLine() error {
	r.line = r.line[:0]
	for {
		part, err := r.in.ReadSlice('\n')
		r.line = append(r.line, part...)
		switch {
		case err == nil:
			return nil
		case len(r.line) > maxLine:
			return damaged("line %d is longer than %d bytes", r.nextLineNumber(), maxLine)
		case errors.Is(err, io.EOF):
			return damaged("it is truncated after %d records", r.count)
		case !errors.Is(err, bufio.ErrBufferFull):
			return err
		}
	}
}

// Next returns the next record in key order, or io.EOF once it has verified the whole file.
func (r *Reader) Next() (*Record, error) {
	if r.done {
		return nil, io.EOF
	}

	lineNumber := r.nextLineNumber()
	if err := r.readLine(); err != nil {
		return nil, err
	}
	defer clear(r.line)

	var line struct {
		Record
		footer
	}
	if err := json.Unmarshal(r.line, &line); err != nil {
		return nil, damaged("line %d is not a JSON object in the expected format", lineNumber)
	}
	if isFooter := line.Records != nil; isFooter {
		return nil, r.checkFooter(*line.Records, line.Sum)
	}

	r.sum.Write(r.line)
	r.count++
	if line.Key <= r.lastKey {
		return nil, damaged("line %d is out of order; keys must be sorted and unique", lineNumber)
	}
	if !IncludesKey(line.Key) {
		return nil, damaged("line %d has the key %q, which is not allowed in an export", lineNumber, line.Key)
	}
	r.lastKey = line.Key
	return &line.Record, nil
}

// checkFooter verifies the last line, and checks that nothing follows it. It returns io.EOF if the file is valid.
func (r *Reader) checkFooter(records int64, sum string) error {
	if records != r.count {
		return damaged("it has %d records, but its last line says %d", r.count, records)
	}
	if sum != "" && sum != hex.EncodeToString(r.sum.Sum(nil)) {
		return damaged("the checksum is wrong; if you edited the file on purpose, remove \"sha256\" from the last line")
	}

	_, err := r.in.ReadByte()
	if err == nil {
		return damaged("there is unexpected data after its final line")
	}
	if !errors.Is(err, io.EOF) {
		return err
	}

	r.done = true
	return io.EOF
}

func (r *Record) Empty() bool { return r.Text != nil && *r.Text == "" }

// Value returns the stored value. It calls pack to convert an engine's human-readable form back to bytes.
func (r *Record) Value(pack func(mountType string, record json.RawMessage) ([]byte, error)) ([]byte, error) {
	encodings := 0
	for _, present := range []bool{r.Record != nil, r.JSON != nil, r.Text != nil, r.Base64 != nil} {
		if present {
			encodings++
		}
	}

	switch {
	case encodings != 1:
		return nil, damaged("the record %q needs exactly one of the fields \"record\", \"json\", \"text\" and \"base64\"", r.Key)
	case r.Record != nil:
		value, err := pack(r.Type, r.Record)
		if err != nil {
			return nil, damaged("the record %q cannot be read: %v", r.Key, err)
		}
		return value, nil
	case r.JSON != nil:
		return bytes.TrimSpace(r.JSON), nil
	case r.Text != nil:
		return []byte(*r.Text), nil
	}
	return r.Base64, nil
}
