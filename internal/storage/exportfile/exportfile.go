// Package exportfile reads and writes export files. An export contains a cluster's data, decrypted, as JSON lines that people can read
// and other tools can load. Files are streamed one record at a time. The package does not interpret records or authorize access to
// them.
//
// The format is specified in docs/format/export.md.
package exportfile

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"
)

// Format is the format name in an export's header. Version is the format version that this release writes.
const (
	Format  = "strongroom-export"
	Version = 1
)

// Header is the first line of an export.
type Header struct {
	Format        string    `json:"format"`
	Version       int       `json:"version"`
	Created       time.Time `json:"created"`
	ClusterName   string    `json:"cluster_name"`
	ClusterID     string    `json:"cluster_id"`
	ServerVersion string    `json:"server_version"`
	// Omitted lists the cluster's settings that the export leaves out. It is nil, not empty, in an old export.
	Omitted []Setting `json:"omitted,omitzero"`
}

// Setting names a setting of the cluster itself, without its values.
type Setting struct {
	Path string `json:"path"`           // in the API
	Type string `json:"type,omitempty"` // of an audit device, or of a schedule's storage
}

// Record is one stored value. Exactly one of the fields Record, JSON, Text and Base64 is set.
type Record struct {
	Key    string          `json:"key"`             // the storage key, as described in docs/format/
	Mount  string          `json:"mount,omitempty"` // path of the mount that owns the record
	Type   string          `json:"type,omitempty"`  // type of that mount
	Record json.RawMessage `json:"record,omitempty"`
	JSON   json.RawMessage `json:"json,omitempty"`
	Text   *string         `json:"text,omitempty"`
	Base64 []byte          `json:"base64,omitempty"`
}

// footer is the last line of an export. A missing footer means that the file was truncated.
type footer struct {
	Records *int64 `json:"records"`
	Sum     string `json:"sha256,omitempty"` // checksum of all earlier lines; a user who edits the file must remove this field
}

// ErrDamaged means that the file is not an export, is truncated, or was modified.
var ErrDamaged = errors.New("the file is damaged or is not an export")

func damaged(format string, args ...any) error {
	return fmt.Errorf("%w: "+format, append([]any{ErrDamaged}, args...)...)
}

// SchedulePrefix starts the keys of the snapshot schedules that an export includes.
const SchedulePrefix = "core/snapshot-auto/config/"

// IncludesKey reports whether an export includes the record at key. An export omits the records that describe the
// cluster itself: its members, seal, keys and audit devices.
func IncludesKey(key string) bool {
	included := []string{
		"core/browser", "core/doomed/", "core/namespace/", "core/namespaces", "core/plugins/", SchedulePrefix, "lease/", "mount/",
	}
	for _, prefix := range included {
		if strings.HasPrefix(key, prefix) {
			return true
		}
	}
	return strings.HasPrefix(key, "ns/") && !strings.HasPrefix(key, "ns/root/audit/")
}
