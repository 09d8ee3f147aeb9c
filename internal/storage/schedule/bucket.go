package schedule

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/offsite"
)

// listTimeout bounds a listing for an API request.
const listTimeout = 20 * time.Second

// openCatalog sends no request. The caller closes the catalog.
func (p Plan) openCatalog() (*offsite.Catalog, error) {
	s := p.S3
	if s == nil {
		return offsite.OpenDirectory(p.PathPrefix), nil
	}
	c, err := bucket.FromEnv(bucket.Config{Bucket: s.Bucket, Prefix: p.PathPrefix, Endpoint: s.Endpoint, Region: s.Region,
		AccessKeyID: s.AccessKeyID, SecretAccessKey: s.SecretAccessKey, SessionToken: s.SessionToken, CACert: s.CACertificate,
		DisableTLS: s.DisableTLS, ForcePathStyle: s.ForcePathStyle, EnableKMS: s.EnableKMS, ServerSideEncryption: s.ServerSideEncryption, KMSKey: s.KMSKey})
	if err != nil {
		return nil, err
	}
	return offsite.Open(c)
}

// CredentialsSource is "configuration", or "environment" for the server's variables, files and identity. The plan must have a bucket.
func (p Plan) CredentialsSource() string {
	if p.S3.AccessKeyID != "" {
		return "configuration"
	}
	return "environment"
}

// Probe checks that the plan's bucket can store snapshots. It warns if the prefix has snapshots of another cluster.
func (s *Scheduler) Probe(ctx context.Context, p Plan) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	catalog, err := p.openCatalog()
	if err != nil {
		return nil, err
	}
	defer catalog.Close()
	if warnings, err = catalog.Probe(ctx); err != nil {
		return nil, err
	}
	listing, err := catalog.List(ctx)
	if err != nil {
		return nil, err
	}
	id, err := s.config.ClusterID(ctx)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(listing.Snapshots, func(one offsite.Snapshot) bool { return one.ClusterID != id }); i >= 0 {
		other := listing.Snapshots[i]
		warnings = append(warnings, fmt.Sprintf("%s has snapshots of another cluster (cluster ID %s, newest snapshot taken at %s). This schedule never deletes those snapshots, "+
			"but you will have to specify a cluster ID to restore from this prefix. If you meant to restore that cluster instead of backing up this one, delete this schedule. Otherwise, use another path_prefix.",
			catalog.URL(), other.ClusterID, other.Created.Format(time.RFC3339)))
	}
	return warnings, nil
}
