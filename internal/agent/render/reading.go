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

// Unread is the error of a secret that could not be read.
type Unread struct {
	Path string
	Err  error
}

func (u *Unread) Error() string { return u.Path + ": " + u.Err.Error() }
func (u *Unread) Unwrap() error { return u.Err }

// Reading is some secrets that the store keeps current for one reader.
type Reading struct {
	store   *Store
	reader  *reader
	queries []query
}

// Read begins to read secrets.
func (s *Store) Read(requests []Request) *Reading {
	r := &Reading{store: s, reader: &reader{wake: make(chan struct{}, 1)}}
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

// Tried receives after each try to read one of the secrets.
func (r *Reading) Tried() <-chan struct{} { return r.reader.wake }

// Secrets are the latest answers, in the order of the requests. whole is false while one has never been there. The error is that of a last try.
func (r *Reading) Secrets() (secrets []*api.Secret, whole bool, err error) {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	whole = true
	for _, q := range r.queries {
		from := r.store.sources[q.key()]
		secret, there := from.value.(*api.Secret)
		secrets = append(secrets, secret)
		whole = whole && there
		if from.fault != nil && err == nil {
			err = &Unread{q.path, from.fault}
		}
	}
	return secrets, whole, err
}

// Again reads everything once more that has no lease, and returns when that is done, whatever came of it.
func (r *Reading) Again(ctx context.Context) error {
	before := r.tries()
	r.store.Wake("")
	for {
		waiting := false
		for key, tries := range r.tries() {
			waiting = waiting || tries == before[key]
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

// tries counts the tries to read what has no lease.
func (r *Reading) tries() map[string]int {
	r.store.mu.Lock()
	defer r.store.mu.Unlock()
	count := map[string]int{}
	for _, q := range r.queries {
		if from := r.store.sources[q.key()]; from.kind == read && from.lease == "" {
			count[q.key()] = from.tries
		}
	}
	return count
}
