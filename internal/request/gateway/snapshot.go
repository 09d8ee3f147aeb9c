package gateway

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/loadedsnapshot"
	"github.com/strongroom/strongroom/internal/storage"
)

// SnapshotRef names a loaded snapshot. With one, reads and lists use the snapshot, and a write is a recover (ADR 34).
type SnapshotRef struct {
	ID         string // "": the live data
	SourcePath string // of a recover, in the same form as Request.Path; "": the request's own path
}

// UnsupportedInSnapshot is the error for a path that does not support snapshots.
var UnsupportedInSnapshot = engine.Invalidf("snapshots are not supported for this path and operation, and the live data was not touched. " +
	"You can read and recover KV secrets, cubbyholes, roles and ACL policies from a snapshot. " +
	"For anything else, restore the snapshot on another server")

// snapshotVisit is an attempt at a request that names a snapshot.
type snapshotVisit struct {
	*visit
	slot *loadedsnapshot.Slot
}

// admit replaces the live handler of an authorized request with one that uses the snapshot.
func (v snapshotVisit) admit() error {
	var recovery engine.Recovery
	supported := false
	if r, ok := v.Mount.Engine.(engine.Recoverer); ok {
		recovery, supported = r.Recoveries()[v.route.Path]
	}

	switch op := v.req.Operation; {
	case supported && op.Reads():
		read := v.handler
		v.handler = func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
			old, err := v.inSnapshot(ctx, req.Path, req.Data)
			if err != nil {
				return nil, err
			}
			return read(ctx, old)
		}
		return nil
	case op == engine.Update && recovery.Recover != nil:
		return v.admitRecover(recovery)
	case op == engine.Update && supported && v.Mount.Entry.Type == "kv":
		return engine.Invalidf(
			"to recover a KV version 2 secret and its metadata, use the path %sdata/PATH; the live data was not touched",
			v.Mount.Entry.Path)
	}
	return UnsupportedInSnapshot
}

// inSnapshot returns a request to v's mount that is backed by the snapshot. It gives the handler no access to live data.
func (v snapshotVisit) inSnapshot(ctx context.Context, path string, data engine.Data) (*engine.Request, error) {
	snapshot, err := v.slot.Open(v.req.Snapshot.ID)
	if err != nil {
		return nil, err
	}
	prefix, err := v.snapshotPrefix(ctx, snapshot)
	if err != nil {
		return nil, err
	}

	old := visit{
		Tx:        storage.Begin(loadedsnapshot.Subtree(snapshot, prefix, v.Mount.Prefix)),
		Place:     v.Place,
		Namespace: v.Namespace,
		Mount:     v.Mount,
		Token:     v.Token,
	}
	req := &engine.Request{
		Operation: engine.Read,
		Path:      path,
		Data:      data,
		Mount:     v.Mount.Mount,
		Namespace: v.Namespace,
		Storage:   old.storageView(),
	}
	if v.req.Operation.Lists() {
		req.Operation = v.req.Operation
	}
	if v.system() {
		req.Server = &old.Call
	}
	return req, nil
}

// snapshotPrefix returns the snapshot's storage prefix for v's mount. It matches by UUID, so the mount may have moved since.
func (v snapshotVisit) snapshotPrefix(ctx context.Context, snapshot *loadedsnapshot.Snapshot) (string, error) {
	found, err := hasKeys(ctx, snapshot, v.Mount.Prefix)
	if err != nil {
		return v.Mount.Prefix, err
	}
	if found {
		return v.Mount.Prefix, nil
	}

	tx := storage.Begin(snapshot)
	tree, err := snapshot.Namespaces.Load(ctx, tx)
	if err != nil {
		return "", err
	}
	ns := tree.ByPath(v.Here.Path)
	if ns == nil {
		return "", v.notInSnapshot("the snapshot has no namespace %s: load a later snapshot", v.Here.Path)
	}

	table, err := mount.Load(ctx, tx, ns.ID)
	if err != nil {
		return "", err
	}
	if slices.ContainsFunc(table.Entries, func(e mount.Entry) bool { return e.UUID == v.Mount.Entry.UUID }) {
		return v.Mount.Prefix, nil // it was empty
	}

	old, ok := table.Find(v.Mount.Entry.Path)
	if !ok {
		return "", v.notInSnapshot("the snapshot has no mount at %s. "+
			"To read a disabled mount's data, enable a new mount at the disabled mount's path", v.Mount.Entry.Path)
	}

	// The current mount's policies were not written for its predecessor, which may have had a different owner.
	// Likewise, a new namespace's administrator must not grant access to an old namespace of the same name.
	if !v.Sudo || tree.ByID(v.Home.Here.ID) == nil {
		return "", engine.Errorf(engine.Denied, "permission denied: a different mount was at %s when the snapshot was taken. "+
			"Access to the earlier mount's data requires sudo on the path that you requested. "+
			"Your token must also belong to a namespace that exists in the snapshot", v.Mount.Entry.Path)
	}

	if v.system() {
		return strings.Replace(v.Mount.Prefix, v.Namespace, ns.ID, 1), nil
	}
	return mount.DataPrefix(old.UUID), v.checkPredecessor(ctx, snapshot, old)
}

// notInSnapshot returns the error for a missing mount or namespace. For a recover, it adds the prefix that clients match.
func (v snapshotVisit) notInSnapshot(format, path string) error {
	if v.req.recovers() {
		format = engine.NothingToRecover + format
	}
	return engine.Invalidf(format, path)
}

// checkPredecessor returns an error unless v's mount can stand in for old, which had the same path in the snapshot.
func (v snapshotVisit) checkPredecessor(ctx context.Context, snapshot *loadedsnapshot.Snapshot, old *mount.Entry) error {
	inUse, err := hasLiveData(ctx, v.Tx.Store(), snapshot, old.UUID)
	if err != nil {
		return err
	}

	switch current := v.Mount.Entry; {
	case v.Routing.Has(old.UUID) || inUse:
		return engine.Invalidf("the mount %s has been moved since the snapshot was taken: use the mount's current path", old.Path)
	case old.Type != current.Type:
		return engine.Invalidf("the mount at %s has type %s in the snapshot, but a different type now: "+
			"enable a mount of the original type at that path", old.Path, old.Type)
	case old.Options["version"] == "2" && current.Options["version"] != "2":
		return engine.Invalidf(`%s is KV version 2 in the snapshot: run "vault kv enable-versioning %[1]s" first`, old.Path)
	}
	return nil
}

// hasLiveData reports whether a mount of the snapshot is enabled and has data in any namespace, where an import may have put it.
// It scans a deleted mount only once, because each scan steps over the tombstones of all its keys.
func hasLiveData(ctx context.Context, live storage.Store, snapshot *loadedsnapshot.Snapshot, uuid string) (bool, error) {
	if _, deleted := snapshot.DeletedMounts.Load(uuid); deleted {
		return false, nil
	}

	disabled, err := mount.Disabled(ctx, live, uuid)
	if err != nil {
		return false, err
	}
	if disabled {
		return false, nil
	}

	found, err := hasKeys(ctx, live, mount.DataPrefix(uuid))
	if err != nil {
		return false, err
	}
	if !found {
		snapshot.DeletedMounts.Store(uuid, nil)
	}
	return found, nil
}

func hasKeys(ctx context.Context, s storage.Store, prefix string) (bool, error) {
	for _, err := range s.Keys(ctx, prefix, "") {
		return err == nil, err
	}
	return false, nil
}
