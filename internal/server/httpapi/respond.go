package httpapi

import (
	"bytes"
	"cmp"
	"maps"
	"net/http"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

var statusCodes = map[engine.Kind]int{
	engine.Internal: http.StatusInternalServerError, engine.Invalid: http.StatusBadRequest, engine.Denied: http.StatusForbidden,
	engine.NotFound: http.StatusNotFound, engine.Unsupported: http.StatusMethodNotAllowed, engine.Unavailable: http.StatusServiceUnavailable,
	engine.Upstream: http.StatusBadGateway, engine.TooLarge: http.StatusRequestEntityTooLarge, engine.Precondition: http.StatusPreconditionFailed,
	engine.TooMany: http.StatusTooManyRequests, engine.MediaType: http.StatusUnsupportedMediaType,
}

const (
	sealedText  = "Vault is sealed"
	removedText = "Vault is sealed: this node was removed from its cluster; to let it join again, " + member.RejoinSteps
)

// responder writes responses, and logs the details that clients must not see.
type responder struct {
	node    *node.Node
	logger  hclog.Logger
	buffers buffers
}

// respond writes a gateway's response in Vault's envelope.
func (r *responder) respond(w http.ResponseWriter, id string, resp *gateway.Response) {
	maps.Copy(w.Header(), resp.Header)
	switch {
	case resp.Embedded:
		inner, err := appendEnvelope(nil, id, resp)
		if err != nil {
			r.respondError(w, id, err)
			return
		}
		resp = &gateway.Response{MountType: "cubbyhole"}
		resp.Data = map[string]string{"response": string(bytes.TrimSpace(inner))}
	case resp.Raw != nil:
		maps.Copy(w.Header(), resp.Raw.Header)
		w.Header().Set("Content-Type", resp.Raw.ContentType)
		w.Header().Set("X-Content-Type-Options", "nosniff") // a browser must not treat text as HTML
		markNoRetry(w, resp.Raw.Status)
		w.WriteHeader(resp.Raw.Status)
		w.Write(resp.Raw.Body)
		return
	case resp.Empty && resp.Auth == nil && resp.WrapInfo == nil:
		w.WriteHeader(http.StatusNoContent)
		return
	}
	buf := r.buffers.get()
	defer r.buffers.put(buf)
	var err error
	if *buf, err = appendEnvelope(*buf, id, resp); err != nil {
		r.respondError(w, id, err)
		return
	}
	code := cmp.Or(resp.Status, http.StatusOK)
	switch {
	case resp.Missing:
		code = http.StatusNotFound
	case resp.Accepted:
		code = http.StatusAccepted
	}
	writeBody(w, code, *buf)
}

func (r *responder) whySealed() string {
	if r.node.Membership.Departure.Removed() {
		return removedText
	}
	return sealedText
}

// refuse responds with an error if this node can neither serve nor forward x, and reports whether it did.
func (r *responder) refuse(x *exchange) bool {
	st := r.node.State()
	if x.forwarded { // for any reason: another node may be able to serve it soon
		x.w.Header().Set(cluster.NotActive, "1")
		if x.repeated {
			x.w.Header().Set(repeatedHeader, "1")
		}
	}
	switch {
	case st.Notice != nil && x.path == "sys/storage/raft/bootstrap/challenge": // an empty node must not start its own cluster
		writeErrors(x.w, http.StatusConflict, st.Notice.Text)
	case !st.Initialized:
		writeErrors(x.w, http.StatusServiceUnavailable, "Vault is not initialized: "+r.node.Joiner.NextStep())
	case st.Sealed:
		writeErrors(x.w, http.StatusServiceUnavailable, r.whySealed())
	case x.forwarded:
		writeErrors(x.w, http.StatusServiceUnavailable, "this node is not the active node")
	default:
		return false
	}
	return true
}
