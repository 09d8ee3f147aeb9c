package volumeimport

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/engine"
)

// NodeID returns the node ID that this server stored. If there is none, NodeID returns the ID that Vault stored. It returns "" if
// neither exists.
func (v *Volume) NodeID() (string, error) {
	id, err := readNodeID(v.Dir())
	if err != nil {
		return "", err
	}
	if id == "" {
		return readNodeID(v.root)
	}
	return id, nil
}

func readNodeID(dir string) (string, error) {
	content, err := os.ReadFile(filepath.Join(dir, nodeIDFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("node id: %w", err)
	}
	return strings.TrimSpace(string(content)), nil
}

// Resume runs at startup. If this node is a cluster member, Resume finishes setting up v.Dir(), in case the previous process
// crashed right after saving the node's identity.
func (v *Volume) Resume() error {
	if v.InRoot() || v.stale || !exists(v.files().IdentityPath()) {
		return nil
	}

	if v.readErr == nil && !exists(v.path(checkpointFile)) {
		if err := v.writeCheckpoint(); err != nil {
			return err
		}
	}
	return v.FinishImport()
}

// Prepare sets up v.Dir() before the node creates or joins a cluster. Prepare removes the remains of an interrupted import.
func (v *Volume) Prepare(nodeID string) error {
	if v.InRoot() {
		return nil
	}

	if exists(v.path(importingFile)) {
		if err := os.RemoveAll(v.files().RaftDir()); err != nil {
			return fmt.Errorf("inplace: remove an interrupted import: %w", err)
		}
		if err := v.FinishImport(); err != nil {
			return err
		}
	}

	if exists(v.files().RaftDir()) {
		return engine.Invalidf("the directory %s has Strongroom's data but no identity file; "+
			"keep the data, and restore the file %s, or see docs/operations/nodes.md#a-file-is-damaged", v.Dir(), v.files().IdentityPath())
	}

	if err := errors.Join(os.MkdirAll(v.Dir(), 0o700), atomicfile.SyncDir(v.root)); err != nil {
		return fmt.Errorf("inplace: %w", err)
	}
	if err := v.writeFile(nodeIDFile, []byte(nodeID+"\n")); err != nil {
		return err
	}
	return v.writeCheckpoint()
}

// BeginImport calls Prepare, and creates a marker file. Until FinishImport is called, any Raft data in v.Dir() is treated as
// incomplete and may be discarded.
func (v *Volume) BeginImport(nodeID string) error {
	if err := v.Prepare(nodeID); err != nil {
		return err
	}
	return v.writeFile(importingFile, nil)
}

// FinishImport removes the marker file that BeginImport created.
func (v *Volume) FinishImport() error {
	if !exists(v.path(importingFile)) {
		return nil
	}

	// By this point, either raft/ has been removed or the node's identity file has been saved. The first sync makes that
	// change durable before the marker file is deleted.
	if err := errors.Join(atomicfile.SyncDir(v.Dir()), os.Remove(v.path(importingFile)), atomicfile.SyncDir(v.Dir())); err != nil {
		return fmt.Errorf("inplace: %w", err)
	}
	return nil
}

// AbortImport cleans up after a failed import. It removes the files that BeginImport and the import created. It leaves all other
// files in place.
func (v *Volume) AbortImport() error {
	if exists(v.files().IdentityPath()) || !exists(v.path(importingFile)) {
		return nil
	}

	if err := os.RemoveAll(v.files().RaftDir()); err != nil {
		return fmt.Errorf("inplace: %w", err)
	}

	err := errors.Join(v.FinishImport(), os.Remove(v.path(checkpointFile)), os.Remove(v.path(nodeIDFile)))
	os.Remove(v.Dir()) // removes the directory only if it is empty
	return err
}

func (v *Volume) writeCheckpoint() error {
	var current checkpoint // stays zero if Vault has no data, so any data that Vault writes later counts as a change
	if v.data != nil {
		current = v.data.checkpoint
	}

	content, err := json.Marshal(current)
	if err != nil {
		return err
	}
	return v.writeFile(checkpointFile, append(content, '\n'))
}

func (v *Volume) writeFile(name string, content []byte) error {
	if err := atomicfile.Write(v.path(name), content, 0o600); err != nil {
		return fmt.Errorf("inplace: %w", err)
	}
	return nil
}
