package kv

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/strongroom/strongroom/internal/engine"
)

// The limits of custom metadata, as Vault documents them.
const (
	maxCustomKeys  = 64
	maxCustomKey   = 128 // bytes
	maxCustomValue = 512 // bytes
)

func readMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	if !s.found {
		return nil, engine.ErrNotFound
	}
	by, err := s.loadAuthors(ctx)
	if err != nil {
		return nil, err
	}
	b := make([]byte, 0, 512+len(s.custom)+s.history.len()*288)
	if b, err = s.addOptionalMetadata(ctx, s.appendMetadata(b, by)); err != nil {
		return nil, err
	}
	return &engine.Response{Data: json.RawMessage(b)}, nil
}

func listMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if req.Data.Bool("exclude_deleted") {
		return listUndeleted(ctx, req, false)
	}
	return list(ctx, req, req.Data.Int("limit"))
}

func scanMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if req.Data.Bool("exclude_deleted") {
		return listUndeleted(ctx, req, true)
	}
	return scan(ctx, req, req.Data.Int("limit"))
}

func writeMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	if err := checkPath(req.Data.String("path")); err != nil {
		return nil, err
	}
	s, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	if req.Data.Has("custom_metadata") {
		if err := s.setCustom(req.Data.Map("custom_metadata")); err != nil {
			return nil, err
		}
	}
	return s.configure(ctx, req, "metadata-write")
}

// patchMetadata is a JSON merge patch (RFC 7396): null puts a setting back to
// its default and removes a key of custom_metadata.
func patchMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := open(ctx, req)
	if err != nil {
		return nil, err
	}
	if !s.found {
		return nil, engine.ErrNotFound
	}
	if req.Data.IsNull("custom_metadata") {
		s.custom = nil
	} else if req.Data.Has("custom_metadata") {
		var body map[string]json.RawMessage
		_ = json.Unmarshal(req.Body, &body) // engine.Decode has validated it
		if err := s.patchCustom(req.Data.Map("custom_metadata"), nullKeys(body["custom_metadata"])); err != nil {
			return nil, err
		}
	}
	return s.configure(ctx, req, "metadata-patch")
}

// configure takes over the settings that req gives, saves, and warns of those
// that the mount overrules.
func (s *secret) configure(ctx context.Context, req *engine.Request, operation string) (*engine.Response, error) {
	d, err := req.Data, error(nil)
	if d.Has("max_versions") {
		if s.maxVersions, err = maxVersions(d); err != nil {
			return nil, err
		}
	}
	if d.Has("cas_required") {
		s.casRequired = d.Bool("cas_required")
	}
	if d.Has("delete_version_after") {
		s.deleteAfter = d.Duration("delete_version_after")
	}
	c, err := loadConfig(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	var warnings []string
	if c.CASRequired && d.Has("cas_required") && !s.casRequired {
		warnings = append(warnings, `"cas_required" is set to false, but the mount's configuration still requires check-and-set`)
	}
	if d.Has("delete_version_after") && c.DeleteAfter != 0 && s.deleteAfter > c.DeleteAfter {
		warnings = append(warnings, fmt.Sprintf(`"delete_version_after" is set to %s, but the mount's value of %s takes precedence`, s.deleteAfter, c.DeleteAfter))
	}
	s.save(time.Now().UnixNano())
	if err := s.updateExpiry(ctx, d); err != nil {
		return nil, err
	}
	tell(req, operation, req.Path, s)
	if warnings == nil {
		return nil, nil
	}
	return &engine.Response{Warnings: warnings}, nil
}

// nullKeys returns the keys that are null in a map parameter. Like engine.StringMap, it accepts an object, an object in a string,
// and a list of objects.
func nullKeys(raw json.RawMessage) (keys []string) {
	var text string
	if json.Unmarshal(raw, &text) == nil {
		raw = json.RawMessage(text)
	}
	objects := make([]map[string]json.RawMessage, 1)
	if json.Unmarshal(raw, &objects[0]) != nil && json.Unmarshal(raw, &objects) != nil {
		return nil // key=value pairs
	}
	for _, object := range objects {
		for key, value := range object {
			if string(value) == "null" {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// patchCustom removes keys from the custom metadata, and merges values into it.
func (s *secret) patchCustom(values map[string]string, remove []string) error {
	merged := map[string]string{}
	if len(s.custom) > 0 {
		if err := json.Unmarshal(s.custom, &merged); err != nil {
			return errCorrupt
		}
	}
	for _, key := range remove {
		delete(merged, key)
	}
	for k, v := range values {
		merged[k] = v
	}
	return s.setCustom(merged)
}

func (s *secret) setCustom(values map[string]string) error {
	const failed = "custom_metadata: "
	if n := len(values); n > maxCustomKeys {
		return engine.Invalidf(failed+"there are %d keys, but the limit is %d", n, maxCustomKeys)
	}
	unprintable := func(s string) bool { return strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }) }
	for k, v := range values {
		switch {
		case k == "" || len(k) > maxCustomKey:
			return engine.Invalidf(failed+"the key %q has %d bytes; it must have 1 to %d", k, len(k), maxCustomKey)
		case len(v) > maxCustomValue:
			return engine.Invalidf(failed+"the value of %q has %d bytes; shorten it to %d", k, len(v), maxCustomValue)
		case unprintable(k):
			return engine.Invalidf(failed+"remove the unprintable characters from the key %q", k)
		case unprintable(v):
			return engine.Invalidf(failed+"remove newlines and other unprintable characters from the value of %q", k)
		}
	}
	s.custom = nil
	if len(values) == 0 {
		return nil
	}
	var err error
	s.custom, err = json.Marshal(values)
	return err
}

// deleteMetadata removes a secret with all its versions.
func deleteMetadata(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	s, err := open(ctx, req)
	if err != nil || !s.found {
		return nil, err
	}
	for n := s.first(); n < s.current; n++ {
		if v, _ := s.version(n); !v.destroyed {
			s.view.Delete(s.versionKey(n))
		}
	}
	s.view.Delete(secretPrefix + s.path)
	s.view.Delete(authorsPrefix + s.path)
	s.view.Delete(expiryPrefix + s.path)
	s.view.Delete(usagePrefix + s.path)
	tell(req, "metadata-delete", "", nil)
	return nil, nil
}
