package namespace

import (
	"bytes"
	"encoding/json"
	"strings"
)

// TreeRecords collects the records of a tree from a stream, such as a snapshot.
type TreeRecords map[string][]byte

// Add keeps a copy of the record if it is part of the tree, and reports whether it is.
func (r TreeRecords) Add(key string, value []byte) bool {
	isPart := key == Key || strings.HasPrefix(key, logPrefix)
	if isPart {
		r[key] = bytes.Clone(value)
	}
	return isPart
}

// Namespaces decodes the tree, once Key has been added. They are sorted by path, and include the root only if it is locked.
func (r TreeRecords) Namespaces() ([]Namespace, error) {
	t, err := emptyTree(nil).decode(r[Key], func(key string) ([]byte, error) { return r[key], nil })
	if err != nil {
		return nil, err
	}
	return t.asEntry().Namespaces, nil
}

// SingleValue encodes the result of Namespaces as a value of Key that needs no log.
func (r TreeRecords) SingleValue() ([]byte, error) {
	all, err := r.Namespaces()
	if err != nil {
		return nil, err
	}
	return json.Marshal(entry{Namespaces: all})
}
