// Package plain owns the file that an export of a cluster is: all that the cluster
// keeps, decrypted, as lines of JSON that people can read and other programs can
// load. It writes and reads such files as streams, one record at a time. It does not
// know what a record means, and never decides who may have one.
//
// The form is specified in docs/format/export.md.
package plain

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Format is how the first line names the form, and Version is the one that this release writes.
const (
	Format  = "strongroom-export"
	Version = 1
)

// Header is the first line.
type Header struct {
	Format        string    `json:"format"`
	Version       int       `json:"version"`
	Created       time.Time `json:"created"`
	ClusterName   string    `json:"cluster_name"`
	ClusterID     string    `json:"cluster_id"`
	ServerVersion string    `json:"server_version"`
}

// Record is one stored value. Exactly one of Record, JSON, Text and Base64 has it.
type Record struct {
	Key    string          `json:"key"`             // as docs/format/ has it
	Mount  string          `json:"mount,omitempty"` // path of the mount that keeps it
	Type   string          `json:"type,omitempty"`  // of that mount
	Record json.RawMessage `json:"record,omitempty"`
	JSON   json.RawMessage `json:"json,omitempty"`
	Text   *string         `json:"text,omitempty"`
	Base64 []byte          `json:"base64,omitempty"`
}

// footer is the last line. A file without one was cut short.
type footer struct {
	Records *int64 `json:"records"`
	Sum     string `json:"sha256,omitempty"` // of all lines before it; absent once somebody has changed them on purpose
}

// ErrDamaged: the file is no export, is cut short, or was altered.
var ErrDamaged = errors.New("the file is damaged or is not an export")

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrDamaged}, args...)...)
}

// Holds says whether an export has the record at key. All others are of the running
// cluster itself: its members, its seal, its keys and its audit devices.
func Holds(key string) bool {
	for _, prefix := range []string{"core/browser", "core/doomed/", "core/namespace/", "core/namespaces", "core/plugins/", "core/snapshot-auto/config/", "lease/", "mount/"} {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return strings.HasPrefix(key, "ns/") && !strings.HasPrefix(key, "ns/root/audit/")
}
