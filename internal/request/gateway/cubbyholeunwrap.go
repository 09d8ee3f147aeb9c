package gateway

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// cubbyholeResponse is where Vault stores a wrapped response. Clients such as vault-ruby unwrap by reading it.
const cubbyholeResponse = "cubbyhole/response"

func readsCubbyholeResponse(op engine.Operation, path string) bool {
	return op == engine.Read && path == cubbyholeResponse
}

// unwrapsByCubbyhole reports whether a wrapping token reads cubbyholeResponse. That revokes it, so only the active node serves v.
func (v *visit) unwrapsByCubbyhole() bool {
	return v.Token != nil && v.Token.Wraps && readsCubbyholeResponse(v.req.Operation, v.path)
}

// unwrapCaller takes the same steps as sys/wrapping/unwrap, so only one of the two can succeed.
func unwrapCaller(c *call.Call) engine.Handler {
	return func(ctx context.Context, _ *engine.Request) (_ *engine.Response, err error) {
		_, c.Wrap.Unwrapped, err = c.Home.Tokens.Unwrap(ctx, c.Tx, c.RawToken, c.Home.Issuers)
		return nil, err
	}
}

// markAsJSONString marks out to be sent as a JSON string. A body that is not JSON gets the form in which Vault stores it.
func markAsJSONString(out *Response) {
	if r := out.Raw; r != nil {
		out.Data = keptRaw{r.Status, r.ContentType, r.Body}
		out.Raw = nil
	}
	out.Embedded = true
	out.Status = 0
}
