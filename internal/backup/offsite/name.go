package offsite

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"
)

const (
	snapshotSuffix = ".snap"
	receiptSuffix  = ".json" // appended to the snapshot's key
	timeLayout     = "20060102T150405.000Z"
)

var namePattern = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(
		`^(?:.*/)?([^/]*)-(\d{8}T\d{6}\.\d{3}Z)_([A-Za-z0-9-]{1,64})_([A-Za-z0-9-]{1,64})_([0-9a-f]{8})_(0|[1-9]\d{0,19})\.snap$`)
})

// Writer identifies one schedule of one cluster, between two restores.
type Writer struct {
	ClusterID string
	ID        string // from NewWriterID; shared by the cluster's nodes and schedules
	Schedule  string // the schedule's name, so that schedules can share a prefix

	Obsolete
	ForkedFrom string // the cluster's previous ID, if a clone or a reverted volume has used that too
}

// NewWriterID returns a random installation ID and a suffix. In old backups, a rollback changed only the suffix.
// The IDs are short, because they are part of file names, and need only be unique within a cluster.
func NewWriterID() string {
	var id [8]byte
	rand.Read(id[:])
	return hex.EncodeToString(id[:4]) + "-" + hex.EncodeToString(id[4:])
}

// InstallationOf returns the installation ID in a writer ID. The Raft index orders the snapshots of one installation.
func InstallationOf(writerID string) string {
	id, _, _ := strings.Cut(writerID, "-")
	return id
}

// Owns reports whether this schedule of this writer uploaded s. Retention must delete nothing else.
func (w Writer) Owns(s Snapshot) bool {
	return s.WriterID == w.ID && s.ClusterID == w.ClusterID && s.OfSchedule(w.Schedule)
}

func scheduleTag(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:4])
}

// Snapshot is a stored snapshot. A listing fills it in from the object's name.
// Only an exact URL selects an object with a foreign name. Its fields from Created to Index are zero.
type Snapshot struct {
	Key        string
	URL        string // s3://BUCKET/KEY or file://PATH
	Size       int64
	Created    time.Time
	FilePrefix string
	ClusterID  string
	WriterID   string
	Index      uint64 // of the last Raft entry; it orders an installation's snapshots

	Receipt  *Receipt // set by Upload, Select and Find, if there is one
	Previous string   // set by Select: the URL of the snapshot before, to offer if this one is damaged
	Skipped  string   // set by Select: the URL of a deleted snapshot that the user may have wanted instead
	Newer    string   // set by Select: the URL of a snapshot without a receipt that may be newer

	Move *Move // not nil if this is the marker of a move, which only a Lineage has

	schedule string
	storedAt time.Time // by the bucket's clock; zero if unknown

	version, receiptVersion string // of the objects, if they are behind delete markers
}

// Installation returns the ID of the installation that took s.
func (s Snapshot) Installation() string { return InstallationOf(s.WriterID) }

// Covers reports whether s is the snapshot at url, or a later one of the same installation.
func (s Snapshot) Covers(url string) bool {
	other, ok := parseKey(url)
	return ok && s.ClusterID == other.ClusterID && s.Installation() == other.Installation() && s.Index >= other.Index
}

// OfSchedule reports whether a schedule with this name took s.
func (s Snapshot) OfSchedule(name string) bool { return s.schedule == scheduleTag(name) }

// Deleted reports whether s or its receipt is behind a delete marker.
func (s Snapshot) Deleted() bool { return s.version != "" || s.receiptVersion != "" }

// hasForeignName reports whether the name of s is not from formatName, as with legacy files.
func (s Snapshot) hasForeignName() bool { return s.WriterID == "" }

func formatName(w Writer, filePrefix string, created time.Time, index uint64) string {
	return fmt.Sprintf("%s-%s_%s_%s_%s_%d%s",
		filePrefix, created.UTC().Format(timeLayout), w.ClusterID, w.ID, scheduleTag(w.Schedule), index, snapshotSuffix)
}

// parseKey parses a name from formatName, and reports false for any other.
func parseKey(key string) (Snapshot, bool) {
	m := namePattern().FindStringSubmatch(key)
	if m == nil {
		return Snapshot{Key: key}, false
	}

	created, timeErr := time.Parse(timeLayout, m[2])
	index, indexErr := strconv.ParseUint(m[6], 10, 64)
	if timeErr != nil || indexErr != nil {
		return Snapshot{Key: key}, false
	}
	return Snapshot{Key: key, FilePrefix: m[1], Created: created, ClusterID: m[3], WriterID: m[4], schedule: m[5], Index: index}, true
}

// compareIndex orders two snapshots of one installation, oldest first.
func compareIndex(a, b Snapshot) int {
	return cmp.Or(cmp.Compare(a.Index, b.Index), a.Created.Compare(b.Created), cmp.Compare(a.Key, b.Key))
}
