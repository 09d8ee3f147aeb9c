package storageimport

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// mountSource is the part of the snapshot that belongs to one mount.
type mountSource struct {
	snapshot *vaultstorage.Snapshot
	prefix   string
	backend  string
}

func (s *mountSource) Keys(prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for key, err := range s.snapshot.ListKeys(s.prefix + prefix) {
			if !yield(strings.TrimPrefix(key, s.prefix), err) {
				return
			}
		}
	}
}

func (s *mountSource) Get(key string) ([]byte, error) { return s.snapshot.Get(s.prefix + key) }
func (s *mountSource) Skip(prefix string) error       { return s.snapshot.Skip(s.prefix + prefix) }
func (s *mountSource) MarkUnread(key string) error    { return s.snapshot.MarkUnread(s.prefix + key) }
func (s *mountSource) BackendUUID() string            { return s.backend }

// batchWriter commits many small writes together.
type batchWriter struct {
	store storage.Store
	tx    *storage.Tx
}

// commitBytes is the size at which a batch commits; its last write can exceed it. An import's memory use is a small multiple of this.
const commitBytes = 2 << 20

func (w *batchWriter) runInBatch(ctx context.Context, do func(tx *storage.Tx) error) error {
	if w.tx == nil {
		w.tx = storage.Begin(w.store)
	}
	if err := do(w.tx); err != nil {
		return err
	}

	if w.tx.Size() < commitBytes {
		return nil
	}
	return w.flush(ctx)
}

func (w *batchWriter) flush(ctx context.Context) error {
	tx := w.tx
	w.tx = nil
	if tx == nil {
		return ctx.Err()
	}
	return tx.Commit(ctx)
}

// target is the mountimport.Target of one mount.
type target struct {
	run       *importRun
	ns        *oldNamespace
	mount     *mount.Mounted
	mountPath string // path of the mount, prefixed with the namespace's path
	writer    *batchWriter
}

// Do implements mountimport.Target.
func (t *target) Do(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error {
	return t.writer.runInBatch(ctx, func(tx *storage.Tx) error {
		req := gateway.EngineRequest(tx, t.ns.id, t.mount)
		req.Committer = committer{req}
		return do(ctx, req)
	})
}

// committer adds an engine's writes to the import's current batch.
type committer struct{ req *engine.Request }

// Commit implements engine.Committer.
func (c committer) Commit(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error {
	return do(ctx, c.req)
}

// ReportLoss implements mountimport.Target.
func (t *target) ReportLoss(path, reason string) { t.run.report.AddLoss(t.mountPath+path, reason) }

// Alert implements mountimport.Target.
func (t *target) Alert(path, reason string) { t.run.report.Alert(t.mountPath+path, reason) }

// Note implements mountimport.Target.
func (t *target) Note(path, text string) { t.run.report.Note(t.mountPath+path, text) }

// Write implements mountimport.Target.
func (t *target) Write(ctx context.Context, path string, r mountimport.Record) error {
	_, err := t.TryWrite(ctx, path, r)
	return err
}

// TryWrite implements mountimport.Target.
func (t *target) TryWrite(ctx context.Context, path string, r mountimport.Record) (bool, error) {
	route, params, ok := t.mount.Router.Match(engine.Update, path)
	if !ok || route.Write == nil {
		t.ReportLoss(path, "not imported: this server has no such path")
		return false, nil
	}

	body, unknown := r.RequestBody(route.Fields)
	if len(unknown) > 0 {
		t.Alert(path, mountimport.UnknownParameters(unknown))
		return false, nil
	}

	err := t.Do(ctx, func(ctx context.Context, req *engine.Request) (err error) {
		req.Operation = engine.Update
		req.Path = path
		req.Body = json.RawMessage(body)
		req.Data, _, err = engine.Decode(route.Fields, body, nil, params)
		if err != nil {
			return err
		}

		_, err = route.Write(ctx, req)
		return err
	})
	if refused, ok := errors.AsType[*engine.Error](err); ok {
		t.ReportLoss(path, "not imported: "+refused.Error())
		return false, nil
	}
	return err == nil, err
}
