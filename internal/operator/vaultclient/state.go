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

	// A Vault Enterprise standby returns 412 until it has reached the requested index. The request is retried after 0.2, 0.4, … seconds,
	// 4.2 in total.
	behindRepeats = 6
	behindPause   = 200 * time.Millisecond

	// stateGrace is how long requests still send an index after its stream has closed. It covers the retries of one request.
	stateGrace = 5 * time.Second
)

// seenState is the index of the latest event. Requests send it, so that a standby cannot return older data. It is safe for concurrent use.
type seenState struct{ index atomic.Pointer[string] }

// recordIndex stores an event's index, and returns it for expireIndex. It returns nil if index is not a valid header value.
func (s *seenState) recordIndex(index string) *string {
	isInvalid := func(r rune) bool { return r <= ' ' || r > '~' }
	if index == "" || len(index) > maxIndex || strings.ContainsFunc(index, isInvalid) {
		return nil
	}

	s.index.Store(&index)
	return &index
}

// expireIndex drops the last index of a closed stream, unless a later event replaces it.
// A server that was restored from a snapshot has a lower index, and would refuse every request with the old one.
func (s *seenState) expireIndex(last *string) {
	if last != nil {
		time.AfterFunc(stateGrace, func() { s.index.CompareAndSwap(last, nil) })
	}
}

func (s *seenState) setIndexHeader(request *vault.Request) {
	if index := s.index.Load(); index != nil {
		request.Headers.Set(indexHeader, *index)
	}
}

// isBehind is the retry policy: it retries only a lagging standby's 412. The reconcilers retry everything else with backoff, so retries
// here would only block their workers.
func isBehind(_ context.Context, response *http.Response, err error) (bool, error) {
	return err == nil && response.StatusCode == http.StatusPreconditionFailed, nil
}
