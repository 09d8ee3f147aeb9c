package membership

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
)

const (
	// maxCertAge is the age at which a node's certificate is renewed.
	maxCertAge = 180 * 24 * time.Hour
	// maxFutureDate is how far in the future a certificate's creation may be. Beyond that, its age would never get it renewed.
	maxFutureDate = time.Hour
	// misdatedPause follows a renewal in which the leader's clock disagreed with this node's.
	misdatedPause = time.Hour
)

// isOutdated reports whether a certificate is old, or was issued by a clock that was ahead.
func isOutdated(created time.Time, maxAge time.Duration) bool {
	age := time.Since(created)
	return age > maxAge || age < -maxFutureDate
}

// credentials maintains this node's identity on the cluster port.
type credentials struct {
	files   member.Files
	removed func() bool // from the cluster
	certify func(ctx context.Context, id string, csr []byte) ([]byte, error)
	logger  hclog.Logger

	hasMajorityTime func() bool
	pausedUntil     time.Time // see misdatedPause; only renew uses it

	mu sync.Mutex // serializes changes to the identity
}

// adoptTrust adopts a newer set of trusted CAs.
func (c *credentials) adoptTrust(ctx context.Context, m *member.Member) error {
	current := m.Port.Identity()
	version, err := m.Store.Version(ctx, member.TrustPath)
	if err != nil {
		return err
	}
	if version <= current.Trust().Version {
		return nil
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	trust, err := m.TrustedCAs(ctx)
	if err != nil {
		return err
	}
	return c.set(m, m.Port.Identity().With(trust))
}

// set saves id before using it, so that it survives a restart.
func (c *credentials) set(m *member.Member, id *cluster.Identity) error {
	if err := c.files.SaveIdentity(id); err != nil {
		return err
	}
	m.Port.SetIdentity(id)
	return nil
}

// renew replaces this node's certificate if it is outdated, or is not from the issuing CA.
func (c *credentials) renew(ctx context.Context, m *member.Member) error {
	current := m.Port.Identity()
	if current.Trust().Version == 0 || c.removed() {
		return nil // a node that has just joined has a current certificate
	}
	isDue := isOutdated(current.Made(), maxCertAge) && time.Now().After(c.pausedUntil) && c.hasMajorityTime()
	if current.Issuer() == current.Trust().Issuing() && !isDue {
		return nil
	}

	l, ok := m.Leader()
	if !ok {
		return errors.New("no leader is known")
	}

	// The cluster records every certificate, so check that the file is writable before requesting one.
	if err := c.resaveIdentity(m); err != nil {
		return err
	}

	key, csr, err := cluster.NewCSR(c.files.NodeID)
	if err != nil {
		return err
	}

	var cert []byte
	if l.Self {
		cert, err = c.certify(ctx, c.files.NodeID, csr)
	} else {
		cert, err = requestCertificate(ctx, m, l.ClusterAddr, csr)
	}
	if err != nil {
		return err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	id, err := m.Port.Identity().Renew(key, cert)
	if err != nil {
		return err
	}
	if isOutdated(id.Made(), maxCertAge) {
		c.pausedUntil = time.Now().Add(misdatedPause)
	}

	c.logger.Info("this node has a new certificate for the cluster port", "serial", id.Serial())
	return c.set(m, id)
}

func (c *credentials) resaveIdentity(m *member.Member) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.files.SaveIdentity(m.Port.Identity())
}

func requestCertificate(ctx context.Context, m *member.Member, addr string, csr []byte) ([]byte, error) {
	out, err := certificateRoute.Call(ctx, m, addr, csr)
	return out.Cert, err
}
