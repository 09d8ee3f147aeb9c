package kv

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// list answers the names in the folder "path".
func list(ctx context.Context, req *engine.Request, limit int64) (*engine.Response, error) {
	return listing(ctx, req, storage.Folder{Path: secretPrefix + folder(req)}, limit)
}

// scan answers the paths of all secrets below the folder "path", relative to it
// (https://openbao.org/docs/rfcs/scan-operation).
func scan(ctx context.Context, req *engine.Request, limit int64) (*engine.Response, error) {
	return listing(ctx, req, storage.Folder{Path: secretPrefix + folder(req), Deep: true}, limit)
}

// listing answers the names of f after the name "after", at most limit. Whole listings come from the cache.
func listing(ctx context.Context, req *engine.Request, f storage.Folder, limit int64) (*engine.Response, error) {
	var names storage.Names
	var err error
	if after := text(req.Data, "after"); after == "" && limit < 1 && req.Listings != nil {
		names, err = req.Listings.Get(ctx, req.Storage, f)
	} else {
		names, err = req.Storage.Names(ctx, f, after, int(limit))
	}
	if err != nil {
		return nil, fmt.Errorf("kv: list: %w", err)
	}
	if names.Len() == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: names.JSON()}, nil
}

// listUndeleted lists the folders, and the secrets whose current version is not deleted. It reads the record of each secret.
func listUndeleted(ctx context.Context, req *engine.Request, deep bool) (*engine.Response, error) {
	names, err := req.Storage.Names(ctx, storage.Folder{Path: secretPrefix + folder(req), Deep: deep}, req.Data.String("after"), 0)
	if err != nil {
		return nil, fmt.Errorf("kv: list: %w", err)
	}
	var all engine.Keys
	if names.Len() > 0 {
		if err := json.Unmarshal(names.JSON(), &all); err != nil {
			return nil, fmt.Errorf("kv: list: %w", err)
		}
	}
	var keys []string
	limit, now := req.Data.Int("limit"), time.Now().UnixNano()
	for _, name := range all.Keys {
		s, err := openPath(ctx, req, folder(req)+name) // a folder has no record
		if err != nil {
			return nil, err
		}
		if current, _ := s.version(s.current); current.deletedAt(now) {
			continue
		}
		if keys = append(keys, name); int64(len(keys)) == limit {
			break
		}
	}
	if len(keys) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: engine.Keys{Keys: keys}}, nil
}

// folder is "path" with a slash at its end; "" for the mount itself.
func folder(req *engine.Request) string {
	path := req.Data.String("path")
	if path != "" && !strings.HasSuffix(path, "/") {
		path += "/"
	}
	return path
}
