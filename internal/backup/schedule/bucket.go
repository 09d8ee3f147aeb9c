package schedule

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"syscall"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
)

// listTimeout bounds a listing for an API request.
const listTimeout = 20 * time.Second

// openCatalog sends no request. The caller closes the catalog.
func (p Plan) openCatalog() (*offsite.Catalog, error) { return p.openObserved(nil) }

// openObserved is openCatalog with a [bucket.Config.ObservePeer].
func (p Plan) openObserved(observePeer func(netip.Addr)) (*offsite.Catalog, error) {
	if p.S3 == nil {
		return offsite.OpenDirectory(p.PathPrefix), nil
	}

	c, err := p.bucketConfig()
	if err != nil {
		return nil, err
	}
	c.ObservePeer = observePeer
	return offsite.Open(c)
}

func (p Plan) bucketConfig() (bucket.Config, error) {
	s := p.S3
	return bucket.FromEnv(bucket.Config{
		Bucket:               s.Bucket,
		Prefix:               p.PathPrefix,
		Endpoint:             s.Endpoint,
		Region:               s.Region,
		AccessKeyID:          s.AccessKeyID,
		SecretAccessKey:      s.SecretAccessKey,
		SessionToken:         s.SessionToken,
		CACert:               s.CACertificate,
		DisableTLS:           s.DisableTLS,
		ForcePathStyle:       s.ForcePathStyle,
		EnableKMS:            s.EnableKMS,
		ServerSideEncryption: s.ServerSideEncryption,
		KMSKey:               s.KMSKey,
	})
}

// CredentialsSource is "configuration", or "environment" for the server's variables, files and identity. The plan must have a bucket.
func (p Plan) CredentialsSource() string {
	if p.S3.AccessKeyID != "" {
		return "configuration"
	}
	return "environment"
}

// SharesPrefix reports whether two plans store their snapshots in the same directory, or under the same prefix of a bucket.
func (p Plan) SharesPrefix(other Plan) bool {
	other.FilePrefix = p.FilePrefix // a restore ignores it
	return p.location() == other.location()
}

// ProbeResult describes a plan's bucket or directory.
type ProbeResult struct {
	Warnings []string
	Conflict string // names another cluster that has snapshots there; empty if there is none
}

// Probe calls [Plan.Probe] for this cluster.
func (s *Scheduler) Probe(ctx context.Context, p Plan) (ProbeResult, error) {
	clusterID, err := s.config.ClusterID(ctx)
	if err != nil {
		return ProbeResult{}, err
	}
	return p.Probe(ctx, clusterID)
}

// Probe checks that the plan's bucket can store snapshots, and searches its bucket or directory for those of other clusters.
func (p Plan) Probe(ctx context.Context, clusterID string) (result ProbeResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()

	catalog, err := p.openCatalog()
	if err != nil {
		return result, err
	}
	defer catalog.Close()

	if p.S3 != nil {
		result.Warnings, err = catalog.Probe(ctx)
		if err != nil {
			return result, err
		}
	}

	listing, err := catalog.List(ctx)
	if errors.Is(err, syscall.ENOTDIR) { // no cluster has snapshots there
		return result, nil
	}
	if err != nil {
		if p.S3 == nil { // the directory may be usable on the other nodes
			result.Warnings = []string{fmt.Sprintf("Cannot check whether another cluster uses the directory: %v. "+
				"Snapshots fail until the server can read it.", err)}
			return result, nil
		}
		return result, err
	}

	for _, s := range slices.Concat(listing.Uploads(), listing.Legacy(ctx, catalog)) {
		if s.ClusterID != "" && s.ClusterID != clusterID {
			result.Conflict = fmt.Sprintf("%s has snapshots of another cluster (cluster ID %s, newest snapshot taken at %s)",
				catalog.URL(), s.ClusterID, s.Created.Format(time.RFC3339))
			break
		}
	}
	return result, nil
}
