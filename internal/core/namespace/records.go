package namespace

import (
	"bytes"
	"strings"
)

// TreeRecords collects the records of a tree from a stream, such as a snapshot or an export.
type TreeRecords map[string][]byte

// Add keeps a copy of the record if it is part of the tree, and reports whether it is.
func (r TreeRecords) Add(key string, value []byte) bool {
	isPart := key == Key || strings.HasPrefix(key, logPrefix)
	if isPart {
		r[key] = bytes.Clone(value)
	}
	return isPart
}

// Namespaces decodes the tree, and returns it sorted by path. The root is included only if it is locked.
func (r TreeRecords) Namespaces() ([]Namespace, error) {
	value, found := r[Key]
	if !found {
		return nil, nil
	}

	t, err := emptyTree(nil).decode(value, func(key string) ([]byte, error) { return r[key], nil })
	if err != nil {
		return nil, err
	}
	return t.asEntry().Namespaces, nil
}
