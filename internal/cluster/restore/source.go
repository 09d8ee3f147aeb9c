// Package restore owns the restore of a snapshot on a server that was never initialized: receiving the file, the record
// that keeps it sealed until it is verified, and the restore block, with which an empty cluster restores itself.
//
// ADR 12 explains the design. docs/format/snapshot.md describes the record.
package restore

import (
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/offsite"
	"github.com/strongroom/strongroom/usertext"
)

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

	Getenv func(string) string // reads the AWS_* variables; nil: os.Getenv
}

// open reads the CA file anew at every attempt, as it may be mounted late.
func (s *Source) open() (*offsite.Catalog, error) {
	c, err := bucket.ParseURL(s.URL)
	if err != nil {
		return nil, err
	}
	c.Endpoint, c.Region, c.ForcePathStyle, c.Getenv = s.Endpoint, s.Region, s.ForcePathStyle, s.Getenv
	if s.CACertFile != "" {
		pem, err := usertext.ReadPEM(s.CACertFile)
		if err != nil {
			return nil, fmt.Errorf("ca_cert_file: %w", err)
		}
		c.CACert = string(pem)
	}
	if c, err = bucket.FromEnv(c); err != nil {
		return nil, err
	}
	return offsite.Open(c)
}
