package importexport

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/exportfile"
)

var errTokensNeedExport = errors.New(`-invalidate-tokens works only with a file from "operator export"`)

// tokenInvalidator reads an export, and gives every namespace a new token key. Revoking tokens is not enough after a leak,
// because batch tokens are not stored, and whoever has the old key can forge one with any policy but root.
type tokenInvalidator struct {
	source io.ReadSeeker

	in      *exportfile.Reader // nil before the first Read
	out     *exportfile.Writer
	pending bytes.Buffer // what out has written
	err     error        // io.EOF after the last line
}

func (v *tokenInvalidator) Read(p []byte) (int, error) {
	for v.pending.Len() == 0 {
		if v.err != nil {
			return 0, v.err
		}
		v.err = v.copyLine()
	}
	return v.pending.Read(p)
}

// Seek ignores its arguments and rewinds to the start.
func (v *tokenInvalidator) Seek(int64, int) (int64, error) {
	*v = tokenInvalidator{source: v.source}
	return v.source.Seek(0, io.SeekStart)
}

// copyLine writes the footer only after it has verified the source's, so the server still refuses a damaged file.
func (v *tokenInvalidator) copyLine() error {
	if v.in == nil {
		return v.copyHeader()
	}

	record, err := v.in.Next()
	if errors.Is(err, io.EOF) {
		if err := v.out.Close(); err != nil {
			return err
		}
		return io.EOF
	}
	if err != nil {
		return err
	}

	value, err := record.Value(func(string, json.RawMessage) ([]byte, error) { return nil, nil }) // Put prefers record.Record
	if err != nil {
		return err
	}

	switch keyInNamespace(record.Key) {
	case "token/key":
		rand.Read(value)
	case "token/old-keys": // they decrypt the batch tokens of an imported Vault
		return nil
	}
	return v.out.Put(record.Key, value, record.Mount, record.Type, record.Record)
}

func (v *tokenInvalidator) copyHeader() (err error) {
	v.in, err = exportfile.NewReader(v.source)
	if err != nil {
		return err
	}

	v.out, err = exportfile.NewWriter(&v.pending, v.in.Header)
	return err
}

// keyInNamespace returns what follows ns/ID/ in a storage key, or "" for any other key.
func keyInNamespace(key string) string {
	rest, found := strings.CutPrefix(key, "ns/")
	if !found {
		return ""
	}

	_, rest, _ = strings.Cut(rest, "/")
	return rest
}
