package render

import (
	"context"

	"github.com/hashicorp/vault/api"
)

// Request describes a secret to read directly, without a template.
type Request struct {
	Path  string // API path, which may include a URL query string
	Write bool   // get the secret with a write request instead of a read
	Body  map[string]any
}

type ReadError struct {
	Path string
	Err  error
}

func (u *ReadError) Error() string { return u.Path + ": " + u.Err.Error() }
func (u *ReadError) Unwrap() error { return u.Err }

// Subscription is a set of secrets that the store keeps up to date for one reader.
type Subscription struct {
	store   *Store
	reader  *reader
	queries []query
}

// Subscribe starts reading the requested secrets.
func (s *Store) Subscribe(requests []Request) *Subscription {
	var queries []query
	for _, request := range requests {
		q := query{path: request.Path, body: request.Body}
		if request.Write {
			q.kind = write
		}
		queries = append(queries, q)
	}
	return s.subscribe(queries)
}

func (s *Store) subscribe(queries []query) *Subscription {
	r := &Subscription{store: s, reader: &reader{wake: make(chan struct{}, 1)}, queries: queries}
	for _, q := range queries {
		s.get(q, r.reader)
	}
	return r
}

// Attempted returns a channel that is notified after each attempt to read any of the subscription's secrets.
func (r *Subscription) Attempted() <-chan struct{} { return r.reader.wake }

// Secrets returns the latest responses, in the order of the requests. complete is false until every secret has been read once.
// err is set if the latest attempt for any secret failed.
func (r *Subscription) Secrets() (secrets []*api.Secret, complete bool, err error) {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()

	complete = true
	for _, q := range r.queries {
		src := r.store.sources[q.key()]
		secret, ok := src.value.(*api.Secret)
		secrets = append(secrets, secret)
		complete = complete && ok
		if src.lastErr != nil && err == nil {
			err = &ReadError{q.path, src.lastErr}
		}
	}
	return secrets, complete, err
}

// Latest returns the latest response for a path, or nil, and the error of the latest attempt. The pointer changes only with the content.
func (r *Subscription) Latest(path string) (*api.Secret, error) {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()

	src := r.store.sources[query{path: path}.key()]
	secret, _ := src.value.(*api.Secret)
	return secret, src.lastErr
}

// Refresh rereads all non-leased secrets. It returns once it has tried to read each secret, successfully or not.
// A read that is already in flight does not count, because it may return a value from before the call.
func (r *Subscription) Refresh(ctx context.Context) error {
	wanted := r.nextAttempts()
	r.store.Wake("")

	for !r.hasAttempted(wanted) {
		select {
		case <-r.reader.wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// nextAttempts returns, for each secret that is read, the number of the first attempt that has not started yet.
func (r *Subscription) nextAttempts() map[*source]int {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()

	next := map[*source]int{}
	for _, q := range r.queries {
		src := r.store.sources[q.key()]
		if src.kind != read {
			continue
		}

		next[src] = src.attempts + 1
		if src.fetching {
			next[src]++
		}
	}
	return next
}

// hasAttempted reports whether the wanted attempts have finished. It ignores leased secrets, which Wake does not reread.
func (r *Subscription) hasAttempted(wanted map[*source]int) bool {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()

	for src, attempt := range wanted {
		if src.lease.ID == "" && src.attempts < attempt {
			return false
		}
	}
	return true
}
