package render

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/config"
)

// adoptedThreshold is the fraction of its TTL after which a lease that cannot be extended is replaced.
const adoptedThreshold = 0.9

// Adopt returns a store that keeps secrets up to date until ctx is done. The caller has just read them with client, and lists them by
// API path. The store takes over their leases, logs nothing, and never changes the token.
func Adopt(ctx context.Context, client *api.Client, interval time.Duration, secrets map[string]*api.Secret) (*Store, *Subscription) {
	s := &Store{
		login:        fixedToken(client.Token()),
		client:       client,
		config:       config.Render{Interval: interval, Threshold: adoptedThreshold},
		backoffRange: [2]time.Duration{time.Second, interval},
		logger:       hclog.NewNullLogger(),
		ctx:          ctx,
		sources:      map[string]*source{},
		updated:      make(chan struct{}, 1),
		adopted:      map[string]*api.Secret{},
	}

	var queries []query
	for path, secret := range secrets {
		s.adopted[path] = secret
		queries = append(queries, query{path: path, exact: true})
	}
	return s, s.subscribe(queries)
}

// takeAdopted returns the response that stands in for the first read of src, or nil.
func (s *Store) takeAdopted(src *source) *api.Secret {
	s.mu.Lock()
	defer s.mu.Unlock()

	secret := s.adopted[src.path]
	delete(s.adopted, src.path)
	return secret
}

// fixedToken is a TokenSource that cannot log in.
type fixedToken string

func (t fixedToken) Token() (string, <-chan struct{}) { return string(t), nil }
func (fixedToken) RecheckToken()                      {}
