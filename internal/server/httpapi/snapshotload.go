package httpapi

import (
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

const snapshotLoadPath = "sys/storage/raft/snapshot-load"

// loadSnapshot loads the uploaded snapshot next to the live data.
func (h *Handler) loadSnapshot(x *exchange, session node.Session) error {
	if err := authorize(x, session); err != nil {
		return err
	}

	status, err := session.LoadSnapshot(x.r.Body)
	if err != nil {
		return err
	}

	h.respond(x.w, x.id, &gateway.Response{Data: status, MountType: "system"})
	return nil
}

// checkSnapshotRef sets x.snapshot, and rejects it on paths that bypass the gateway. The gateway checks its own paths.
func (h *Handler) checkSnapshotRef(x *exchange) (err error) {
	x.snapshot, err = snapshotRef(x.r)
	if err != nil {
		return err
	}
	if x.snapshot.ID == "" {
		return nil
	}

	bypassesGateway := h.local[x.path] != nil || h.matchOpenPath(x) != nil || h.streamHandler(x) != nil || x.path == "sys/seal"
	if bypassesGateway {
		return gateway.UnsupportedInSnapshot
	}
	return nil
}

// snapshotRef returns the loaded snapshot that r names. Any ambiguity is an error, so that r cannot fall through to the live data.
func snapshotRef(r *http.Request) (ref gateway.SnapshotRef, err error) {
	recoverIDs := r.Header["X-Vault-Recover-Snapshot-Id"]
	sourcePaths := r.Header["X-Vault-Recover-Source-Path"]
	var readIDs []string
	if r.URL.RawQuery != "" {
		query, err := url.ParseQuery(r.URL.RawQuery)
		if err != nil && strings.Contains(r.URL.RawQuery, "snapshot") {
			return ref, engine.Invalidf(
				"the query string is malformed and might name a snapshot, so the live data was not touched: %v", err)
		}
		readIDs = query["read_snapshot_id"]
		recoverIDs = slices.Concat(recoverIDs, query["recover_snapshot_id"])
	}
	if len(readIDs)+len(recoverIDs)+len(sourcePaths) == 0 {
		return ref, nil
	}

	// Generated clients send an empty recover_snapshot_id with every write. Only a write with no body is a recover that lacks its ID.
	isBareRecover := len(recoverIDs) > 0 && isWrite(r.Method) && r.ContentLength == 0

	readIDs = distinct(readIDs)
	recoverIDs = distinct(recoverIDs)
	sourcePaths = distinct(sourcePaths)
	needsRecoverID := isBareRecover || len(sourcePaths) > 0
	switch {
	case len(readIDs) > 1 || len(recoverIDs) > 1 || len(sourcePaths) > 1:
		return ref, engine.Invalidf("the request specifies several snapshots or source paths: " +
			"specify at most one of each; the live data was not touched")
	case len(readIDs) > 0 && !isRead(r.Method), len(recoverIDs) > 0 && !isWrite(r.Method):
		return ref, engine.Invalidf("the snapshot parameter does not match the HTTP method, so the live data was not touched: " +
			"use read_snapshot_id only to read or list, and recover_snapshot_id only to write")
	case needsRecoverID && len(recoverIDs) == 0:
		return ref, engine.Invalidf("recover_snapshot_id is missing, so the live data was not touched: " +
			"set recover_snapshot_id to the ID of a loaded snapshot")
	}

	// At most one ID and one source are left.
	ref = gateway.SnapshotRef{
		ID:         strings.Join(append(readIDs, recoverIDs...), ""),
		SourcePath: strings.TrimPrefix(strings.Join(sourcePaths, ""), "/"),
	}
	if len(ref.ID) > 64 {
		return ref, engine.Invalidf("the snapshot ID is too long: use the snapshot_id that was returned when the snapshot was loaded")
	}
	if len(sourcePaths) > 0 {
		err = checkPath(ref.SourcePath)
	}
	return ref, err
}

// distinct returns the unique non-empty values.
func distinct(values []string) []string {
	unique := slices.Compact(slices.Sorted(slices.Values(values)))
	return slices.DeleteFunc(unique, func(s string) bool { return s == "" })
}
