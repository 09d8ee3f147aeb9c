package vaultstorage

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"
)

// Kind is the type of a Vault storage backend.
type Kind string

// The backends whose data directories this package can read.
const (
	Raft Kind = "raft"
	File Kind = "file"
)

// Names in a data directory.
const (
	stateFile  = "vault.db"
	logFile    = "raft/raft.db"
	nodeIDFile = "node-id"
	coreDir    = "core"

	identityFile = "node-identity.pem" // written by Strongroom
)

// ErrInUse means that a running server has the directory open.
var ErrInUse = errors.New("a running Vault or OpenBao is using the data directory")

// dirError is an ErrDamaged whose message refers to a directory instead of a snapshot.
type dirError string

func (e dirError) Error() string        { return "Vault's data directory cannot be read: " + string(e) }
func (e dirError) Is(target error) bool { return target == ErrDamaged }

func damagedDir(format string, args ...any) error { return dirError(fmt.Sprintf(format, args...)) }

// Detect returns the backend whose data is in dir, or "" if there is none. It checks only file names, and prefers Raft.
func Detect(dir string) Kind {
	switch {
	case exists(dir, stateFile) || exists(dir, logFile):
		return Raft
	case hasFileData(dir):
		return File
	}
	return ""
}

func exists(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

func hasFileData(dir string) bool {
	return exists(dir, "core/_keyring") || exists(dir, "core/_seal-config")
}

// Position identifies an entry of a Raft log.
type Position struct{ Index, Term uint64 }

// Server is a member of a Raft cluster.
type Server struct {
	ID, Address string
	Voter       bool
}

// Info describes a data directory, using only what can be read without keys.
type Info struct {
	Kind        Kind
	Initialized bool
	Seal        Seal      // the zero value if Initialized is false
	Recovery    Seal      // the recovery shares of an auto seal; zero if there are none
	ClusterName string    // may be "", because only newer Vault versions store the name unencrypted
	Fingerprint string    // a hash of the encrypted cluster ID, the same on all nodes; "" before the first unseal
	Modified    time.Time // modification time of vault.db; zero for the file backend
	TakenOver   bool      // the directory also has Strongroom's data; always false if ReadDir was given the path of vault.db or core/

	// The remaining fields are set only for Raft.
	NodeID  string   // "" if node_id was set in Vault's configuration, because Vault does not store a configured ID
	Applied Position // the last log entry that was applied to vault.db
	// Last is the later of Applied and the last entry of raft/raft.db. The records include all writes up to Last. In any majority of
	// the voters, the node with the highest Last (by term, then index) has every acknowledged write.
	Last    Position
	HasLog  bool     // false if raft/raft.db is missing: writes after Applied are then unknown
	Pending int      // number of writes that come after Applied and are replayed from the log
	Servers []Server // the cluster's members as of Last
}

// backend reads the stored records of one type of data directory.
type backend interface {
	get(key string) ([]byte, error) // returns nil if the key does not exist
	forEachRecord(visit func(key string, value []byte) error) error
	close() error
}

// Dir is a read-only data directory of Vault or OpenBao. Vault cannot start on a Raft directory while it is open.
type Dir struct {
	Info
	backend backend
	tempDir string // a temporary directory that Close removes
}

// Inspect returns the Info of dir without modifying the directory.
func Inspect(dir string) (Info, error) {
	d, err := ReadDir(dir)
	if err != nil {
		return Info{}, err
	}
	return d.Info, d.Close()
}

// ReadDir opens a data directory and detects its backend. To force one, pass the path of vault.db (Raft) or core/ (file).
// It returns ErrDamaged for damaged data, and ErrInUse if a running Vault has the Raft data open.
// The file backend has no lock, so ReadDir cannot tell whether it is in use.
func ReadDir(path string) (*Dir, error) {
	path = filepath.Clean(path)
	stat, err := os.Stat(path)
	if err != nil {
		return nil, err
	}

	switch {
	case !stat.IsDir():
		return readRaftDir(path)
	case filepath.Base(path) == coreDir && hasFileData(filepath.Dir(path)):
		return readFileDir(filepath.Dir(path))
	}

	d, err := readEitherBackend(path)
	if err != nil {
		return nil, err
	}
	d.TakenOver = exists(path, "strongroom/"+identityFile) || exists(path, identityFile)
	return d, nil
}

func readEitherBackend(path string) (*Dir, error) {
	switch Detect(path) {
	case File:
		return readFileDir(path)
	case "":
		return nil, damagedDir("%s has neither %s nor core/_keyring; specify the path from Vault's storage stanza", path, stateFile)
	}

	d, err := readRaftDir(filepath.Join(path, stateFile))
	if err != nil {
		return nil, err
	}
	if !hasFileData(path) {
		return d, nil
	}

	d.Close()
	if !d.Initialized { // Vault used Raft only as its ha_storage, so the data is in the file backend
		return readFileDir(path)
	}
	return nil, damagedDir("%s has data from both the raft and the file backend. Check which backend is set in Vault's configuration. "+
		"Then specify %s for raft, or %s for the file backend. Alternatively, move the unused backend's data out of the directory",
		path, filepath.Join(path, stateFile), filepath.Join(path, coreDir))
}

// Close releases the directory.
func (d *Dir) Close() error {
	err := d.backend.close()
	if d.tempDir != "" {
		err = errors.Join(err, os.RemoveAll(d.tempDir))
	}
	return err
}

func (d *Dir) SealInfo() (SealInfo, error) {
	stored, err := d.backend.get(storedKeysPath)
	if err != nil {
		return SealInfo{}, err
	}
	return newSealInfo(d.Seal, stored)
}

// loadInfo fills in Info from the unencrypted records.
func (d *Dir) loadInfo() error {
	values := map[string][]byte{}
	for _, key := range []string{keyringPath, sealPath, recoveryConfigPath, clusterInfoPath, clusterNamePath} {
		var err error
		values[key], err = d.backend.get(key)
		if err != nil {
			return err
		}
	}

	d.Initialized = values[keyringPath] != nil
	if !d.Initialized {
		return nil
	}

	if err := json.Unmarshal(values[sealPath], &d.Seal); err != nil {
		return damagedDir("its seal configuration (%s) is missing or malformed", sealPath)
	}
	if !d.Seal.Shamir() {
		if err := json.Unmarshal(values[recoveryConfigPath], &d.Recovery); err != nil {
			d.Recovery = Seal{}
		}
	}

	var cluster struct{ Name string }
	if err := json.Unmarshal(values[clusterNamePath], &cluster); err == nil {
		d.ClusterName = cluster.Name
	}
	if info := values[clusterInfoPath]; info != nil {
		sum := sha256.Sum256(info)
		d.Fingerprint = hex.EncodeToString(sum[:16])
	}
	return nil
}
