package vaultclient

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"time"

	vault "github.com/hashicorp/vault/api"
)

const (
	indexHeader = "X-Vault-Index"
	maxIndex    = 1 << 10 // bytes

	// A standby of Vault Enterprise answers 412 while it lacks the state that a request names. The request is repeated
	// after 0.2, 0.4, … seconds, 4.2 in all.
	behindRepeats = 6
	behindPause   = 200 * time.Millisecond

	// stateGrace is how long requests still name a state after its stream has ended. It covers the repeats of one request.
	stateGrace = 5 * time.Second
)

// seenState is the latest state of a server that an event told of. Requests name it, so that no standby answers from
// before the event. Safe for concurrent use.
type seenState struct{ index atomic.Pointer[string] }

// saw notes the state of an event, and returns it for expire. It returns nil if index cannot be a header's value.
func (s *seenState) saw(index string) *string {
	if index == "" || len(index) > maxIndex || strings.ContainsFunc(index, func(r rune) bool { return r <= ' ' || r > '~' }) {
		return nil
	}
	s.index.Store(&index)
	return &index
}

// expire drops the last state of a stream that has ended, unless a later event replaces it. The next server may have been
// restored from a snapshot: its index starts again, and it would refuse every request that names the old one.
func (s *seenState) expire(last *string) {
	if last != nil {
		time.AfterFunc(stateGrace, func() { s.index.CompareAndSwap(last, nil) })
	}
}

func (s *seenState) ask(request *vault.Request) {
	if index := s.index.Load(); index != nil {
		request.Headers.Set(indexHeader, *index)
	}
}

// isBehind has a request repeated that a standby could not answer yet. All else the reconcilers repeat, with backoff: a
// client that does so too would only keep their workers waiting.
func isBehind(_ context.Context, response *http.Response, err error) (bool, error) {
	return err == nil && response.StatusCode == http.StatusPreconditionFailed, nil
}
