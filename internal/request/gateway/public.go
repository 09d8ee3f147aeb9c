package gateway

import "github.com/strongroom/strongroom/internal/engine"

// Limits of a request that needs no token.
const (
	maxPublicBytes = 1 << 20 // a parsed body can take many times its size
	// A two-byte value becomes a 78-byte hash in the audit log. A request with more values is refused. If it were only
	// audited without them, padding could hide a login's parameters.
	maxPublicValues = 256
)

func checkPublicLimits(v *visit) error {
	switch {
	case v.route == nil || !v.route.Public:
		return nil
	case len(v.req.Body) > maxPublicBytes:
		return engine.Errorf(engine.TooLarge,
			"the request body exceeds the limit of %d bytes for a request without a token", maxPublicBytes)
	case exceedsPublicValueLimit(v):
		return engine.Errorf(engine.TooLarge,
			"the body and query together contain more than %d values, the limit for a request without a token", maxPublicValues)
	}
	return nil
}

func exceedsPublicValueLimit(v *visit) bool {
	return engine.CountValues(v.req.Body)+len(v.query()) > maxPublicValues
}
