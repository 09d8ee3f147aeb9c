package kv

import (
	"crypto/sha256"
	"time"
)

// Summary describes a stored secret to a reader of snapshots. It does not contain the secret's data.
type Summary struct {
	Version   uint64    // the current one; 0 for a secret that was written as KV 1, or that has only metadata
	Updated   time.Time // of any change; zero if unknown
	Deleted   bool      // a request has deleted or destroyed the current version
	ValueHash [sha256.Size]byte
}

// Summarize decodes the stored value of s/<path>.
func Summarize(stored []byte) (Summary, error) {
	r, err := decodeRecord(stored)
	if err != nil {
		return Summary{}, err
	}

	s := Summary{ValueHash: sha256.Sum256(r.data)}
	if stored[0] != formatV2 {
		return s, nil
	}

	current, _ := r.version(r.current)
	s.Version = r.current
	s.Deleted = current.destroyed || current.isDeleted
	if r.updated != 0 {
		s.Updated = time.Unix(0, r.updated).UTC()
	}
	return s, nil
}
