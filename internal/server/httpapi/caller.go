package httpapi

import (
	"strings"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/ceremony"
	"github.com/strongroom/strongroom/internal/cluster/node"
)

// tokenAllows reports whether x is for a root generation, and has a token that would authorize it on any listener.
// Any other token is ignored, because an expired one must not lock out a key holder.
func tokenAllows(x *exchange, s node.Session) bool {
	if !strings.HasPrefix(x.path, "sys/generate-root") || clientToken(x.r) == "" {
		return false
	}

	req, err := x.request()
	if err != nil {
		return false
	}
	return s.Continues(x.ctx, req) == nil
}

// caller describes the client of a ceremony's request.
func (x *exchange) caller() ceremony.Caller {
	return ceremony.Caller{Anonymous: !x.guarded, Source: cluster.Source(x.clientAddress().Addr()).String()}
}
