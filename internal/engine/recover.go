package engine

import (
	"context"
	"crypto/subtle"
	"encoding/json"
)

// Recover is the capability, and the operation in the audit log, of a write that takes its value from a loaded snapshot.
// The handler sees it as Create or Update.
const Recover Operation = "recover"

// Recoverer is implemented by an engine whose data can be read in a loaded snapshot, and recovered from it (ADR 34).
type Recoverer interface {
	// Recoveries lists, by Route.Path, the routes that may be read and listed in a snapshot.
	// Their handlers must have no effect, and issue no credentials.
	Recoveries() map[string]Recovery
}

// Recovery describes how a route is recovered. With the zero value it can only be read.
type Recovery struct {
	// Recover copies the source to req.Storage. Like a Handler, it may run more than once.
	Recover func(ctx context.Context, req *Request, from Source) (Recovered, error)
	Copies  bool     // the source may be another path of the route
	Fields  []string // the route's fields that the body may contain
}

// Source is a request for the path to recover from. Its Storage is the snapshot.
type Source struct {
	*Request
	Copy         bool // the path differs from the target's
	KeepExisting bool // a live value is not replaced
	// Unreadable means that the caller may not read the target. The result must then not depend on whether the values are
	// equal, because that would confirm a guess.
	Unreadable bool

	// Compared, if set, receives the JSON forms that Compare was given. live is nil if there is no live value.
	Compared func(live, old []byte)
}

// Recovered is the result of a recovery.
type Recovered struct {
	Outcome  Outcome  `json:"outcome"`
	Version  uint64   `json:"version,omitempty"` // of a KV 2 secret: the live version that has the value
	Warnings []string `json:"-"`

	// AlreadyRecovered means that an earlier recovery wrote the live value. The server sets it, and only in a dry run.
	AlreadyRecovered bool `json:"already_recovered,omitempty"`
	// NotCompared means that there is a live value, which may equal the snapshot's: see Source.Unreadable.
	NotCompared bool `json:"not_compared,omitempty"`
}

// Outcome says what a recovery did.
type Outcome string

// The outcomes.
const (
	Created   Outcome = "created"
	Updated   Outcome = "updated"
	Unchanged Outcome = "unchanged" // the live value equals the snapshot's
	Skipped   Outcome = "skipped"   // because of Source.KeepExisting
)

// Writes reports whether the live data changes.
func (r Recovered) Writes() bool { return r.Outcome == Created || r.Outcome == Updated }

// NothingToRecover prefixes every error for a path that the snapshot lacks. It is part of the API: clients match it.
const NothingToRecover = "nothing to recover: "

// ErrNothingToRecover means that the snapshot has no value at the path.
var ErrNothingToRecover = Invalidf(NothingToRecover + "the snapshot has no value at this path. " +
	"Check the path by listing its folder in the snapshot, or load an earlier snapshot")

// Compare returns the outcome of replacing live with old, by comparing their JSON. live is ignored unless exists is set.
func (s Source) Compare(exists bool, live, old any) (Recovered, error) {
	oldJSON, err := json.Marshal(old)
	if err != nil {
		return Recovered{}, err
	}
	var liveJSON []byte
	if exists {
		liveJSON, err = json.Marshal(live)
		if err != nil {
			return Recovered{}, err
		}
	}

	if s.Compared != nil {
		s.Compared(liveJSON, oldJSON)
	}

	switch {
	case !exists:
		return Recovered{Outcome: Created}, nil
	case !s.Unreadable && subtle.ConstantTimeCompare(liveJSON, oldJSON) == 1:
		return Recovered{Outcome: Unchanged}, nil
	case s.KeepExisting:
		return Recovered{Outcome: Skipped, NotCompared: s.Unreadable}, nil
	}
	return Recovered{Outcome: Updated, NotCompared: s.Unreadable}, nil
}

// CopyEntry recovers a self-contained record by copying sourceKey in the snapshot to key.
func (s Source) CopyEntry(ctx context.Context, sourceKey string, req *Request, key string) (Recovered, error) {
	old, err := s.Storage.Get(ctx, sourceKey)
	if err != nil {
		return Recovered{}, err
	}
	if !old.Exists() {
		return Recovered{}, ErrNothingToRecover
	}

	live, err := req.Storage.Get(ctx, key)
	if err != nil {
		return Recovered{}, err
	}

	result, err := s.Compare(live.Exists(), live.Value, old.Value)
	if result.Writes() {
		req.Storage.Put(key, old.Value)
	}
	return result, err
}

// RecoverEntry returns the Recovery for self-contained records whose key is folder plus the path parameter param.
func RecoverEntry(folder, param string) Recovery {
	return Recovery{Recover: func(ctx context.Context, req *Request, from Source) (Recovered, error) {
		return from.CopyEntry(ctx, folder+from.Data.String(param), req, folder+req.Data.String(param))
	}}
}
