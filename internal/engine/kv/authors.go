package kv

import (
	"context"
	"encoding/binary"
	"encoding/json"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
)

// authorsPrefix: a/<path> records who changed the secret.
const authorsPrefix = "a/"

const (
	formatAuthors = 1
	maxAuthors    = 32 << 10 // bytes per record; the oldest entries are evicted
	maxActor      = 256      // bytes of a display name
)

// Entry kinds. Each entry refers to a timestamp in the secret's record. In old data, that record may have changed alone.
// A stale entry then matches nothing, instead of blaming the wrong client.
const (
	createdBy = 'c' // the version with this created_time
	deletedBy = 'd' // the versions with this deletion_time
	updatedBy = 'u' // the secret, while its current version has this created_time; defaults to that version's creator
	upgraded  = 'o' // the secret with this created_time was upgraded from version 1; it has no author
)

type authorEntry struct {
	kind   byte
	at     int64
	author []byte // an Author as JSON
}

// authors are the entries of a secret, oldest first.
type authors []authorEntry

// decodeAuthors reads a stored record. The entries share b's memory.
func decodeAuthors(b []byte) (authors, error) {
	if len(b) == 0 || b[0] != formatAuthors {
		return nil, errCorrupt
	}

	all := make(authors, 0, defaultMaxVersions+2)
	var previous []byte
	for b = b[1:]; len(b) > 0; {
		const headerSize = 1 + 8 + 2 // kind, time, length of the author
		if len(b) < headerSize {
			return nil, errCorrupt
		}
		end := headerSize + int(binary.BigEndian.Uint16(b[9:]))
		if end > len(b) {
			return nil, errCorrupt
		}

		if end > headerSize { // an empty author repeats the previous one
			previous = b[headerSize:end]
		}
		all = append(all, authorEntry{kind: b[0], at: int64(binary.BigEndian.Uint64(b[1:])), author: previous})
		b = b[end:]
	}
	return all, nil
}

// encode writes an author once for each run of entries, since one client usually writes all versions.
func (all authors) encode() []byte {
	b := append(make([]byte, 0, 384), formatAuthors)
	var previous []byte
	for _, e := range all {
		author := e.author
		if string(author) == string(previous) {
			author = nil
		}
		previous = e.author

		b = append(b, e.kind)
		b = binary.BigEndian.AppendUint64(b, uint64(e.at))
		b = binary.BigEndian.AppendUint16(b, uint16(len(author)))
		b = append(b, author...)
	}

	if len(b) > maxAuthors && len(all) > 1 {
		oldestQuarter := (len(all) + 3) / 4
		return all[oldestQuarter:].encode()
	}
	return b
}

// index is the position of the latest entry of a kind at a time, or -1.
func (all authors) index(kind byte, at int64) int {
	for i, e := range slices.Backward(all) {
		if e.kind == kind && e.at == at {
			return i
		}
	}
	return -1
}

// appendAuthor appends the author of an entry, or null.
func (all authors) appendAuthor(b []byte, kind byte, at int64) []byte {
	if i := all.index(kind, at); i >= 0 && len(all[i].author) > 0 {
		return append(b, all[i].author...)
	}
	return append(b, "null"...)
}

// appendLast appends the author of the latest change to r's versions, or null.
func (all authors) appendLast(b []byte, r *record) []byte {
	current, _ := r.version(r.current)
	if all.index(updatedBy, current.created) >= 0 {
		return all.appendAuthor(b, updatedBy, current.created)
	}
	return all.appendAuthor(b, createdBy, current.created)
}

// prune removes the entries that no longer match anything in r.
func (all authors) prune(r *record) authors {
	current, _ := r.version(r.current)
	oldest, _ := r.version(r.first())

	return slices.DeleteFunc(all, func(e authorEntry) bool {
		switch e.kind {
		case createdBy:
			return e.at < oldest.created
		case updatedBy:
			return e.at != current.created
		case upgraded:
			return e.at != r.created || r.first() > 1
		}

		// A deletedBy entry is kept while a version has its deletion time.
		for i := range r.history.len() {
			if r.history.at(i).deletion == e.at {
				return false
			}
		}
		return true
	})
}

// upgradeAuthors are the entries of a secret that became version 1 when its mount was upgraded.
func upgradeAuthors(at int64) authors {
	author := Author{Actor: "kv_upgrade", Operation: "upgrade"}
	return authors{
		{kind: upgraded, at: at},
		{kind: createdBy, at: at, author: author.encode()},
	}
}

func (s *secret) loadAuthors(ctx context.Context) (authors, error) {
	if s.plain {
		return upgradeAuthors(s.created), nil
	}
	if !s.found { // in old data, the record may have outlived its secret
		return nil, nil
	}

	e, err := get(ctx, s.view, authorsPrefix+s.path)
	if err != nil {
		return nil, err
	}
	if !e.Exists() {
		return nil, nil
	}
	return decodeAuthors(e.Value)
}

// recordAuthor records the caller as the author of a change that s has saved. Each of kinds gets an entry.
func (s *secret) recordAuthor(ctx context.Context, req *engine.Request, operation string, now int64, kinds ...byte) error {
	all, err := s.loadAuthors(ctx)
	if err != nil {
		return err
	}

	author := Author{
		Actor:     req.Caller.DisplayName,
		ClientID:  req.Caller.ClientID(req.Namespace),
		EntityID:  req.Caller.EntityID,
		Operation: operation,
	}.encode()
	for _, kind := range kinds {
		at := now
		if kind == updatedBy {
			current, _ := s.version(s.current)
			at = current.created
			all = slices.DeleteFunc(all, func(e authorEntry) bool { return e.kind == updatedBy })
		}
		all = append(all, authorEntry{kind, at, author})
	}

	s.view.Put(authorsPrefix+s.path, all.prune(&s.record).encode())
	return nil
}

func (a Author) encode() []byte {
	for _, s := range []*string{&a.Actor, &a.ClientID, &a.EntityID, &a.Operation} {
		*s = (*s)[:min(len(*s), maxActor)]
	}
	b, _ := json.Marshal(a) // strings always encode
	return b
}
