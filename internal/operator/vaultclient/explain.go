package vaultclient

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/accessreport"
	"github.com/strongroom/strongroom/internal/client/denial"
)

const (
	explainTimeout     = 3 * time.Second
	explainBackoff     = time.Minute // after a request for an explanation has failed
	unsupportedBackoff = time.Hour   // the server may be upgraded
	explanationTTL     = 15 * time.Minute
)

// explainScope is the key of a backoff. It is narrower than the server, because a 403 or 404 may concern one token or namespace.
type explainScope struct {
	login     LoginKey
	namespace string
}

type explanationKey struct {
	login   LoginKey
	request denial.Request
}

type cachedExplanation struct {
	denial.Explanation
	used time.Time
}

// explainer asks servers why they denied a request. Its own failures never reach a breaker or cause a login.
type explainer struct {
	mu      sync.Mutex
	retryAt map[explainScope]time.Time
	last    map[explanationKey]cachedExplanation // keeps a status stable during a backoff
}

func newExplainer() *explainer {
	return &explainer{retryAt: make(map[explainScope]time.Time), last: make(map[explanationKey]cachedExplanation)}
}

// explain adds an explanation to the *Refused in err's chain, if a policy denied the request. Unless refresh is set, it prefers a cached
// one.
func (e *explainer) explain(ctx context.Context, c *Client, err error, refresh bool) {
	var refused *Refused
	if !errors.As(err, &refused) {
		return
	}
	deniedByPolicy := refused.Status == http.StatusForbidden && !refused.BadToken()
	if !deniedByPolicy || refused.Request.Path == "" {
		return
	}
	if c.limitedUses { // the request would spend a use, and the last use revokes the token's leases
		return
	}

	key := explanationKey{c.login.Key(), refused.Request}
	scope := explainScope{key.login, key.request.Namespace}
	e.mu.Lock()
	cached, found := e.last[key]
	paused := time.Now().Before(e.retryAt[scope])
	e.mu.Unlock()

	var backoff time.Duration
	needsFetch := refresh || !found
	if needsFetch && !paused {
		fresh, err := c.fetchExplanation(ctx, key.request)
		switch {
		case err == nil:
			cached.Explanation = fresh
		case isUnsupported(err):
			cached.Explanation = denial.Explanation{}
			backoff = unsupportedBackoff
		default:
			backoff = explainBackoff
		}
	}
	refused.explanation = cached.Explanation
	cached.used = time.Now()

	e.mu.Lock()
	defer e.mu.Unlock()
	e.last[key] = cached
	if backoff > 0 {
		e.retryAt[scope] = time.Now().Add(backoff)
	}
}

// isUnsupported reports whether err is the response of a server without sys/access/explain-self.
func isUnsupported(err error) bool {
	var refused *Refused
	return errors.As(err, &refused) && !refused.BadToken() && refused.Status != http.StatusBadRequest
}

func (e *explainer) removeExpired() {
	e.mu.Lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.retryAt, func(_ explainScope, at time.Time) bool { return time.Now().After(at) })
	maps.DeleteFunc(e.last, func(_ explanationKey, c cachedExplanation) bool { return time.Since(c.used) > explanationTTL })
}

func (c *Client) fetchExplanation(ctx context.Context, request denial.Request) (denial.Explanation, error) {
	ctx, cancel := context.WithTimeout(WithSmallResponses(ctx), explainTimeout)
	defer cancel()

	body, err := c.In(request.Namespace).raw(ctx, denial.ExplainPath, request.Query())
	if err != nil {
		return denial.Explanation{}, err
	}

	var response struct{ Data accessreport.Explanation }
	if err := json.Unmarshal(body, &response); err != nil {
		return denial.Explanation{}, err
	}

	role := denial.Role{Namespace: c.login.Namespace, Method: c.login.Method, Mount: c.login.Mount, Name: c.login.Role}
	return denial.Explain(response.Data, role, request), nil
}

// requestError is classify, and records the request in a *Refused.
func (c *Client) requestError(capability, path string, err error) error {
	err = classify(c.login.Address, err)
	if refused, ok := errors.AsType[*Refused](err); ok {
		refused.Request = denial.Request{Namespace: c.vault.Namespace(), Path: path, Capability: capability}
	}
	return err
}
