// Package restore restores a snapshot on an uninitialized server. The snapshot is uploaded, or downloaded from the
// bucket that the restore block names. A record on disk keeps the node sealed until the snapshot is verified.
//
// ADR 12 explains the design. docs/format/snapshot.md describes the record.
package restore

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/usertext"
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

	HelmNamespace string // the pod's namespace, if the chart wrote this block from server.restore

	Getenv func(string) string // reads the AWS_* variables; nil: os.Getenv
}

// IsPinned reports whether the block names a time or a snapshot, and so ignores newer snapshots.
func (s *Source) IsPinned() bool {
	return !s.At.IsZero() || strings.HasSuffix(strings.TrimRight(s.URL, "/"), ".snap")
}

// Open rereads the CA file at every attempt, because it may be mounted late.
func (s *Source) Open() (*offsite.Catalog, error) {
	c, err := bucket.ParseURL(s.URL)
	if err != nil {
		return nil, err
	}

	c.Endpoint = s.Endpoint
	c.Region = s.Region
	c.ForcePathStyle = s.ForcePathStyle
	c.Getenv = s.Getenv
	if s.CACertFile != "" {
		pem, err := usertext.ReadPEM(s.CACertFile)
		if err != nil {
			return nil, fmt.Errorf("ca_cert_file: %w", err)
		}
		c.CACert = string(pem)
	}

	c, err = bucket.FromEnv(c)
	if err != nil {
		return nil, err
	}
	return offsite.Open(c)
}

// Select returns the snapshot that the block would restore.
func (s *Source) Select(ctx context.Context) (offsite.Snapshot, error) {
	catalog, err := s.Open()
	if err != nil {
		return offsite.Snapshot{}, err
	}
	defer catalog.Close()

	return catalog.Select(ctx, offsite.Query{At: s.At, ClusterID: s.ClusterID})
}
