package raftstore

import (
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
)

// LockFile is the file that Lock locks. Closing any descriptor of it releases the lock.
const LockFile = lockName

// Lock keeps every Store from opening dir until the result is closed. It fails if one is running.
func Lock(dir string) (io.Closer, error) {
	lock, err := vfs.Default.Lock(filepath.Join(dir, lockName))
	if err != nil {
		return nil, fmt.Errorf("raftstore: the storage directory %s is read-only, or in use by another process: %w", dir, err)
	}
	return lock, nil
}

// Isolate makes a node the only member of its cluster, when it next opens dir.
func Isolate(dir, nodeID, address string) error {
	peers, err := json.Marshal([]map[string]string{{"id": nodeID, "address": address}})
	if err != nil {
		return err
	}
	if _, err := parsePeers(peers); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(dir, peersName), peers, 0o600)
}
