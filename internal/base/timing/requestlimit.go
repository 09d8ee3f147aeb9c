package timing

import (
	"context"
	"time"
)

// RequestLimitKey is the context key of the listener's max_request_duration.
type RequestLimitKey struct{}

// RequestLimit returns the request's max_request_duration. Unlike the time until the deadline, a slow client cannot shorten it.
func RequestLimit(ctx context.Context) (limit time.Duration, ok bool) {
	limit, ok = ctx.Value(RequestLimitKey{}).(time.Duration)
	return limit, ok
}
