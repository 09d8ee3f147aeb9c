package kv

import (
	"context"
	"strconv"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// change applies edit to the versions of a secret that req lists and saves what
// it changed. What is not there is passed over: these calls can be repeated.
func change(ctx context.Context, req *engine.Request, operation string, edit func(s *secret, n uint64, v version, now int64) (version, bool)) (*engine.Response, error) {
	given := req.Data.Strings("versions")
	if len(given) == 0 {
		return nil, engine.Invalidf("No version number provided")
	}
	numbers := make([]uint64, len(given))
	for i, text := range given {
		var err error
		if numbers[i], err = strconv.ParseUint(text, 10, 63); err != nil || numbers[i] == 0 {
			return nil, engine.Invalidf("versions must be a list of positive version numbers")
		}
	}
	s, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	now := time.Now().UnixNano()
	if s.edit(numbers, now, edit) {
		tell(req, operation, dataPath(operation, s.path), &s)
	} else if s.current == 0 { // as in Vault, a request that changes no version still has an author
		return nil, nil
	}
	switch operation { // the names are Vault's, which records no author for destroy
	case "delete":
		err = s.recordAuthor(ctx, req, "update", now, deletedBy, updatedBy)
	case "undelete":
		err = s.recordAuthor(ctx, req, "undelete", now, updatedBy)
	}
	return nil, err
}

// dataPath is where a secret can be read after an operation, if that made it readable.
func dataPath(operation, path string) string {
	if operation != "undelete" {
		return ""
	}
	return "data/" + path
}

// edit says whether anything changed.
func (s *secret) edit(numbers []uint64, now int64, edit func(s *secret, n uint64, v version, now int64) (version, bool)) bool {
	dirty := false
	for _, n := range numbers {
		v, ok := s.version(n)
		if !ok || v.destroyed {
			continue
		}
		if v, ok = edit(s, n, v, now); ok {
			s.set(n, v)
			dirty = true
		}
	}
	if dirty {
		s.save(now)
	}
	return dirty
}

// deleted marks a version as deleted by a request. One that was to be deleted later is deleted now.
func deleted(s *secret, _ uint64, v version, now int64) (version, bool) {
	switch {
	case v.readable(now):
		v.deletion = now
	case v.isDeleted, v.deletion == s.updated, v.deletion == now:
		return v, false
	default: // delete_version_after has passed, but the clock may be ahead, so make it a request's deletion: see record.version
		v.deletion++
	}
	return v, true
}

// undeleted restores a version, for good: delete_version_after counts from the
// write only.
func undeleted(_ *secret, _ uint64, v version, _ int64) (version, bool) {
	changed := v.deletion != 0
	v.deletion = 0
	return v, changed
}

func destroyed(s *secret, n uint64, v version, _ int64) (version, bool) {
	v.destroyed = true
	if n == s.current {
		s.data = nil
	} else {
		s.view.Delete(s.versionKey(n))
	}
	return v, true
}

func deleteVersions(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return change(ctx, req, "delete", deleted)
}

func undeleteVersions(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return change(ctx, req, "undelete", undeleted)
}

func destroyVersions(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	return change(ctx, req, "destroy", destroyed)
}

func deleteLatest(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	now := time.Now().UnixNano()
	if !s.edit([]uint64{s.current}, now, deleted) {
		return nil, nil
	}
	tell(req, "data-delete", "", &s)
	return nil, s.recordAuthor(ctx, req, "delete", now, deletedBy, updatedBy)
}
