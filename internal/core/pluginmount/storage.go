package pluginmount

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
)

// maxKey bounds a key, in bytes.
const maxKey = 8 << 10

// records is the storage of one plugin instance.
type records interface {
	get(ctx context.Context, key string) (storage.Entry, error)
	list(ctx context.Context, folder string) ([]string, error)
	write(ctx context.Context, w storage.Write) error
}

// storageCallbacks serves pb.Storage. OpenBao's plugins work without its paging and transactions.
func storageCallbacks(r records) map[string]pluginhost.Callback {
	write := func(ctx context.Context, w storage.Write) (*pluginwire.Text, error) {
		if err := checkKey(w.Key); err != nil {
			return &pluginwire.Text{Value: errorText(err)}, nil
		}
		err := r.write(ctx, w)
		return &pluginwire.Text{Value: errorText(err)}, nil
	}

	return map[string]pluginhost.Callback{
		"/pb.Storage/Get": pluginhost.Handle(func(ctx context.Context, key *pluginwire.Text) (*pluginwire.Stored, error) {
			e, err := r.get(ctx, key.Value)
			if err != nil {
				return &pluginwire.Stored{Err: errorText(err)}, nil
			}
			if !e.Exists() {
				return &pluginwire.Stored{}, nil
			}
			return &pluginwire.Stored{Entry: &pluginwire.Entry{Key: key.Value, Value: e.Value}}, nil
		}),
		"/pb.Storage/List": pluginhost.Handle(func(ctx context.Context, folder *pluginwire.Text) (*pluginwire.Keys, error) {
			keys, err := r.list(ctx, folder.Value)
			return &pluginwire.Keys{Keys: keys, Err: errorText(err)}, nil
		}),
		"/pb.Storage/Put": pluginhost.Handle(func(ctx context.Context, in *pluginwire.Stored) (*pluginwire.Text, error) {
			if in.Entry == nil {
				return &pluginwire.Text{Value: "the storage Put request contains no entry"}, nil
			}
			return write(ctx, storage.Write{Key: in.Entry.Key, Value: in.Entry.Value})
		}),
		"/pb.Storage/Delete": pluginhost.Handle(func(ctx context.Context, key *pluginwire.Text) (*pluginwire.Text, error) {
			return write(ctx, storage.Write{Key: key.Value, Delete: true})
		}),
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return strings.ToValidUTF8(err.Error(), "?")
}

// checkKey rejects keys that would be misread as a file path, for example in an export.
func checkKey(key string) error {
	switch {
	case key == "" || len(key) > maxKey:
		return fmt.Errorf("a storage key must be 1 to %d bytes long", maxKey)
	case slices.Contains(strings.Split(key, "/"), ".."):
		return errors.New(`a storage key must not have the segment ".."`)
	}
	return nil
}

// mountStorage is the storage of a mount. Each write commits separately (ADR 38).
type mountStorage struct {
	host *Host
	place
}

func (s mountStorage) get(ctx context.Context, key string) (storage.Entry, error) {
	return s.host.Store.Get(ctx, mount.DataPrefix(s.uuid)+key)
}

func (s mountStorage) list(ctx context.Context, folder string) ([]string, error) {
	return storage.Begin(s.host.Store).View(mount.DataPrefix(s.uuid)).List(ctx, folder, "", 0)
}

// write ignores ctx's cancellation. Otherwise, a write could commit after its caller has moved on, and overwrite a later one.
func (s mountStorage) write(ctx context.Context, w storage.Write) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), pluginhost.DefaultTimeouts().Call)
	defer cancel()

	return s.host.transact(ctx, s.place, func(tx *storage.Tx, m *mount.Mounted) error {
		if w.Delete {
			tx.Delete(m.Prefix + w.Key)
		} else {
			tx.Put(m.Prefix+w.Key, w.Value)
		}
		return nil
	})
}

// scratchStorage holds what a plugin stores while it is probed.
type scratchStorage struct {
	mu      sync.Mutex
	records map[string][]byte
	written int // bytes
}

func (s *scratchStorage) get(_ context.Context, key string) (storage.Entry, error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if value, ok := s.records[key]; ok {
		return storage.Entry{Value: value, Version: 1}, nil
	}
	return storage.Entry{}, nil
}

func (s *scratchStorage) list(_ context.Context, folder string) (names []string, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, key := range slices.Sorted(maps.Keys(s.records)) {
		if rest, ok := strings.CutPrefix(key, folder); ok {
			child := strings.SplitAfterN(rest, "/", 2)[0] // a folder keeps its slash
			names = append(names, child)
		}
	}
	return slices.Compact(names), nil
}

func (s *scratchStorage) write(_ context.Context, w storage.Write) error {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.written += len(w.Key) + len(w.Value)
	if s.written > storage.MaxBatch {
		return storage.ErrTooLarge
	}

	if w.Delete {
		delete(s.records, w.Key)
	} else {
		s.records[w.Key] = w.Value
	}
	return nil
}
