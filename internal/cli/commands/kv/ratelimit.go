package kv

import (
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
)

// rateLimitTimeout is how long one step waits for a rate limit. It outlasts a quota that is counted by the minute.
const rateLimitTimeout = 2 * time.Minute

// kvTurnKey marks the context of a step that holds kvClient.turn.
type kvTurnKey struct{}

// retryRateLimited repeats step while the server rejects it for its rate. Calls may be nested.
// The other workers wait meanwhile. Their requests would use up the quota, and a check with its write would never fit.
func (k *kvClient) retryRateLimited(ctx context.Context, step func(context.Context) error) error {
	deadline := time.Now().Add(rateLimitTimeout)
	if ctx.Value(kvTurnKey{}) != nil {
		return k.retryUntil(ctx, deadline, step)
	}
	ctx = context.WithValue(ctx, kvTurnKey{}, true)

	k.turn.RLock()
	err := step(ctx)
	k.turn.RUnlock()
	if !cli.IsStatus(err, http.StatusTooManyRequests) || time.Now().After(deadline) {
		return err
	}

	k.turn.Lock()
	defer k.turn.Unlock()
	return k.retryUntil(ctx, deadline, step)
}

func (k *kvClient) retryUntil(ctx context.Context, deadline time.Time, step func(context.Context) error) error {
	for n := 0; ; n++ {
		err := step(ctx)
		if !cli.IsStatus(err, http.StatusTooManyRequests) || time.Now().After(deadline) {
			return err
		}

		k.status.Set("Waiting for the server's rate limit")
		if slept := timing.Sleep(ctx, timing.Backoff(n, 100*time.Millisecond, 15*time.Second)); !slept {
			return ctx.Err()
		}
	}
}
