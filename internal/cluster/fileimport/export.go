package fileimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/exportfile"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// Export writes all cluster data to w, encrypted for recipients. The export is a consistent point-in-time copy that includes
// every write acknowledged before the call. Export returns storage.ErrNotLeader unless this node is active. After any other
// error, the output is incomplete and must be discarded.
func (s *Snapshots) Export(ctx context.Context, w io.Writer, recipients exportfile.Recipients) error {
	m, err := s.activeMember(ctx)
	if err != nil {
		return err
	}
	name, err := m.Name(ctx)
	if err != nil {
		return err
	}

	state, err := m.Store.Backup(ctx)
	if err != nil {
		return err
	}
	stream := &closableStream{from: state}
	defer stream.Close()
	stopWatching := context.AfterFunc(s.ctx, func() { stream.Close() }) // see Snapshot
	defer stopWatching()

	mounts, err := loadMountLabels(ctx, m.Barrier)
	if err != nil {
		return err
	}
	omitted, err := omittedSettings(ctx, m)
	if err != nil {
		return err
	}

	encrypted, err := recipients.Encrypt(w)
	if err != nil {
		return err
	}
	out, err := exportfile.NewWriter(encrypted, exportfile.Header{
		Created:       time.Now().UTC(),
		ClusterName:   name.Name,
		ClusterID:     name.ID,
		ServerVersion: s.version,
		Omitted:       omitted,
	})
	if err != nil {
		return err
	}

	tree := namespace.TreeRecords{}
	err = raftstore.ReadPairs(whileAlive{ctx, stream}, func(key string, ciphertext []byte) error {
		if !exportfile.IncludesKey(key) {
			return nil
		}

		value, err := m.Barrier.Decrypt(key, ciphertext)
		if err != nil {
			return err
		}
		defer clear(value)

		// The format has the namespace tree as one record. Keys are sorted, so its log comes first.
		isTree := tree.Add(key, value)
		if key == namespace.Key {
			value, err = tree.SingleValue()
			if err != nil {
				return err
			}
		} else if isTree {
			return nil
		}

		owner := mounts[mountUUIDOf(key)]
		return out.Put(key, value, owner.path, owner.engineType, s.readableValue(owner.engineType, key, value))
	})
	if err != nil {
		return fmt.Errorf("node: export: %w", err)
	}

	return errors.Join(out.Close(), encrypted.Close())
}

// mountDataPrefix is the common prefix of the storage keys of all mounts.
const mountDataPrefix = "mount/"

// mountUUIDOf returns the UUID of the mount that owns key, or "" if key is not mount data.
func mountUUIDOf(key string) string {
	rest, ok := strings.CutPrefix(key, mountDataPrefix)
	if !ok {
		return ""
	}
	uuid, _, _ := strings.Cut(rest, "/")
	return uuid
}

// readableValue returns a JSON form of a value that the engine stores in binary, or nil if the engine provides none.
func (s *Snapshots) readableValue(engineType, key string, value []byte) json.RawMessage {
	if r := s.types[engineType].Readable; r != nil {
		return r.Show(strings.TrimPrefix(key, mount.DataPrefix(mountUUIDOf(key))), value)
	}
	return nil
}

// mountLabel describes a mount for human readers. Its path includes the namespace.
type mountLabel struct{ path, engineType string }

// loadMountLabels returns the labels of the mounts in all namespaces, keyed by mount UUID.
func loadMountLabels(ctx context.Context, store storage.Store) (map[string]mountLabel, error) {
	tx := storage.Begin(store)
	tree, err := namespace.Load(ctx, tx)
	if err != nil {
		return nil, err
	}

	labels := map[string]mountLabel{}
	for _, n := range append(tree.Below(tree.Root(), false), tree.Root()) {
		table, err := mount.Load(ctx, tx, n.ID)
		if err != nil {
			return nil, err
		}
		for _, e := range table.Entries {
			labels[e.UUID] = mountLabel{n.Path + e.Path, e.Type}
		}
	}
	return labels, nil
}
