package server

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"uuid"

	"github.com/strongroom/strongroom/internal/base/atomicfile"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/cluster/volumeimport"
	"github.com/strongroom/strongroom/internal/usertext"
)

// nodeIDFile is the file, inside the storage's path, with the id a node gave itself. It is there from the first start on, as a node
// that changes its id is a new node to its cluster.
const nodeIDFile = "node-id"

// ResolveNodeID is the configured node id; else the one stored at Path; else the pod's name, or a random one outside Kubernetes, which it stores
// there durably (creating Path, mode 0700). A pod of a StatefulSet that lost its volume is so the same member to its cluster, and may take its
// old place. In memory, every start is a new node.
func ResolveNodeID(s Storage) (string, error) {
	if s.NodeID != "" {
		return s.NodeID, nil
	}
	if s.Type == "inmem" {
		return uuid.NewV4().String(), nil
	}
	path := filepath.Join(s.Path, nodeIDFile)
	stored, err := os.ReadFile(path)
	if err == nil {
		id, err := usertext.Decode(stored)
		if err != nil {
			return "", fmt.Errorf("node id: %s: %w", path, err)
		}
		id = strings.TrimSpace(id)
		if id == "" {
			return "", fmt.Errorf("node id: %s is empty: write this node's id into it, or set node_id", path)
		}
		return id, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("node id: %w", err)
	}
	if err := os.MkdirAll(s.Path, 0o700); err != nil {
		return "", fmt.Errorf("node id: %w", err)
	}
	id := cmp.Or(s.PodName, uuid.NewV4().String())
	if err := atomicfile.Write(path, []byte(id+"\n"), 0o600); err != nil {
		return "", fmt.Errorf("node id: %w", err)
	}
	return id, nil
}

// locateData sets the node's directory and ID. It writes nothing to a directory that Vault has used: there, the ID is stored when the node becomes a member.
func locateData(nc *node.Config, s Storage) (err error) {
	if nc.Volume, err = volumeimport.Open(s.Path); err != nil {
		return err
	}
	if nc.Volume.InRoot() {
		nc.Dir = s.Path
		nc.NodeID, err = ResolveNodeID(s)
		return err
	}
	stored, err := nc.Volume.NodeID()
	nc.Dir, nc.NodeID = nc.Volume.Dir(), cmp.Or(s.NodeID, stored, s.PodName, uuid.NewV4().String())
	return err
}
