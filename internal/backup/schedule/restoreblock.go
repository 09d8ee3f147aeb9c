package schedule

import (
	"context"
	"io"
	"strings"

	"github.com/strongroom/strongroom/internal/backup/offsite"
)

// RestoreBlock describes the configuration's restore block.
type RestoreBlock struct {
	Open      func() (*offsite.Catalog, error) // with the block's endpoint and credentials; sends no request
	Pinned    bool                             // it names a time or a snapshot
	ClusterID string
}

// RestoreFilters says whether the restore block is pinned. If it names another cluster, correctID is this cluster's ID.
func (s *Scheduler) RestoreFilters(ctx context.Context) (pinned bool, correctID string, err error) {
	block := s.config.RestoreBlock
	if block == nil {
		return false, "", nil
	}

	id, err := s.config.ClusterID(ctx)
	if block.ClusterID == "" || strings.EqualFold(block.ClusterID, id) {
		id = ""
	}
	return block.Pinned, id, err
}

// usesOtherEndpoint reports whether the block may see other objects than p does, even under the same URL. b may be nil.
func (b *RestoreBlock) usesOtherEndpoint(p Plan) bool {
	if b == nil {
		return false
	}

	catalog, err := b.Open()
	if err != nil {
		return true
	}
	defer catalog.Close()
	return catalog.Address() != p.Address()
}

// checkDownload checks that the block gets the content of s too, unless it has the endpoint and credentials of p. b may be nil.
func (b *RestoreBlock) checkDownload(ctx context.Context, p Plan, s offsite.Snapshot) (read int64, err error) {
	if b == nil {
		return 0, nil
	}
	sharesCredentials := p.S3.AccessKeyID == "" // both then use the server's
	if sharesCredentials && !b.usesOtherEndpoint(p) {
		return 0, nil
	}

	catalog, err := b.Open()
	if err != nil {
		return 0, err
	}
	defer catalog.Close()

	err = catalog.Download(ctx, s, io.Discard, func(done, _ int64) { read = done })
	return read, err
}

// OtherPrefix says how to move the named plan. The plan that "operator setup" creates must stay where the recovery kit restores from.
func OtherPrefix(name string) string {
	if name == "recommended" {
		return "another BACKUP_URL (edit and apply the recovery kit, restart the pods, and run 'vault operator setup')"
	}
	return "another path_prefix"
}
