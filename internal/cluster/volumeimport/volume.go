// Package volumeimport manages a storage directory that Vault has used. The package decides where in that directory this server keeps its
// own data. It also finds the node with the newest copy of Vault's data. It never writes to Vault's files.
//
// ADR 30 explains the design. docs/format/in-place.md describes the files and the protocol between nodes.
package volumeimport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

const (
	subdirectory = "strongroom" // holds this server's data, because Vault already uses raft/ in the storage directory

	// Files in the subdirectory.
	nodeIDFile     = "node-id"         // holds the node ID; its presence shows that this server uses the subdirectory
	checkpointFile = "vault-data.json" // records the version of Vault's data at the time this node created or joined the new cluster
	importingFile  = "importing"       // marks the data in raft/ as part of an unfinished import
)

// Volume is a storage directory that may contain Vault's data. The Volume is nil if there is no storage directory, or if a
// Strongroom member's data is already at the directory's top level. A Volume is safe for concurrent use.
type Volume struct {
	root    string
	data    *vaultData // nil if Vault was never initialized here, or its files are deleted or unreadable
	readErr error      // why Vault's files cannot be read
	stale   bool       // true if Vault used this directory after the node became a Strongroom member

	inRoot      atomic.Bool // this server stores its data directly in root, not in the subdirectory
	importing   atomic.Bool
	lastRefusal atomic.Pointer[joinRefusal]
}

// joinRefusal records why this node did not join a cluster that invited it.
type joinRefusal struct {
	text string
	at   time.Time
}

// Open inspects root, the storage directory, and changes nothing. It returns nil if this server's data is already at the top
// level of root.
func Open(root string) (*Volume, error) {
	// An earlier release may have stored the member's data next to Vault's files.
	if root == "" || exists(member.Files{Dir: root}.IdentityPath()) {
		return nil, nil
	}

	v := &Volume{root: root}
	usesSubdirectory := exists(v.path(nodeIDFile))
	switch {
	case vaultstorage.Detect(root) == "" && !usesSubdirectory: // a new directory
		v.inRoot.Store(true)
		return v, nil
	case vaultstorage.Detect(root) == "": // Vault's files were deleted, or this node joined an imported cluster with an empty volume
		return v, nil
	case usesSubdirectory && hasOnlyLog(root):
		return v, nil
	}

	v.data, v.readErr = readVaultData(root)
	if !v.hasVaultData() || !exists(v.files().IdentityPath()) {
		return v, nil
	}

	content, err := os.ReadFile(v.path(checkpointFile))
	if errors.Is(err, fs.ErrNotExist) { // the operator deleted the file to keep this server's data instead of Vault's
		return v, nil
	}
	if err != nil {
		return nil, fmt.Errorf("inplace: %w", err)
	}

	var recorded checkpoint
	decodeErr := json.Unmarshal(content, &recorded)
	v.stale = decodeErr != nil || v.data == nil || recorded != v.data.checkpoint
	return v, nil
}

// DataDir returns the directory that holds this server's data: either root or root/strongroom. Unlike Open, it does not open or lock
// Vault's files.
func DataDir(root string) string {
	if exists(member.Files{Dir: root}.IdentityPath()) {
		return root
	}
	if sub := filepath.Join(root, subdirectory); exists(filepath.Join(sub, nodeIDFile)) {
		return sub
	}
	return root
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// Dir returns the directory for this server's own data. It may not exist yet.
func (v *Volume) Dir() string {
	if v.InRoot() {
		return v.root
	}
	return filepath.Join(v.root, subdirectory)
}

// InRoot reports whether this server keeps its data in the storage directory itself.
func (v *Volume) InRoot() bool { return v == nil || v.inRoot.Load() }

// UseSubdirectory makes this node store its data in the storage directory's strongroom/ subdirectory. Prepare makes that choice
// durable. The node must not be a cluster member yet.
func (v *Volume) UseSubdirectory() {
	if v != nil {
		v.inRoot.Store(false)
	}
}

func (v *Volume) path(name string) string { return filepath.Join(v.Dir(), name) }

func (v *Volume) files() member.Files { return member.Files{Dir: v.Dir()} }

func (v *Volume) hasVaultData() bool { return v != nil && (v.data != nil || v.readErr != nil) }

// ReadError returns the error from reading Vault's data, or nil. The error can contain the paths of Vault's records, so log it and
// do not send it to clients.
func (v *Volume) ReadError() error { return v.readErr }

// Stale reports whether Vault has used this directory since the node became a Strongroom member. If so, the node must not open
// Strongroom's data, which may be out of date.
func (v *Volume) Stale() bool { return v != nil && v.stale }

// Seal returns Vault's seal type, and the number and threshold of its key shares.
func (v *Volume) Seal() (seal.Config, bool) {
	if v == nil || v.data == nil {
		return seal.Config{}, false
	}
	return v.data.seal, true
}

// Notice explains to the operator why a node is not serving requests, and what to do.
type Notice struct {
	State string // Found or Conflict
	Text  string
}

// The states of a Notice.
const (
	Found    = "found"    // Vault's data is ready to be imported
	Conflict = "conflict" // the operator must choose whether to keep Vault's data or Strongroom's
)

// Err returns the notice as an error for an API response.
func (n *Notice) Err() error { return engine.Invalidf("%s", n.Text) }

// refusalTTL is how long Notice keeps reporting this node's refusal to join a cluster. The node retries the join every
// two seconds.
const refusalTTL = 15 * time.Second

// Notice explains the state of Vault's data on a node that is not running as a cluster member. It returns nil if the directory has
// no Vault data.
func (v *Volume) Notice() *Notice {
	if !v.hasVaultData() {
		return nil
	}

	switch r := v.lastRefusal.Load(); {
	case v.stale && v.data == nil:
		return &Notice{Conflict, fmt.Sprintf("Vault's data in %s cannot be read. See the server log for the reason. "+
			"This server will not serve its imported copy of that data, because the copy may be out of date. "+
			"Stop any Vault that uses the directory, then restart this server. "+
			"If you no longer need Vault's files, move all of them elsewhere before the restart.", v.root)}
	case v.stale:
		return &Notice{Conflict, fmt.Sprintf("Vault's data in %s has changed since it was imported, "+
			"so Strongroom's copy is out of date and is not served. "+
			"Nodes that were added or replaced since the import may not detect that Vault's data has changed. "+
			"Stop those nodes now, because they can serve outdated data. "+
			"To keep Vault's data, move %s elsewhere on every node, restart the nodes, and run \"vault operator import -in-place\" again. "+
			"To keep Strongroom's data and lose what Vault has written since the import, "+
			"delete %s on every node and restart the nodes.", v.root, v.Dir(), v.path(checkpointFile))}
	case v.data == nil:
		return &Notice{Found, fmt.Sprintf("Found Vault's data in %s, but cannot read it. "+
			"See the server log for the reason. Nothing was changed. "+
			"Stop any Vault that uses the directory, and check the directory's permissions. "+
			"Then restart this server and run \"vault operator import -in-place\". "+
			"If another node has imported the data, "+
			"move Vault's files out of the directory so that this node can join that node's cluster.", v.root)}
	case r != nil && time.Since(r.at) < refusalTTL:
		return &Notice{Conflict, r.text}
	}

	return &Notice{Found, fmt.Sprintf("Found Vault's data in %s (storage %q). Nothing was changed. "+
		"When every node runs Strongroom, run \"vault operator import -in-place\" on one node, with Vault's %s keys.",
		v.root, v.data.storage, v.data.keyType())}
}

// CheckJoin returns an error if this node has Vault data that the inviting cluster did not import. If the node were to join, its
// Vault data would not be served. The origin argument identifies the data that the cluster imported.
func (v *Volume) CheckJoin(origin *member.Origin) error {
	var text string
	switch {
	case !v.hasVaultData():
		return nil
	case v.stale || v.data == nil:
		return v.Notice().Err()
	case origin == nil || origin.Source != v.data.checkpoint.Source:
		text = "This node will not join the cluster, because that cluster was not created by importing the Vault data in %s. " +
			"To keep the Vault data, run \"vault operator import -in-place\". " +
			"To join that cluster, move Vault's files out of the storage directory and restart this node."
	case origin.Index < v.data.checkpoint.Index:
		text = "This node will not join the cluster, because Vault's data in %s is newer than the data that the cluster imported. " +
			"To keep Vault's data, move the subdirectory \"strongroom\" out of the storage directory on every node. " +
			"Then restart the nodes and run \"vault operator import -in-place\" again. " +
			"To join that cluster and lose the newer writes, move Vault's files out of the storage directory and restart this node."
	default:
		v.lastRefusal.Store(nil)
		return nil
	}

	r := &joinRefusal{fmt.Sprintf(text, v.root), time.Now()}
	v.lastRefusal.Store(r)
	return engine.Invalidf("%s", r.text)
}
