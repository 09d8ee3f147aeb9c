// Package restore owns the restore of a snapshot on a server that was never initialized: receiving the file, the record
// that keeps it sealed until it is verified, and the restore block, with which an empty cluster restores itself.
//
// ADR 12 explains the design. docs/format/snapshot.md describes the record.
package restore

import "time"

// Source is the restore block of the configuration. Settings that are empty come from the AWS_* variables.
type Source struct {
	URL            string // s3://BUCKET/PREFIX, or one snapshot
	Endpoint       string
	Region         string
	ForcePathStyle bool
	CACertFile     string

	At        time.Time // the last snapshot before this time; zero: the newest
	ClusterID string    // only snapshots of this cluster

	Nodes int // how many nodes must report that they are empty, this one included; 0: all of retry_join
}
