package vaultclient

import (
	"context"
	"net/url"
	"sync"
	"time"

	vault "github.com/hashicorp/vault/api"
)

// sharedFor is how long an answer is there for others, who were woken by the same event or the end of the same outage.
const sharedFor = time.Second

// maxSharedBody limits a shared response, which outlives the budget of the reconciliation that read it.
const maxSharedBody = 64 << 10

type sinceKey struct{}

// Since says from when on what is read with ctx must be true: whoever was told of a change at a time need not see what is
// later, of which it will be told again.
func Since(ctx context.Context, at time.Time) context.Context {
	return context.WithValue(ctx, sinceKey{}, at)
}

// readKey is what must be the same for an answer to be shared: what a token may read is its own affair. The id alone would
// not do, as it is of what a server says: one of a tenant's own could claim another's.
type readKey struct {
	login                  LoginKey
	id                     string // LoginID
	namespace, path, query string
}

// sharedRead is a request under way, or its answer.
type sharedRead struct {
	began time.Time
	over  chan struct{}
	body  []byte // each reader parses its own; nil if it failed or is too large
}

// sharedReads are the requests whose answers are shared. An answer leaves them after sharedFor.
type sharedReads struct {
	mu  sync.Mutex
	all map[readKey]*sharedRead
}

// ReadShared is ReadWith for what answers all alike, as a secret of a KV engine does, and no engine that makes a credential
// at each read. One request answers all who ask the same with the same login within a second, but only if it began after
// the time that Since gives each of them; who has none asks for itself, as does everyone when the request fails.
func (c *Client) ReadShared(ctx context.Context, path string, query url.Values) (*vault.Secret, error) {
	since, told := ctx.Value(sinceKey{}).(time.Time)
	if !told || isExempt(ctx) {
		return c.ReadWith(ctx, path, query)
	}
	key := readKey{c.login.Key(), c.id, c.vault.Namespace(), path, query.Encode()}
	read, theirs := c.reads.join(key, since)
	if !theirs {
		body, err := c.raw(ctx, path, query)
		if err == nil && len(body) <= maxSharedBody {
			read.body = body
		}
		close(read.over)
		return c.parse(body, err)
	}
	select {
	case <-read.over:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	if read.body == nil {
		return c.ReadWith(ctx, path, query)
	}
	if err := charge(ctx, new(costMeter).measure(read.body)); err != nil {
		return nil, classify(c.login.Address, err)
	}
	return c.parse(read.body, nil)
}

// join returns a request of another reader that began at since or later. Otherwise it returns one that the caller must carry out
// for all.
func (r *sharedReads) join(key readKey, since time.Time) (read *sharedRead, theirs bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if read = r.all[key]; read != nil && !read.began.Before(since) {
		return read, true
	}
	read = &sharedRead{began: time.Now(), over: make(chan struct{})}
	r.all[key] = read
	time.AfterFunc(sharedFor, func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if r.all[key] == read {
			delete(r.all, key)
		}
	})
	return read, false
}
