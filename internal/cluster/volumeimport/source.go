package volumeimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// Keys unseal Vault's data and authorize its import.
type Keys struct {
	Shares [][]byte  // shares of the unseal key or of the recovery key
	Auto   seal.Auto // the configured seal; nil for Shamir
}

// Source is an unsealed copy of Vault's data, taken from the most up-to-date node.
type Source struct {
	Snapshot *vaultstorage.Snapshot
	Seal     seal.Config // without keys
	Key      seal.Key    // the key reconstructed from the shares
	Name     member.Name // zero if Vault was never unsealed
	Origin   member.Origin
	NodeID   string // the node that Snapshot came from
	Warning  string // describes the effect of leaving permanently lost nodes out of the import; may be empty

	MayLoseWrites bool // the lost nodes may have acknowledged writes that Snapshot lacks

	volume *Volume
	survey *peerSurvey
}

// Authorize checks that the given keys match the Vault data on this node. Unauthenticated clients can trigger this check, so
// Authorize verifies the keys against records in memory before it reads any file. It writes nothing and contacts no peer.
func (v *Volume) Authorize(ctx context.Context, keys Keys) error {
	switch {
	case !v.hasVaultData():
		return engine.Invalidf("this node's storage directory has no Vault data; " +
			"run the command on a node that has the data, or import a snapshot")
	case v.stale || v.data == nil:
		return v.Notice().Err()
	}
	if err := checkSeal(v.data.seal, keys.Auto); err != nil {
		return err
	}

	records := v.data.sealRecords.Snapshot()
	defer records.Close()
	key, err := v.data.unseal(ctx, records, keys)
	secret.Bytes(key).Zero()
	if err != nil {
		return err
	}

	_, err = vaultstorage.Inspect(v.root) // fails if a running Vault has the Raft data open
	return err
}

// checkSeal returns an error unless this server is configured with the same seal type as Vault. The new cluster keeps Vault's seal.
func checkSeal(vault seal.Config, auto seal.Auto) error {
	switch {
	case !vault.Auto() && auto != nil:
		return engine.Invalidf("nothing was imported: Vault uses unseal keys, but this server is configured with seal %q. "+
			"Remove the seal stanza, run the import, and then migrate the seal", auto.Type())
	case vault.Auto() && (auto == nil || auto.Type() != vault.Type):
		return engine.Invalidf("nothing was imported: Vault uses seal %q, but this server does not. "+
			"Copy Vault's seal stanza into this server's configuration. "+
			"If Strongroom does not support that seal, first migrate Vault to a Shamir seal, or import a snapshot", vault.Type)
	case vault.Validate() != nil:
		return engine.Invalidf("nothing was imported: Vault has no recovery keys that could authorize the import. " +
			"Import a snapshot instead")
	}
	return nil
}

// unseal unseals the snapshot, and returns the key reconstructed from the shares.
func (d *vaultData) unseal(ctx context.Context, snapshot *vaultstorage.Snapshot, keys Keys) (key seal.Key, err error) {
	if len(keys.Shares) < d.seal.Threshold {
		return nil, engine.Invalidf("nothing was imported: %d of Vault's %d %s keys are needed, and %d were given",
			d.seal.Threshold, d.seal.Shares, d.keyType(), len(keys.Shares))
	}

	combined, err := unsealSnapshot(ctx, snapshot, keys)
	if err != nil {
		combined.Zero()
		if errors.Is(err, vaultstorage.ErrKeys) {
			err = engine.Invalidf("nothing was imported: these are not the %s keys of Vault's data on this node. "+
				"If the node missed a rekey, run the command on another node", d.keyType())
		}
		return seal.Key(combined), err
	}

	if len(combined) != secret.KeySize {
		combined.Zero()
		err = engine.Invalidf("nothing was imported: the key reconstructed from Vault's shares has %d bytes instead of %d. "+
			"Rekey Vault first, or import a snapshot", len(combined), secret.KeySize)
		return seal.Key(combined), err
	}
	return seal.Key(combined), nil
}

// unsealSnapshot unseals the snapshot, and returns Vault's unseal or recovery key. The caller zeroes that key, even after an error.
func unsealSnapshot(ctx context.Context, snapshot *vaultstorage.Snapshot, keys Keys) (combined secret.Bytes, err error) {
	if keys.Auto == nil {
		err = snapshot.Unseal(keys.Shares)
		combined = append(combined, snapshot.UnsealKey()...) // a copy, for the caller to zero
		return combined, err
	}

	combined, err = snapshot.VerifyRecovery(ctx, vaultstorage.WithSeal(keys.Auto), keys.Shares)
	if err != nil {
		return combined, err
	}
	return combined, snapshot.UnsealAuto(ctx, vaultstorage.WithSeal(keys.Auto))
}

// FindNewest polls the other members of Vault's cluster for the newest data. lost lists the IDs of permanently
// lost nodes. From before the poll until the Source is closed, this node tells its peers that it is importing. So
// at most one of two concurrent imports proceeds.
func (v *Volume) FindNewest(ctx context.Context, self LocalNode, lost []string) (*Source, error) {
	v.importing.Store(true)
	s := &Source{volume: v, survey: v.pollMembers(ctx, self)}
	if err := s.survey.checkSafeToImport(lost); err != nil {
		s.Close()
		return nil, err
	}

	if len(lost) > 0 {
		s.Warning, s.MayLoseWrites = s.survey.assessDataLoss()
		s.Warning = fmt.Sprintf("The import does not include %s. %s Never start Vault on the excluded nodes again.",
			strings.Join(lost, ", "), s.Warning)
	}

	s.NodeID = s.survey.newest.ID
	s.Origin = member.Origin{Source: v.data.checkpoint.Source, Index: s.survey.newest.status.Last.Index}
	return s, nil
}

// Load copies Vault's data from the most up-to-date node to an unlinked file in [Volume.Dir], and unseals the copy. Call Load after
// BeginImport.
func (s *Source) Load(ctx context.Context, keys Keys) (err error) {
	d := s.volume.data
	newest := s.survey.newest
	receive := func(r io.Reader) (err error) {
		s.Snapshot, err = vaultstorage.Open(r, s.volume.Dir())
		return err
	}

	if newest.self {
		if err := d.streamRecords(receive); err != nil {
			return err
		}
	} else if err := d.fetchFromPeer(ctx, newest.Address, receive); err != nil {
		return engine.Errorf(engine.Upstream, "nothing was imported: node %q has the newest data, but copying the data failed (%v). "+
			"Run the command on that node", newest.ID, err)
	}

	return s.Unseal(ctx, keys)
}

// OpenSnapshot returns a sealed Source for a dry run. It copies a snapshot of Vault to an unlinked file in dir.
func OpenSnapshot(r io.Reader, dir string) (*Source, error) {
	snapshot, err := vaultstorage.Open(r, dir)
	if err != nil {
		return nil, err
	}

	config, err := readSealConfig(snapshot)
	if err != nil {
		snapshot.Close()
		return nil, err
	}
	return &Source{Snapshot: snapshot, Seal: config, volume: &Volume{data: &vaultData{seal: config}}}, nil
}

// Unseal unseals s.Snapshot, if keys has Vault's seal and shares.
func (s *Source) Unseal(ctx context.Context, keys Keys) (err error) {
	if err := checkSeal(s.volume.data.seal, keys.Auto); err != nil {
		return err
	}

	s.Key, err = s.volume.data.unseal(ctx, s.Snapshot, keys)
	if err != nil {
		return err
	}
	return s.loadMetadata()
}

func readSealConfig(snapshot *vaultstorage.Snapshot) (seal.Config, error) {
	barrier, err1 := snapshot.Seal()
	recovery, err2 := snapshot.Recovery()
	return sealConfig(barrier, recovery), errors.Join(err1, err2)
}

// loadMetadata reads the seal configuration and the cluster name from the newest copy of Vault's data. This node's own copy may be
// stale: the recovery keys may have changed since it was written.
func (s *Source) loadMetadata() error {
	config, err1 := readSealConfig(s.Snapshot)
	info, err2 := s.Snapshot.Get("core/cluster/local/info")
	if err := errors.Join(err1, err2); err != nil {
		return err
	}

	s.Seal = config
	if info != nil {
		if err := json.Unmarshal(info, &s.Name); err != nil {
			return vaultstorage.RecordError("the value at core/cluster/local/info is malformed")
		}
	}
	return s.Seal.Validate()
}

// Close discards s.Snapshot and zeroes the keys.
func (s *Source) Close() {
	if s.Snapshot != nil {
		s.Snapshot.Close()
	}
	secret.Bytes(s.Key).Zero()
	s.volume.importing.Store(false)
}

// stallTimeout is how long a peer may go without sending data. The timeout is long because a peer reads through all of its data
// before it starts sending.
const stallTimeout = 5 * time.Minute

// fetchFromPeer downloads the data of the peer at address and passes it to consume.
func (d *vaultData) fetchFromPeer(ctx context.Context, address string, consume func(io.Reader) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stalled := time.AfterFunc(stallTimeout, cancel)
	defer stalled.Stop()

	body, err := d.doRequest(ctx, http.MethodGet, address, dataPath, nil)
	if err != nil {
		return err
	}
	defer body.Close()
	return consume(watchedReader{body, stalled})
}

// watchedReader restarts a timer at each read.
type watchedReader struct {
	io.Reader
	timer *time.Timer
}

func (r watchedReader) Read(p []byte) (int, error) {
	r.timer.Reset(stallTimeout)
	return r.Reader.Read(p)
}
