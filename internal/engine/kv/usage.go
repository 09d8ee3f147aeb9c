package kv

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// usagePrefix: r/<path> records the last read. Only background jobs write it, and no client write depends on it (ADR 40).
const usagePrefix = "r/"

type usage struct {
	// FirstSeen replaces the creation time, which version 1 lacks and which an import or recovery backdates.
	FirstSeen engine.Day `json:"first_seen"`
	LastRead  engine.Day `json:"last_read,omitempty"`
	Reported  []Reason   `json:"reported,omitempty"` // reasons whose event was emitted
}

// loadUsage treats a malformed record as missing. That restarts its tracking, instead of failing every batch that includes it.
func loadUsage(ctx context.Context, view storage.View, name string) (usage, error) {
	e, err := get(ctx, view, usagePrefix+name)
	if err != nil {
		return usage{}, err
	}
	if !e.Exists() {
		return usage{}, nil
	}

	var u usage
	if err := json.Unmarshal(e.Value, &u); err != nil {
		return usage{}, nil
	}
	return u, nil
}

// saveUsage writes u if the secret exists. The check is outside the transaction, or one busy secret would starve its batch.
// A race with a delete can therefore leave a record behind: see OrphanedUsage.
func saveUsage(ctx context.Context, view storage.View, name string, u usage) (saved bool, err error) {
	version, err := view.Detach().Version(ctx, secretPrefix+name)
	if err != nil {
		return false, err
	}
	if version == 0 {
		return false, nil
	}

	u.FirstSeen = cmp.Or(u.FirstSeen, engine.DayOf(time.Now()))
	return true, storage.PutJSON(view, usagePrefix+name, u)
}

// StoreRead records that a secret was read on day. It writes nothing if that day or a later one is stored.
func StoreRead(ctx context.Context, req *engine.Request, name string, day engine.Day) error {
	u, err := loadUsage(ctx, req.Storage, name)
	if err != nil {
		return err
	}
	if u.LastRead >= day {
		return nil
	}

	u.LastRead = day
	_, err = saveUsage(ctx, req.Storage, name, u)
	return err
}

// StoreStatus records the result of a scan, and emits an event for each reason that is new.
func StoreStatus(ctx context.Context, req *engine.Request, status Status) error {
	u, err := loadUsage(ctx, req.Storage, status.Name)
	if err != nil {
		return err
	}
	if u.LastRead != status.usage.LastRead || u.FirstSeen != status.usage.FirstSeen {
		return nil // it was read or deleted since the scan
	}

	reported := u.Reported
	u.Reported = status.reasons()
	saved, err := saveUsage(ctx, req.Storage, status.Name, u)
	if err != nil {
		return err
	}
	if !saved {
		return nil
	}

	for _, reason := range u.Reported {
		if !slices.Contains(reported, reason) {
			req.Emit(staleEvent(req.Mount, status.Name, reason))
		}
	}
	return nil
}

// staleEvent has no Subject and is not Modified, so the operator and the agent do not read the secret again.
func staleEvent(m engine.Mount, name string, reason Reason) engine.Event {
	metadataPath, dataPath := apiPaths(m, name)
	e := engine.Event{Type: "kv-v1/stale", Path: metadataPath, Metadata: map[string]string{"reason": string(reason)}}
	if isVersioned(m) {
		e.Type = "kv-v2/stale"
	}
	if reason == CertificateExpired || reason == CertificateExpiring {
		e.Path = dataPath
	}
	return e
}

// OrphanedUsage calls visit with each name that has a usage record but no secret.
func OrphanedUsage(ctx context.Context, req *engine.Request, visit func(name string) error) error {
	return req.Storage.View(usagePrefix).VisitKeys(ctx, "", func(name string) error {
		version, err := req.Storage.Detach().Version(ctx, secretPrefix+name)
		if err != nil {
			return err
		}
		if version != 0 {
			return nil
		}
		return visit(name)
	})
}

// DeleteOrphanedUsage deletes the usage record of name, unless the secret exists.
func DeleteOrphanedUsage(ctx context.Context, req *engine.Request, name string) error {
	version, err := req.Storage.Version(ctx, secretPrefix+name)
	if err != nil {
		return err
	}
	if version == 0 {
		req.Storage.Delete(usagePrefix + name)
	}
	return nil
}
