package offsite

import (
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strconv"
	"time"
)

const (
	snapshotSuffix = ".snap"
	receiptSuffix  = ".json" // appended to the snapshot's key
	timeLayout     = "20060102T150405.000Z"
)

var namePattern = regexp.MustCompile(`^(?:.*/)?([^/]*)-(\d{8}T\d{6}\.\d{3}Z)_([A-Za-z0-9-]{1,64})_([A-Za-z0-9-]{1,64})_([0-9a-f]{8})_(0|[1-9]\d{0,19})\.snap$`)

// Writer identifies one schedule of one cluster, between two restores.
type Writer struct {
	ClusterID string
	ID        string  // from NewWriterID; shared by the cluster's nodes and schedules, and new after every restore
	Schedule  string  // the schedule's name, so that schedules can share a prefix
	Origin    *Origin // nil if the cluster was never restored
}

// Origin says where a restored cluster came from.
type Origin struct {
	Writer   string    `json:"writer,omitempty"` // the writer ID in the restored snapshot, if it had one
	Index    uint64    `json:"index,omitempty"`  // the Raft index of the restored snapshot, if known
	Restored time.Time `json:"restored"`         // when the restore happened
}

// NewWriterID returns a random writer ID.
func NewWriterID() string {
	var id [8]byte
	rand.Read(id[:])
	return hex.EncodeToString(id[:])
}

// Owns reports whether this schedule of this writer uploaded s. Retention must delete nothing else.
func (w Writer) Owns(s Snapshot) bool {
	return s.WriterID == w.ID && s.ClusterID == w.ClusterID && s.schedule == scheduleTag(w.Schedule)
}

func scheduleTag(name string) string {
	sum := sha256.Sum256([]byte(name))
	return hex.EncodeToString(sum[:4])
}

// Snapshot is a snapshot in a bucket. A listing fills it from the object's name.
// For an object with a foreign name, which only an exact URL selects, Created to Index are zero.
type Snapshot struct {
	Key        string
	URL        string // s3://BUCKET/KEY
	Size       int64
	Created    time.Time
	FilePrefix string
	ClusterID  string
	WriterID   string
	Index      uint64 // of the last Raft entry; it orders a writer's snapshots even if the clock was set back

	Receipt  *Receipt // set by Upload, Select and Find, if there is one
	Previous string   // set by Select: the URL of the snapshot before, to offer if this one is damaged

	schedule string
	stored   time.Time // by the bucket's clock; zero if unknown
}

func formatName(w Writer, filePrefix string, created time.Time, index uint64) string {
	return fmt.Sprintf("%s-%s_%s_%s_%s_%d%s", filePrefix, created.UTC().Format(timeLayout), w.ClusterID, w.ID, scheduleTag(w.Schedule), index, snapshotSuffix)
}

// parseKey reports whether key has the form of our names, and returns what it says.
func parseKey(key string) (Snapshot, bool) {
	m := namePattern.FindStringSubmatch(key)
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

// compareWithinWriter orders two snapshots of one writer, the older first.
// Time goes back with a clock, and the index with a volume that was rolled back. If they disagree, the bucket's clock decides.
// That clock alone is not enough, because copying a bucket resets it.
func compareWithinWriter(a, b Snapshot) int {
	byIndex, byTime := cmp.Compare(a.Index, b.Index), a.Created.Compare(b.Created)
	if byIndex*byTime < 0 && !a.stored.IsZero() && !b.stored.IsZero() {
		return cmp.Or(a.stored.Compare(b.stored), byIndex)
	}
	return cmp.Or(byIndex, byTime, cmp.Compare(a.Key, b.Key))
}
