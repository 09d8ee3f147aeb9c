package render

import (
	"context"

	"github.com/hashicorp/vault/api"
)

// Request is a secret that is read as it is, without a template.
type Request struct {
	Path  string // of the API, with the query of a URL, maybe
	Write bool   // it is the answer to a write
	Body  map[string]any
}

// ReadError is the error of a secret that could not be read.
type ReadError struct {
	Path string
	Err  error
}

func (u *ReadError) Error() string { return u.Path + ": " + u.Err.Error() }
func (u *ReadError) Unwrap() error { return u.Err }

// Subscription is some secrets that the store keeps current for one reader.
type Subscription struct {
	store   *Store
	reader  *reader
	queries []query
}

// Subscribe begins to read secrets.
func (s *Store) Subscribe(requests []Request) *Subscription {
	r := &Subscription{store: s, reader: &reader{wake: make(chan struct{}, 1)}}
	for _, request := range requests {
		q := query{path: request.Path, body: request.Body}
		if request.Write {
			q.kind = write
		}
		r.queries = append(r.queries, q)
		s.get(q, r.reader)
	}
	return r
}

// Attempted receives after each try to read one of the secrets.
func (r *Subscription) Attempted() <-chan struct{} { return r.reader.wake }

// Secrets are the latest answers, in the order of the requests. whole is false while one has never been there. The error is that of a last try.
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

// Refresh reads everything once more that has no lease, and returns when that is done, whatever came of it.
func (r *Subscription) Refresh(ctx context.Context) error {
	before := r.attemptCounts()
	r.store.Wake("")
	for {
		waiting := false
		for key, attempts := range r.attemptCounts() {
			waiting = waiting || attempts == before[key]
		}
		if !waiting {
			return nil
		}
		select {
		case <-r.reader.wake:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// attemptCounts counts the attemptCounts to read what has no lease.
func (r *Subscription) attemptCounts() map[string]int {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	count := map[string]int{}
	for _, q := range r.queries {
		if src := r.store.sources[q.key()]; src.kind == read && src.leaseID == "" {
			count[q.key()] = src.attempts
		}
	}
	return count
}
