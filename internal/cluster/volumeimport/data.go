package volumeimport

import (
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"path/filepath"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// vaultData describes Vault's data as it was when this server started.
type vaultData struct {
	root        string
	storage     vaultstorage.Kind
	seal        seal.Config // without keys
	sealRecords vaultstorage.SealRecords
	checkpoint  checkpoint
	raft        raftState
	peerKey     ed25519.PrivateKey
}

// checkpoint identifies one version of Vault's data. The checkpoint changes whenever Vault writes.
type checkpoint struct {
	Source string `json:"source"`
	logPosition
	Digest string `json:"digest,omitempty"` // hash of all records; set only for the file backend
}

// logPosition identifies an entry of Vault's Raft log.
type logPosition struct {
	Term  uint64 `json:"term"`
	Index uint64 `json:"index"`
}

// after reports whether p is more up to date than other, by the rule that Raft elections use.
func (p logPosition) after(other logPosition) bool {
	if p.Term != other.Term {
		return p.Term > other.Term
	}
	return p.Index > other.Index
}

// raftState is one node's view of Vault's Raft cluster.
type raftState struct {
	Last    logPosition  `json:"last"`
	NoLog   bool         `json:"no_log,omitempty"` // Vault's Raft log cannot be read, and may have entries after Last
	Members []raftMember `json:"members"`
}

type raftMember struct {
	ID       string `json:"id"`
	Address  string `json:"address"`
	NonVoter bool   `json:"non_voter,omitempty"`
}

func (s raftState) hasMember(id string) bool {
	return slices.ContainsFunc(s.Members, func(m raftMember) bool { return m.ID == id })
}

// readVaultData inspects Vault's data in root. It returns nil if Vault was never initialized there.
func readVaultData(root string) (*vaultData, error) {
	dir, err := vaultstorage.ReadDir(root)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	if !dir.Initialized {
		return nil, nil
	}

	d := &vaultData{
		root:    root,
		storage: dir.Kind,
		seal:    sealConfig(dir.Seal, dir.Recovery),
		raft:    raftState{Last: logPosition{dir.Last.Term, dir.Last.Index}, NoLog: !dir.HasLog},
	}
	for _, s := range dir.Servers {
		d.raft.Members = append(d.raft.Members, raftMember{ID: s.ID, Address: s.Address, NonVoter: !s.Voter})
	}

	d.checkpoint, err = readCheckpoint(dir)
	if err != nil {
		return nil, err
	}
	d.sealRecords, err = dir.SealRecords()
	if err != nil {
		return nil, err
	}

	encryptedRootKey, err := dir.EncryptedRootKey()
	if err != nil {
		return nil, err
	}
	seed, err := hkdf.Key(sha256.New, encryptedRootKey, nil, "strongroom/in-place/v1", ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	d.peerKey = ed25519.NewKeyFromSeed(seed)
	return d, nil
}

// hasOnlyLog reports whether root has Vault's Raft log but no vault.db. This happens if the operator deletes only vault.db.
func hasOnlyLog(root string) bool {
	return !exists(filepath.Join(root, "vault.db")) && vaultstorage.Detect(root) == vaultstorage.Raft
}

func sealConfig(barrier, recovery vaultstorage.Seal) seal.Config {
	if barrier.Shamir() {
		return seal.Config{Type: seal.Shamir, Shares: barrier.Shares, Threshold: barrier.Threshold}
	}
	return seal.Config{Type: barrier.Type, Shares: recovery.Shares, Threshold: recovery.Threshold}
}

func readCheckpoint(dir *vaultstorage.Dir) (checkpoint, error) {
	c := checkpoint{Source: dir.Fingerprint, logPosition: logPosition{dir.Applied.Term, dir.Applied.Index}}
	if dir.Kind == vaultstorage.Raft {
		return c, nil
	}

	sum, err := dir.Digest()
	c.Digest = hex.EncodeToString(sum)
	return c, err
}

// keyType returns Vault's name for this cluster's key shares: "unseal" or "recovery".
func (d *vaultData) keyType() string {
	if d.seal.Auto() {
		return "recovery"
	}
	return "unseal"
}

var errChanged = engine.Invalidf("nothing was imported: Vault's data has changed since this server started. " +
	"Stop Vault, restart this server, and run the command again")

// streamRecords passes Vault's encrypted records to consume, in the format of a Vault snapshot.
func (d *vaultData) streamRecords(consume func(io.Reader) error) error {
	dir, err := vaultstorage.ReadDir(d.root)
	if err != nil {
		return err
	}
	defer dir.Close()

	current, err := readCheckpoint(dir)
	if err != nil {
		return err
	}
	last := logPosition{dir.Last.Term, dir.Last.Index}
	if current != d.checkpoint || last != d.raft.Last {
		return errChanged
	}

	snapshot, err := dir.Stream()
	if err != nil {
		return err
	}
	defer snapshot.Close()
	return consume(snapshot)
}
