package namespace

import (
	"bytes"
	"encoding/json"
	"strings"
)

// Flattener converts the tree to a single value in a stream of records, such as a snapshot. The stream must be sorted
// by key, so that the log precedes Key. The zero value is ready to use.
type Flattener struct{ log map[string][]byte }

// Filter returns the value to use for a record, or false if the record is to be omitted.
func (f *Flattener) Filter(key string, value []byte) (out []byte, keep bool, err error) {
	switch {
	case strings.HasPrefix(key, logPrefix):
		if f.log == nil {
			f.log = map[string][]byte{}
		}
		f.log[key] = bytes.Clone(value)
		return nil, false, nil
	case key == Key:
		t, err := emptyTree(nil).decode(value, func(key string) ([]byte, error) { return f.log[key], nil })
		if err != nil {
			return nil, false, err
		}
		out, err = json.Marshal(t.asEntry())
		return out, err == nil, err
	}
	return value, true, nil
}
