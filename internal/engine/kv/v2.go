package kv

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// versioned is version 2: every path has a history and metadata.
// https://developer.hashicorp.com/vault/api-docs/secret/kv/kv-v2
type versioned struct{}

const (
	defaultMaxVersions = 10
	// mostVersions bounds max_versions: 17 bytes a version lie in every record.
	mostVersions = 10000
)

// Routes serves the paths of the versioned API.
func (versioned) Routes() []engine.Route {
	path := engine.Field{Name: "path", Type: engine.String, Required: true, Help: "Path of the secret."}
	version := engine.Field{Name: "version", Type: engine.Int, Help: "Version to read. 0 reads the current version."}
	maxVersions := engine.Field{Name: "max_versions", Type: engine.Int, Help: "Number of versions to keep. On a secret, 0 uses the mount's setting. On the mount, 0 means 10."}
	casRequired := engine.Field{Name: "cas_required", Type: engine.Bool, Help: "Require options.cas on every write."}
	versions := []engine.Field{path, {Name: "versions", Type: engine.StringList, Help: "Version numbers."}}
	nothing, never := engine.Answers{engine.Update: engine.Nothing{}}, engine.Answers{}
	for _, op := range []engine.Operation{engine.Read, engine.Update, engine.Patch, engine.Delete, engine.List, engine.Scan} {
		never[op] = engine.Never{}
	}
	return []engine.Route{
		{
			Path: "config", Help: "Settings for all secrets in the mount.",
			Fields: []engine.Field{maxVersions, casRequired,
				{Name: "delete_version_after", Type: engine.String, Help: "Delete versions this long after they are written. A negative duration disables automatic deletion for all secrets."}},
			Answers: engine.Answers{engine.Read: Settings{}, engine.Update: engine.Nothing{}},
			Read:    readConfig, Write: writeConfig,
		},
		{
			Path: "data/{path...}", Help: "The versioned data of a secret." + engine.Replaces,
			Fields: []engine.Field{path, version,
				{Name: "exclude_custom_metadata", Type: engine.Bool, Help: "For a read, omit the custom metadata, as when you wrap the response for someone else."},
				onlyKeyField(),
				{Name: "data", Type: engine.Object, Help: "The secret, as a JSON object. PATCH merges this object into the current version (RFC 7396)."},
				{Name: "options", Type: engine.Object, Help: `If "cas" is set, the write succeeds only if "cas" equals the current version number. If "cas" is 0, the write succeeds only if the secret has no versions.`}},
			Answers: engine.Answers{engine.Read: Secret{}, engine.Update: Written{}, engine.Patch: Written{}, engine.Delete: engine.Nothing{}, engine.List: engine.Never{}},
			Exists:  exists,
			Read:    readData, Write: writeData, Patch: patchData, Delete: deleteLatest, List: misplaced,
		},
		{Path: "delete/{path...}", Help: "Mark versions as deleted.", Fields: versions, Answers: nothing, Write: deleteVersions},
		{Path: "undelete/{path...}", Help: "Restore deleted versions.", Fields: versions, Answers: nothing, Write: undeleteVersions},
		{Path: "destroy/{path...}", Help: "Permanently remove the data of the given versions.", Fields: versions, Answers: nothing, Write: destroyVersions},
		{
			Path: "metadata/{path...}", Help: "A secret's settings and versions. LIST returns the secrets in a folder. SCAN also returns the secrets in subfolders.",
			Fields: []engine.Field{{Name: "path", Type: engine.String, Help: "Path of the secret, or of the folder to list."},
				maxVersions, casRequired,
				{Name: "delete_version_after", Type: engine.Duration, Help: "Delete versions this long after they are written, or sooner if the mount's delete_version_after is shorter."},
				{Name: "rotate_after", Type: engine.Duration, Help: "Report the secret as due for rotation when its current version reaches this age. 0 clears the setting."},
				{Name: "expires_at", Type: engine.String, Help: "Date or RFC 3339 time from which the secret is reported as expired. An expired secret can still be read. An empty value clears the setting."},
				{Name: "custom_metadata", Type: engine.StringMap, Help: "Up to 64 key-value pairs of your choice. The values are strings."},
				{Name: "exclude_deleted", Type: engine.Bool, Help: "For LIST and SCAN, omit secrets whose current version is deleted."},
				{Name: "after", Type: engine.String, Help: "For LIST and SCAN, return only the names after this one."},
				{Name: "limit", Type: engine.Int, Help: "For LIST and SCAN, the maximum number of names to return."}},
			Answers: engine.Answers{engine.Read: Metadata{}, engine.List: engine.Keys{}, engine.Scan: engine.Keys{}, engine.Update: engine.Nothing{}, engine.Patch: engine.Nothing{}, engine.Delete: engine.Nothing{}},
			Exists:  exists,
			Read:    readMetadata, Write: writeMetadata, Patch: patchMetadata, Delete: deleteMetadata, List: listMetadata, Scan: scanMetadata,
		},
		{
			Path: "subkeys/{path...}", Help: "The keys of a secret, without its values.",
			Fields:  []engine.Field{path, version, {Name: "depth", Type: engine.Int, Help: "Number of nesting levels to return. 0 returns all levels."}},
			Answers: engine.Answers{engine.Read: Subkeys{}},
			Read:    readSubkeys,
		},
		{Path: "{path...}", Help: "A path that matches no KV version 2 endpoint. Requests to it fail.", FreeForm: true, Answers: never, Read: misplaced, Write: misplaced, Patch: misplaced, Delete: misplaced, List: misplaced, Scan: misplaced},
	}
}

// misplaced responds to a path that version 2 does not have. Clients match the warning's first words to detect version 2.
func misplaced(_ context.Context, req *engine.Request) (*engine.Response, error) {
	prefix, command := "data/", "get"
	switch req.Operation {
	case engine.List, engine.Scan:
		prefix, command = "metadata/", "list"
	case engine.Create, engine.Update:
		command = "put"
	case engine.Patch, engine.Delete:
		command = string(req.Operation)
	}
	warning := fmt.Sprintf("Invalid path for a versioned K/V secrets engine: send this request to %s%sPATH, or run 'vault kv %s'.", req.Mount.Path, prefix, command)
	return &engine.Response{Missing: true, Warnings: []string{warning}}, nil
}

// config is what a mount says for all its secrets.
type config struct {
	MaxVersions uint32        `json:"max_versions"`
	CASRequired bool          `json:"cas_required"`
	DeleteAfter time.Duration `json:"delete_version_after"` // nanoseconds; negative: never
}

func loadConfig(ctx context.Context, v storage.View) (config, error) {
	var c config
	_, err := storage.GetJSON(ctx, v, configKey, &c)
	if err != nil {
		return c, fmt.Errorf("kv: read configuration: %w", err)
	}
	return c, nil
}

// keep is how many versions r may have.
func (c config) keep(r *record) uint64 {
	switch {
	case r.maxVersions > 0:
		return uint64(r.maxVersions)
	case c.MaxVersions > 0:
		return uint64(c.MaxVersions)
	}
	return defaultMaxVersions
}

// deletion is when a version of r written at now is deleted; 0 is never.
func (c config) deletion(r *record, now int64) int64 {
	after := r.deleteAfter
	if after == 0 || (c.DeleteAfter > 0 && c.DeleteAfter < after) {
		after = c.DeleteAfter
	}
	if c.DeleteAfter < 0 || after <= 0 {
		return 0
	}
	if end := now + int64(after); end > now {
		return end
	}
	return 1<<63 - 1 // 2262, the end of Unix nanoseconds
}

func readConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := loadConfig(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: Settings{c.MaxVersions, c.CASRequired, c.DeleteAfter.String()}}, nil
}

func writeConfig(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	c, err := loadConfig(ctx, req.Storage)
	if err != nil {
		return nil, err
	}
	d := req.Data
	if d.Has("max_versions") {
		if c.MaxVersions, err = maxVersions(d); err != nil {
			return nil, err
		}
	}
	if d.Has("cas_required") {
		c.CASRequired = d.Bool("cas_required")
	}
	if d.Has("delete_version_after") {
		s, negative := strings.CutPrefix(strings.TrimSpace(d.String("delete_version_after")), "-")
		if c.DeleteAfter, err = engine.ParseDuration(s); err != nil {
			return nil, engine.Invalidf("delete_version_after: %v", err)
		}
		if negative {
			c.DeleteAfter = -c.DeleteAfter
		}
	}
	tell(req, "config-write", req.Path, nil)
	return nil, storage.PutJSON(req.Storage, configKey, c)
}

func maxVersions(d engine.Data) (uint32, error) {
	n := d.Int("max_versions")
	if n < 0 || n > mostVersions {
		return 0, engine.Invalidf("max_versions must be between 0 and %d", mostVersions)
	}
	return uint32(n), nil
}

// secret is a record and its place in a request's transaction.
type secret struct {
	record
	view  storage.View
	path  string
	found bool
	// plain is set if the stored value is still that of version 1, and the time of the mount's upgrade is known.
	plain          bool
	storageVersion uint64
}

// open loads the secret that req names; found says whether it is there.
func open(ctx context.Context, req *engine.Request) (secret, error) {
	return openPath(ctx, req, req.Data.String("path"))
}

func openPath(ctx context.Context, req *engine.Request, path string) (secret, error) {
	s := secret{view: req.Storage, path: path}
	e, err := get(ctx, s.view, secretPrefix+s.path)
	if err != nil || !e.Exists() {
		return s, err
	}
	s.found, s.storageVersion = true, e.Version
	s.record, err = decodeRecord(e.Value)
	if at := req.Mount.Upgraded; err == nil && e.Value[0] == '{' && at != 0 {
		s.plain, s.created, s.updated = true, at, at
		s.set(1, version{created: at})
	}
	return s, err
}

// save writes the record as of now; the time of its change never goes back.
func (s *secret) save(now int64) {
	s.updated = max(now, s.updated)
	if !s.found {
		s.created = s.updated
	}
	if s.plain {
		s.view.Put(authorsPrefix+s.path, upgradeAuthors(s.created).encode())
	}
	s.view.Put(secretPrefix+s.path, s.encode())
}

func (s *secret) versionKey(n uint64) string {
	return versionPrefix + s.path + "/" + strconv.FormatUint(n, 10)
}

// load returns the data of version n, which is kept and not destroyed.
func (s *secret) load(ctx context.Context, n uint64) ([]byte, error) {
	if n == s.current {
		return s.data, nil
	}
	e, err := get(ctx, s.view, s.versionKey(n))
	if err != nil || e.Exists() {
		return e.Value, err
	}
	// Another request may have forgotten or destroyed the version since the
	// record was read: then this is a conflict, and else a fault.
	if _, err := s.view.Version(ctx, secretPrefix+s.path); err != nil {
		return nil, fmt.Errorf("kv: read version %d: %w", n, err)
	}
	return nil, errCorrupt
}

// add makes data the next version and puts the one it replaces in its own place.
func (s *secret) add(c config, data []byte) version { return s.addKeeping(c, data, c.keep(&s.record)) }

// addKeeping is add, and removes all but the last keep versions.
func (s *secret) addKeeping(c config, data []byte, keep uint64) version {
	// A clock that was set back does not make a version older than the one
	// before it.
	now := time.Now().UnixNano()
	last, had := s.version(s.current)
	if had && last.created >= now {
		now = last.created + 1
	}
	v := version{created: now, deletion: c.deletion(&s.record, now)}
	first, replaced, old := s.first(), s.current, s.history
	previous := s.data
	s.record.add(v, data, keep)
	for n := first; n < s.first() && n < replaced; n++ {
		if !old.at(int(n - first)).destroyed {
			s.view.Delete(s.versionKey(n))
		}
	}
	if had && !last.destroyed && replaced >= s.first() {
		s.view.Put(s.versionKey(replaced), previous)
	}
	s.save(now)
	return v
}
