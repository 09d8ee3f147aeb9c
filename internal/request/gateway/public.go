package gateway

import "github.com/strongroom/strongroom/engine"

// Limits of a request that needs no token.
const (
	maxPublicBytes = 1 << 20 // a parsed body can take many times its size
	// A value of two bytes has a hash of 78 in the audit log. A request with more values is refused,
	// not only recorded without them: otherwise padding would hide a login's parameters from the log.
	maxPublicValues = 256
)

// checkPublicLimits refuses a request to a public route that is too large.
func checkPublicLimits(v *visit) error {
	switch {
	case v.route == nil || !v.route.Public:
		return nil
	case len(v.req.Body) > maxPublicBytes:
		return engine.Errorf(engine.TooLarge, "the request body exceeds the limit of %d bytes for a request without a token", maxPublicBytes)
	case overPublicValues(v):
		return engine.Errorf(engine.TooLarge, "the body and query together contain more than %d values, the limit for a request without a token", maxPublicValues)
	}
	return nil
}

// overPublicValues reports whether the body and the query together have more than maxPublicValues values.
func overPublicValues(v *visit) bool {
	return engine.CountValues(v.req.Body)+len(v.query()) > maxPublicValues
}
