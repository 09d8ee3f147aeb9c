package gateway

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

func (r *Request) recovers() bool { return r.Snapshot.ID != "" && r.Operation == engine.Update }

// copies reports whether v recovers from a different path.
func (v snapshotVisit) copies() bool {
	return v.req.Snapshot.SourcePath != "" && v.req.Snapshot.SourcePath != v.req.Path
}

// recoverFields returns the options that every recover accepts.
func recoverFields() []engine.Field {
	return []engine.Field{{Name: "dry_run", Type: engine.Bool}, {Name: "keep_existing", Type: engine.Bool}}
}

// refuseMistakenRecover returns an error for a write that was meant as a recover: its body has only the options of one,
// and its snapshot ID is empty or in the body. As a write, it would replace the live value with those options.
func refuseMistakenRecover(v *visit) error {
	isID := func(name string) bool { return name == "recover_snapshot_id" || name == "read_snapshot_id" }
	isValue := func(name string) bool {
		return !isID(name) && !slices.ContainsFunc(recoverFields(), func(f engine.Field) bool { return f.Name == name })
	}

	hasOnlyRecoverOptions := len(v.ignored) > 0 && !slices.ContainsFunc(v.ignored, isValue)
	if !hasOnlyRecoverOptions {
		return nil
	}

	if slices.ContainsFunc(v.ignored, isID) {
		if v.route.FreeForm {
			return engine.Invalidf("a snapshot ID is not supported in the body: %s; the live data was not touched", snapshotAdvice)
		}
		return nil // left to refuseUnsupported, which accepts an empty ID
	}

	if v.req.Query["recover_snapshot_id"] != nil || v.req.Header["X-Vault-Recover-Snapshot-Id"] != nil {
		return engine.Invalidf("recover_snapshot_id is empty: give the ID of a loaded snapshot; the live data was not touched")
	}
	return nil
}

// checkAccess authorizes a request that names a snapshot.
// A read or list needs its own capability and recover. A recover in place needs only recover, as in Vault.
// A copy chooses what is written, so it also needs the capability of a write.
func (v snapshotVisit) checkAccess() error {
	op := v.engReq.Operation
	if v.req.recovers() && !v.copies() {
		op = engine.Recover
	}

	v.decided = true
	granted, constrained := targetOf(v.visit, op).Recovers(v.ACL, v.Prefix)
	if granted && constrained && v.req.recovers() {
		return errConstrained
	}
	return v.checkPolicies(op)
}

// errConstrained refuses a recover that would bypass parameter constraints, because it has no parameters to check.
var errConstrained = engine.Errorf(engine.Denied, "permission denied: the policy restricts parameters on this path, "+
	"and a recover operation would bypass those restrictions. "+
	"Instead, read the value from the snapshot and write it back")

// recoverSource returns the mount-relative path and the parameters of v's source. It authorizes the source of a copy.
func (v snapshotVisit) recoverSource(recovery engine.Recovery) (*engine.Request, error) {
	if !v.copies() {
		return v.engReq, nil
	}
	if !recovery.Copies {
		return nil, engine.Invalidf("a role can only be recovered under its own name. " +
			"To copy the role, read it from the snapshot and write it under the new name")
	}

	// Route the source path like a read request of its own.
	here, path := v.Tree.Resolve(v.req.Namespace, v.req.Snapshot.SourcePath)
	source := visit{Call: v.Call, req: &Request{Operation: engine.Read, Snapshot: SnapshotRef{ID: v.req.Snapshot.ID}}, path: path}
	source.Mount = nil
	rest, params := match(&source)
	if here != v.Here || source.Mount != v.Mount || source.route != v.route {
		return nil, engine.Invalidf("the source and the destination must be the same kind of item, "+
			"and both must be on the mount %s. "+
			"To copy data elsewhere, read it from the snapshot and write it to the new path", v.Mount.Entry.Path)
	}

	source.engReq = &engine.Request{Operation: engine.Read, Path: rest}
	if err := source.decode(params); err != nil {
		return nil, err
	}

	// Check the source as an unwrapped recover that needs read: a copy must not bypass mandatory wrapping or a version constraint.
	source.req.Operation = engine.Update
	source.req.Snapshot.SourcePath = path
	source.Wrap.TTL = 0
	err := snapshotVisit{visit: &source}.checkAccess()

	v.allowed = err == nil
	v.Sudo = v.Sudo && source.Sudo
	return source.engReq, err
}

// admitRecover checks the body and the source of a recover, and sets its handler.
func (v snapshotVisit) admitRecover(recovery engine.Recovery) error {
	v.ignored = nil // checked below

	// A write ignores its query, but a recover that ignored ?dry_run=true would replace the live value.
	for name := range v.req.Query {
		if name != "recover_snapshot_id" && name != "read_snapshot_id" {
			return engine.Invalidf(
				"a recover operation takes its options from the JSON body: remove %.40q from the query; the live data was not touched",
				name)
		}
	}

	options, others, err := engine.Decode(recoverFields(), v.req.Body, nil, nil)
	if err != nil {
		return err
	}
	for _, name := range others {
		if !slices.Contains(recovery.Fields, name) {
			return engine.Invalidf(
				"a recover operation takes its values from the snapshot: remove %.40q from the request; the live data was not touched",
				name)
		}
	}

	source, err := v.recoverSource(recovery)
	if err != nil {
		return err
	}

	v.handler = func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		old, err := v.inSnapshot(ctx, source.Path, source.Data)
		if err != nil {
			return nil, err
		}

		from := engine.Source{Request: old, Copy: v.copies(), KeepExisting: options.Bool("keep_existing")}
		from.Unreadable = !targetOf(v.visit, engine.Read).AllowsPlain(v.ACL, v.Prefix)
		if options.Bool("dry_run") {
			return v.dryRun(ctx, recovery, from)
		}

		result, err := recovery.Recover(ctx, req, from)
		if err == nil && result.Writes() {
			v.Tx.Put(v.recoveryMarker(), []byte("{}"))
		}
		return &engine.Response{Data: result, Warnings: result.Warnings}, err
	}
	return nil
}

// recoveryMarker returns the key that is written in the same batch as a recovered value, so that both have the same
// storage version until the value is written again. Snapshots alone cannot tell a recovered value from a mistake, so
// without the marker a repeated "vault recover" would go back to an older value.
// The key is outside every token's cubbyhole, and the other engines keep their data in folders with other names.
func (v snapshotVisit) recoveryMarker() string {
	return fmt.Sprintf("%srecovered/%x", v.Mount.Prefix, sha256.Sum256([]byte(v.engReq.Path)))
}

// dryRun runs a recovery in a transaction that is never committed. It reports the live value as already recovered
// if the newest entry that the engine read to find that value has the marker's version.
func (v snapshotVisit) dryRun(ctx context.Context, recovery engine.Recovery, from engine.Source) (*engine.Response, error) {
	markerVersion, err := v.Tx.Version(ctx, v.recoveryMarker())
	if err != nil {
		return nil, err
	}

	reads := &versionTracker{Store: v.Tx.Store()}
	dry := *v.visit
	dry.Tx = storage.Begin(reads)
	req := buildEngineRequest(&dry, v.engReq.Path)
	req.Data = v.engReq.Data

	recovered := false
	from.Compared = func(live, _ []byte) {
		recovered = live != nil && markerVersion != 0 && reads.newest == markerVersion
	}
	result, err := recovery.Recover(ctx, req, from)
	if err != nil {
		return nil, err
	}
	result.AlreadyRecovered = recovered

	earlier, err := v.earlierMount(ctx)
	return &engine.Response{Data: dryRunResult{result, earlier}, Warnings: result.Warnings}, err
}

type dryRunResult struct {
	engine.Recovered
	EarlierMount string `json:"earlier_mount,omitempty"`
}

// earlierMount returns an opaque ID of the mount that had the path of v's mount in the snapshot, or "" if they are the same.
func (v snapshotVisit) earlierMount(ctx context.Context) (string, error) {
	snapshot, err := v.slot.Open(v.req.Snapshot.ID)
	if err != nil {
		return "", err
	}

	prefix, err := v.snapshotPrefix(ctx, snapshot)
	if err != nil {
		return "", err
	}
	if prefix == v.Mount.Prefix {
		return "", nil
	}
	return fmt.Sprintf("%.8x", sha256.Sum256([]byte(prefix))), nil
}

type versionTracker struct {
	storage.Store
	newest uint64
}

func (t *versionTracker) Get(ctx context.Context, key string) (storage.Entry, error) {
	entry, err := t.Store.Get(ctx, key)
	t.newest = max(t.newest, entry.Version)
	return entry, err
}

func (t *versionTracker) Version(ctx context.Context, key string) (uint64, error) {
	version, err := t.Store.Version(ctx, key)
	t.newest = max(t.newest, version)
	return version, err
}
