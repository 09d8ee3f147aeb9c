package kv

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// historyBudget limits the bytes of earlier versions in one recovery. The rest of the batch holds the record and its authors.
const historyBudget = storage.MaxBatch - 2*maxData

// Recoveries implements engine.Recoverer.
func (plain) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{"{path...}": {Recover: recoverPlain, Copies: true}}
}

// Recoveries implements engine.Recoverer. "{path...}" is listed so that a read without data/ gets the usual hint.
func (versioned) Recoveries() map[string]engine.Recovery {
	return map[string]engine.Recovery{
		"data/{path...}":     {Recover: recoverData, Copies: true, Fields: []string{"version", "options"}},
		"config":             {},
		"metadata/{path...}": {},
		"subkeys/{path...}":  {},
		"{path...}":          {},
	}
}

func recoverPlain(ctx context.Context, req *engine.Request, from engine.Source) (engine.Recovered, error) {
	path := req.Data.String("path")
	if err := checkPath(path); err != nil {
		return engine.Recovered{}, err
	}

	result, err := from.CopyEntry(ctx, secretPrefix+from.Data.String("path"), req, secretPrefix+path)
	if result.Writes() {
		req.Emit(engine.Event{Type: "kv-v1/write", Path: req.Path, DataPath: req.Path, Subject: req.Path, Modified: true})
	}
	return result, err
}

// recoverData recovers a version 2 secret. It never removes or renumbers a live version.
// A requested version that was destroyed is refilled in place. If no version is requested, a missing secret gets its history back.
// A copy, like any other write, adds the snapshot's value as a new version.
func recoverData(ctx context.Context, req *engine.Request, from engine.Source) (none engine.Recovered, err error) {
	if err := checkPath(req.Data.String("path")); err != nil {
		return none, err
	}

	old, err := open(ctx, from.Request)
	if err != nil {
		return none, err
	}
	n, oldVersion, data, err := old.recoverableVersion(ctx, req)
	if err != nil {
		return none, err
	}

	live, err := open(ctx, req)
	if err != nil {
		return none, err
	}
	c, err := loadConfig(ctx, req.Storage)
	if err != nil {
		return none, err
	}

	current, hasCurrent := live.version(live.current)
	versionRequested := req.Data.Int("version") > 0
	liveVersion, inHistory := live.version(n)
	isSameVersion := inHistory && liveVersion.created == oldVersion.created
	inPlace := versionRequested && !from.Copy && isSameVersion
	if inPlace && n != live.current && liveVersion.readable(time.Now().UnixNano()) { // a repeated refill must not roll the secret back
		warning := fmt.Sprintf(`Version %d is still readable in the live secret, so it was not recovered. `+
			`To make it the current version, use "vault kv rollback".`, n)
		return engine.Recovered{Outcome: engine.Unchanged, Version: n, Warnings: []string{warning}}, nil
	}

	refill := inPlace && liveVersion.destroyed
	hasLiveValue := hasCurrent && current.readable(time.Now().UnixNano()) && !refill
	result, err := from.Compare(hasLiveValue, json.RawMessage(live.data), json.RawMessage(data))
	result.Version = live.current
	if err != nil {
		return result, err
	}
	if !result.Writes() {
		return result, nil
	}

	// The stock client cannot send options.cas with a recovery. Skipping the check is safe if the secret does not exist.
	c.CASRequired = c.CASRequired && live.found
	if err := checkAndSet(req, c, &live.record); err != nil {
		return none, err
	}

	switch {
	case refill:
		return live.restoreDestroyedVersion(ctx, req, n, data)
	case !live.found && !versionRequested && !from.Copy: // a copy gets no history: reading the source does not show deleted versions
		return live.restoreHistory(ctx, req, &old)
	case hasCurrent:
		result.Outcome = engine.Updated
	}

	canUndelete := hasCurrent && !current.destroyed && !current.readable(time.Now().UnixNano())
	if canUndelete && !versionRequested && !from.Copy && current.created > oldVersion.created {
		result.Warnings = append(result.Warnings, fmt.Sprintf(`The deleted version %d is newer than the snapshot's value. `+
			`To use it instead, run "vault kv undelete" and "vault kv rollback".`, live.current))
	}

	// The next ordinary write removes the versions beyond max_versions.
	v := live.addKeeping(c, data, min(uint64(live.history.len())+1, mostVersions))
	tell(req, "data-write", req.Path, &live)
	result.Version = live.current
	return result, live.recordAuthor(ctx, req, "recover", v.created, createdBy)
}

// recoverableVersion returns the version that req asks for, and its data. s is a secret in a snapshot.
func (s *secret) recoverableVersion(ctx context.Context, req *engine.Request) (uint64, version, []byte, error) {
	n, v, err := s.pick(req)
	if !s.found {
		return 0, v, nil, engine.ErrNothingToRecover
	}
	if err != nil {
		return 0, v, nil, engine.Invalidf(engine.NothingToRecover + "the snapshot does not have that version. " +
			"To see the available versions, read the secret's metadata from the snapshot")
	}
	if !v.readable(time.Now().UnixNano()) {
		return 0, v, nil, engine.Invalidf(engine.NothingToRecover+"version %d is already deleted or destroyed in the snapshot. "+
			"Specify another version, or load an earlier snapshot", n)
	}

	data, err := s.load(ctx, n)
	return n, v, data, err
}

// restoreDestroyedVersion restores the data of destroyed version n, for clients that pin that version.
func (s *secret) restoreDestroyedVersion(ctx context.Context, req *engine.Request, n uint64, data []byte) (engine.Recovered, error) {
	v, _ := s.version(n)
	s.set(n, version{created: v.created})
	if n == s.current {
		s.data = data
	} else {
		s.view.Put(s.versionKey(n), data)
	}

	now := time.Now().UnixNano()
	s.save(now)
	tell(req, "undelete", req.Path, s)
	return engine.Recovered{Outcome: engine.Updated, Version: n}, s.recordAuthor(ctx, req, "recover", now, updatedBy)
}

// restoreHistory recreates the missing secret s from old, with its versions, settings and authors.
// It omits the oldest versions if they do not fit in one commit.
func (s *secret) restoreHistory(ctx context.Context, req *engine.Request, old *secret) (engine.Recovered, error) {
	result := engine.Recovered{Outcome: engine.Created, Version: old.current}
	oldAuthors, err := old.loadAuthors(ctx)
	if err != nil {
		return result, err
	}

	s.record, s.found = old.record, true
	settings, err := old.loadExpiry(ctx)
	if err != nil {
		return result, err
	}
	if err := s.saveExpiry(settings); err != nil {
		return result, err
	}

	size := 0
	for n := old.current - 1; n >= old.first(); n-- {
		if v, _ := old.version(n); v.destroyed {
			continue
		}
		data, err := old.load(ctx, n)
		if err != nil {
			return result, err
		}

		const mountPrefix = 64 // bytes, at most
		size += mountPrefix + len(s.versionKey(n)) + len(data) + storage.BatchOverhead
		if size > historyBudget {
			omitted := n + 1 - old.first() // versions up to n
			s.history = s.history[omitted*entrySize:]
			result.Warnings = []string{fmt.Sprintf("Versions up to %d were not recovered, "+
				"because the secret's history is too large for one write. You can still read those versions in the snapshot.", n)}
			break
		}
		s.view.Put(s.versionKey(n), data)
	}

	now := time.Now().UnixNano()
	s.view.Put(authorsPrefix+s.path, oldAuthors.encode())
	s.save(now)
	tell(req, "data-write", req.Path, s)
	return result, s.recordAuthor(ctx, req, "recover", now, updatedBy)
}
