package member

import (
	"context"
	"errors"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/storage"
)

// Raft lists the members. These records list their certificates, and the revoked ones. They are outside the
// barrier, because a sealed node's cluster port needs them.
const (
	RecordPrefix  = "core/node/"         // + node id: Record
	RemovedPrefix = "core/removed/"      // + serial: Removal
	TrustPath     = "core/cluster-trust" // PEM of the trusted CAs, the issuing one first
)

// CAPath holds, inside the barrier, the CA that issues the members' certificates.
const CAPath = "core/cluster-ca"

// Record is what the cluster stores about a member.
type Record struct {
	Certs    []Certificate `json:"certs"` // from CAs that are still trusted, oldest first
	NonVoter bool          `json:"non_voter"`
	Joined   time.Time     `json:"joined"`
}

// Certificate identifies a member's certificate.
type Certificate struct {
	Serial string `json:"serial"`
	Issuer string `json:"issuer"` // cluster.CA.ID
}

// Removal revokes a certificate for the cluster port.
type Removal struct {
	NodeID string    `json:"node_id"`
	Issuer string    `json:"issuer"`
	Time   time.Time `json:"time"`
}

// RecordFounder records identity as the first member. tx must be on the raw store.
func RecordFounder(tx *storage.Tx, ca *cluster.CA, identity *cluster.Identity) error {
	tx.Put(TrustPath, cluster.Only(ca).PEM())
	return storage.PutJSON(tx, RecordPrefix+identity.NodeID, Record{
		Certs:  []Certificate{{identity.Serial(), ca.ID()}},
		Joined: time.Now().UTC(),
	})
}

func ReadRecord(ctx context.Context, r storage.Reader, id string) (rec Record, known bool, err error) {
	known, err = storage.GetJSON(ctx, r, RecordPrefix+id, &rec)
	return rec, known, err
}

// Revoke revokes the certificates in rec, which belongs to the node id.
func (rec Record) Revoke(tx *storage.Tx, id string) error {
	var errs []error
	for _, c := range rec.Certs {
		errs = append(errs, storage.PutJSON(tx, RemovedPrefix+c.Serial, Removal{NodeID: id, Issuer: c.Issuer, Time: time.Now().UTC()}))
	}
	return errors.Join(errs...)
}

// CheckCertificate returns cluster.ErrRemoved for a revoked certificate. It admits any other from the cluster's CAs, because
// this node may not know the newest member yet. Other errors come from the store.
func (m *Member) CheckCertificate(serial string) error {
	if !m.opened.Load() {
		return nil // the port opens just before the store; Recheck follows
	}

	version, err := m.Store.Version(context.Background(), RemovedPrefix+serial)
	if err != nil {
		return err
	}
	if version != 0 {
		return cluster.ErrRemoved
	}
	return nil
}

// NonVoter reports whether the member id joined as a permanent non-voter, as far as this node knows.
func (m *Member) NonVoter(ctx context.Context, id string) bool {
	rec, _, err := ReadRecord(ctx, m.Store, id)
	return err == nil && rec.NonVoter
}

// TrustedCAs reads the CAs that members trust.
func (m *Member) TrustedCAs(ctx context.Context) (cluster.Trust, error) {
	e, err := m.Store.Get(ctx, TrustPath)
	if err != nil {
		return cluster.Trust{}, err
	}
	if !e.Exists() {
		return cluster.Trust{}, nil
	}
	return cluster.ParseTrust(e.Value, e.Version)
}
