package httpapi

import (
	"bytes"
	"cmp"
	"maps"
	"net/http"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

var statusCodes = map[engine.Kind]int{
	engine.Internal:     http.StatusInternalServerError,
	engine.Invalid:      http.StatusBadRequest,
	engine.Denied:       http.StatusForbidden,
	engine.NotFound:     http.StatusNotFound,
	engine.Unsupported:  http.StatusMethodNotAllowed,
	engine.Unavailable:  http.StatusServiceUnavailable,
	engine.Upstream:     http.StatusBadGateway,
	engine.TooLarge:     http.StatusRequestEntityTooLarge,
	engine.Precondition: http.StatusPreconditionFailed,
	engine.TooMany:      http.StatusTooManyRequests,
	engine.MediaType:    http.StatusUnsupportedMediaType,
}

const (
	sealedText  = "Vault is sealed"
	removedText = "Vault is sealed: this node was removed from its cluster; to let it join again, " + member.RejoinSteps
)

// respond writes a gateway's response in Vault's envelope.
func (h *Handler) respond(w http.ResponseWriter, id string, resp *gateway.Response) {
	maps.Copy(w.Header(), resp.Header)
	switch {
	case resp.Embedded:
		inner, err := appendEnvelope(nil, id, resp)
		if err != nil {
			h.respondError(w, id, err)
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

	buf := h.buffers.get()
	defer h.buffers.put(buf)
	var err error
	*buf, err = appendEnvelope(*buf, id, resp)
	if err != nil {
		h.respondError(w, id, err)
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

func (h *Handler) whySealed() string {
	if h.node.Membership.Departure.Removed() {
		return removedText
	}
	return sealedText
}

// refuse responds with an error if this node can neither serve nor forward x, and reports whether it did.
func (h *Handler) refuse(x *exchange) bool {
	st := h.node.State()
	if x.forwarded && h.node.Member().LeadsWithoutQuorum() { // the standby would only ask this node again
		h.respondNoActiveNode(x)
		return true
	}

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
		writeErrors(x.w, http.StatusServiceUnavailable, "Vault is not initialized: "+h.node.Joiner.NextStep())
	case st.Sealed, h.node.Membership.Departure.Removed(): // a removed node first saves that fact, and then seals
		h.node.Outage(health.Sealed).AddTo(x.w.Header())
		writeErrors(x.w, http.StatusServiceUnavailable, h.whySealed())
	case x.forwarded:
		writeErrors(x.w, http.StatusServiceUnavailable, "this node is not the active node")
	default:
		return false
	}
	return true
}

// refuseIfOnlyForwarding refuses a request about this node, if a fault keeps the node from using its data. The leader's response
// would pass for this node's.
func (h *Handler) refuseIfOnlyForwarding(x *exchange) bool {
	var reason string
	switch m := h.node.Member(); {
	case m.Diverged():
		reason = "its data differs from the majority's"
	case !m.Store.CanWrite():
		reason = "it cannot write to its data volume"
	default:
		return false
	}

	writeErrors(x.w, http.StatusServiceUnavailable, "this node cannot validate tokens, because "+reason+": run 'vault operator doctor'")
	return true
}
