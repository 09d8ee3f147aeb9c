package snapshot

import (
	"context"
	"io"
)

// Source takes snapshots of the cluster and recognizes its own.
type Source interface {
	// Snapshot writes an archive.
	Snapshot(ctx context.Context, w io.Writer) error
	// CheckSnapshot verifies a whole archive, and that this cluster created it.
	CheckSnapshot(ctx context.Context, r io.Reader) error
}
