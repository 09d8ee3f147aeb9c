package kv

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/vaultstorage"
)

// compactData strips whitespace from a JSON object. It rejects other values, oversized data and invalid UTF-8.
func compactData(data []byte) ([]byte, error) {
	var out bytes.Buffer
	if err := json.Compact(&out, data); err != nil || out.Len() == 0 || out.Bytes()[0] != '{' {
		return nil, engine.Invalidf("the stored data is not a JSON object")
	}
	return checkData(out.Bytes())
}

// Import implements mountimport.Importer. Each record contains a secret's data, and is stored under the secret's path.
func (plain) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	return importPlain(ctx, from, into, func(string) bool { return false })
}

func importPlain(ctx context.Context, from mountimport.Source, into mountimport.Target, skip func(key string) bool) error {
	for path, err := range from.Keys("") {
		if err != nil {
			return err
		}
		if skip(path) {
			continue
		}

		value, err := from.Get(path)
		if err != nil {
			return err
		}
		data, err := compactData(value)
		if err != nil {
			into.ReportLoss(path, err.Error())
			continue
		}
		if err := checkPath(path); err != nil {
			into.ReportLoss(path, err.Error())
			continue
		}

		if err := putImported(ctx, into, secretPrefix+path, data); err != nil {
			return err
		}
	}
	return nil
}

func putImported(ctx context.Context, into mountimport.Target, key string, value []byte) error {
	return into.Do(ctx, func(_ context.Context, req *engine.Request) error {
		req.Storage.Put(key, value)
		return nil
	})
}

// Import implements mountimport.Importer. A secret's metadata record has an encrypted key, so the path comes from its value.
// Each version's data is a separate record, keyed by a hash of the path and version.
func (versioned) Import(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	prefix := from.BackendUUID() + "/"
	salt, err := from.Get(prefix + "salt")
	if err != nil {
		return err
	}
	for _, known := range []string{"policy/metadata", "archive/metadata"} {
		if err := from.Skip(prefix + known); err != nil {
			return err
		}
	}

	if err := importUnconverted(ctx, from, into, prefix); err != nil {
		return err
	}
	c, err := importConfig(ctx, from, into, prefix+"config")
	if err != nil {
		return err
	}

	for key, err := range from.Keys(prefix + "metadata/") {
		if err != nil {
			return err
		}
		value, err := from.Get(key)
		if err != nil {
			return err
		}
		s, err := parseOldSecret(value)
		if err != nil {
			return fmt.Errorf("kv: read the metadata at %s: %w", key, err)
		}

		if s.maxVersions > 0 && s.maxVersions < c.MaxVersions {
			s.maxVersions = c.MaxVersions
			into.Note("metadata/"+s.path, mountimport.RaisedMaxVersions)
		}

		s.versionKey = func(n uint64) string {
			sum := sha256.Sum256(fmt.Appendf(nil, "%s%s|%d", salt, s.path, n))
			name := hex.EncodeToString(sum[:])
			return prefix + "versions/" + name[:3] + "/" + name[3:]
		}
		if err := s.store(ctx, from, into); err != nil {
			return err
		}
	}

	return from.Skip(prefix + "versions/") // any remaining version data has no metadata, so Vault could not read it either
}

// importUnconverted imports the version 1 secrets that an unfinished upgrade left.
// It runs first, so that a secret's version 2 copy overwrites its version 1 copy.
func importUnconverted(ctx context.Context, from mountimport.Source, into mountimport.Target, prefix string) error {
	value, err := from.Get(prefix + "upgrading")
	if err != nil {
		return err
	}

	const doneField = 2
	done := false
	err = mountimport.EachField(value, func(f mountimport.Field) error {
		if f.ID == doneField && f.Number != 0 {
			done = true
		}
		return nil
	})
	if err != nil {
		return err
	}
	if done {
		return nil
	}

	return importPlain(ctx, from, into, func(key string) bool { return strings.HasPrefix(key, prefix) })
}

// metadataCASField is the field number of OpenBao's metadata_cas_required, in the mount's configuration and in a secret's metadata.
// Protocol Buffers omits the field if it is false.
const metadataCASField = 400

const metadataCASLoss = "imported without metadata_cas_required, which is not supported: metadata can be updated without check-and-set"

func importConfig(ctx context.Context, from mountimport.Source, into mountimport.Target, key string) (c config, err error) {
	value, err := from.Get(key)
	if err != nil {
		return c, err
	}
	if value == nil {
		return c, nil
	}

	err = mountimport.EachField(value, func(f mountimport.Field) (err error) {
		switch f.ID {
		case 1:
			c.MaxVersions = uint32(min(f.Number, mostVersions))
		case 2:
			c.CASRequired = f.Number != 0
		case 3:
			var after int64
			after, err = f.Nanoseconds()
			c.DeleteAfter = time.Duration(after)
		case metadataCASField:
			into.ReportLoss("config", metadataCASLoss)
		}
		return err
	})
	if err != nil {
		return c, err
	}

	return c, into.Do(ctx, func(_ context.Context, req *engine.Request) error {
		return storage.PutJSON(req.Storage, configKey, c)
	})
}

// oldSecret is a secret as the old server stores it.
type oldSecret struct {
	record
	path        string
	versions    map[uint64]version
	authors     authors
	upgraded    bool                  // oldest_version is 1
	metadataCAS bool                  // metadata_cas_required is set
	lastAuthor  []byte                // last_updated_by
	versionKey  func(n uint64) string // returns the storage key of version n's data
}

func parseOldSecret(b []byte) (*oldSecret, error) {
	s := &oldSecret{versions: map[uint64]version{}}
	custom := map[string]string{}
	err := mountimport.EachField(b, func(f mountimport.Field) (err error) {
		switch f.ID {
		case 1:
			s.path = string(f.Bytes)
		case 2:
			var n uint64
			var v version
			n, v, err = s.readVersion(f.Bytes)
			s.versions[n] = v
		case 3:
			s.current = f.Number
		case 4:
			s.upgraded = f.Number == 1
		case 5:
			s.created, err = f.Nanoseconds()
		case 6:
			s.updated, err = f.Nanoseconds()
		case 7:
			s.maxVersions = uint32(min(f.Number, mostVersions))
		case 8:
			s.casRequired = f.Number != 0
		case 9:
			var after int64
			after, err = f.Nanoseconds()
			s.deleteAfter = time.Duration(after)
		case 10:
			var name, value string
			name, value, err = f.MapEntry()
			custom[name] = value
		case 11: // last_updated_by in Vault; in OpenBao this field is a number, which is ignored
			s.lastAuthor, err = readAuthor(f.Bytes)
		case metadataCASField:
			s.metadataCAS = true
		}
		return err
	})
	if err != nil {
		return s, err
	}

	if len(custom) > 0 {
		s.custom, err = json.Marshal(custom)
	}
	return s, err
}

// readAuthor converts an author record to JSON. It returns nil for an empty record.
func readAuthor(b []byte) ([]byte, error) {
	var a Author
	fields := []*string{&a.Actor, &a.Operation, &a.EntityID, &a.ClientID} // by field number, from 1
	err := mountimport.EachField(b, func(f mountimport.Field) error {
		if f.ID <= len(fields) {
			*fields[f.ID-1] = string(f.Bytes)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	if a == (Author{}) {
		return nil, nil
	}
	return a.encode(), nil
}

// readVersion parses one entry of the version map, and records who created and deleted that version.
func (s *oldSecret) readVersion(b []byte) (n uint64, v version, err error) {
	var creator, deleter []byte
	readMetadata := func(f mountimport.Field) (err error) {
		switch f.ID {
		case 1:
			v.created, err = f.Nanoseconds()
		case 2:
			v.deletion, err = f.Nanoseconds()
		case 3:
			v.destroyed = f.Number != 0
		case 4:
			creator, err = readAuthor(f.Bytes)
		case 5:
			deleter, err = readAuthor(f.Bytes)
		}
		return err
	}

	const mapKeyField = 1
	err = mountimport.EachField(b, func(f mountimport.Field) error {
		if f.ID == mapKeyField {
			n = f.Number
			return nil
		}
		return mountimport.EachField(f.Bytes, readMetadata)
	})

	if creator != nil {
		s.authors = append(s.authors, authorEntry{createdBy, v.created, creator})
	}
	if deleter != nil && v.deletion != 0 {
		s.authors = append(s.authors, authorEntry{deletedBy, v.deletion, deleter})
	}
	return n, v, err
}

// firstImportable returns the start of the unbroken run of versions that ends at the current one, or current+1 if that is missing.
func (s *oldSecret) firstImportable() uint64 {
	first := s.current + 1
	for ; first > 1; first-- {
		if _, ok := s.versions[first-1]; !ok {
			break
		}
	}
	return first
}

func (s *oldSecret) store(ctx context.Context, from mountimport.Source, into mountimport.Target) error {
	if err := checkPath(s.path); err != nil {
		into.ReportLoss("data/"+s.path, err.Error())
		return s.skipVersions(from)
	}
	if s.metadataCAS {
		into.ReportLoss("metadata/"+s.path, metadataCASLoss)
	}

	first := s.firstImportable()
	for n := range s.versions {
		if n < first || n > s.current {
			into.ReportLoss("data/"+s.path+"?version="+strconv.FormatUint(n, 10),
				"not imported, because versions are missing between this version and the current one")
		}
	}

	for n := first; n <= s.current; n++ {
		v := s.versions[n]
		data, err := s.loadVersionData(from, n, &v)
		if err != nil && !isBadRecord(err) {
			return err
		}
		if err != nil {
			into.ReportLoss("data/"+s.path+"?version="+strconv.FormatUint(n, 10), err.Error())
			v.destroyed = true
		}

		s.history = v.append(s.history)
		if v.destroyed {
			data = nil
		}

		if n == s.current {
			s.data = data
		} else if data != nil {
			key := versionPrefix + s.path + "/" + strconv.FormatUint(n, 10)
			if err := putImported(ctx, into, key, data); err != nil {
				return err
			}
		}
	}

	return into.Do(ctx, func(_ context.Context, req *engine.Request) error {
		req.Storage.Put(secretPrefix+s.path, s.encode())
		if all := s.allAuthors(); len(all) > 0 {
			req.Storage.Put(authorsPrefix+s.path, all.encode())
		}
		return nil
	})
}

// isBadRecord reports whether the record itself caused err. After any other error, a second import may be able to read the record.
func isBadRecord(err error) bool {
	_, rejected := errors.AsType[*engine.Error](err)
	return rejected || errors.Is(err, vaultstorage.ErrDamaged)
}

// allAuthors must be called after s.history is complete.
func (s *oldSecret) allAuthors() authors {
	slices.SortFunc(s.authors, func(a, b authorEntry) int { return cmp.Compare(a.at, b.at) })
	if s.upgraded {
		s.authors = slices.Insert(s.authors, 0, authorEntry{kind: upgraded, at: s.created})
	}
	if current, _ := s.version(s.current); s.lastAuthor != nil {
		s.authors = append(s.authors, authorEntry{updatedBy, current.created, s.lastAuthor})
	}
	return s.authors.prune(&s.record)
}

// loadVersionData returns the data of version n, or nil if that version is destroyed.
func (s *oldSecret) loadVersionData(from mountimport.Source, n uint64, v *version) (data []byte, err error) {
	value, err := from.Get(s.versionKey(n))
	if err != nil {
		return nil, err
	}
	if v.destroyed {
		return nil, nil
	}
	if value == nil {
		return nil, engine.Invalidf("this version's data is not in the snapshot")
	}

	err = mountimport.EachField(value, func(f mountimport.Field) error {
		if f.ID == 1 {
			data = f.Bytes
		}
		return nil
	})
	if err != nil {
		return nil, err
	}

	if strings.TrimSpace(string(data)) == "null" { // older versions of Vault store empty data as null
		data = []byte("{}")
	}
	return compactData(data)
}

// skipVersions keeps the secret's version records out of the import report.
func (s *oldSecret) skipVersions(from mountimport.Source) error {
	for n := range s.versions {
		if err := from.Skip(s.versionKey(n)); err != nil {
			return err
		}
	}
	return nil
}
