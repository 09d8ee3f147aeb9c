package httpapi

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/request/gateway"
)

const (
	// failoverHeader carries a gateway.Failover to the standby that forwarded the request.
	failoverHeader     = "X-Strongroom-Failover"
	lostRevocationText = "the active node did not respond, so some leases may already be revoked or removed"
)

// prepareFailoverRetry records a step-down that interrupted the revocation x, and reports whether this node should forward x.
// If x came from a standby, it tells that node to retry instead.
func (h *Handler) prepareFailoverRetry(x *exchange, err error) bool {
	partial, ok := errors.AsType[*gateway.PartialError](err)
	switch {
	case !ok || partial.Failover == nil:
		return false
	case x.forwarded:
		value, _ := json.Marshal(partial.Failover) // it has only a bool and an int
		x.w.Header().Set(failoverHeader, string(value))
		return false
	case header(x.r, "X-Vault-No-Request-Forwarding") != "", h.node.State().Sealed:
		return false
	}

	if stillLeads := h.node.Member().VerifyLeader(x.ctx) == nil; stillLeads {
		return false
	}

	_, report := h.describeError(x.id, err)
	x.recordInterruption(*partial.Failover, report)
	return true
}

// readFailover consumes a response that has failoverHeader.
func readFailover(resp *http.Response) (failover gateway.Failover, report string) {
	defer resp.Body.Close()

	if err := json.Unmarshal([]byte(resp.Header.Get(failoverHeader)), &failover); err != nil {
		failover.Forced = true // so that the client is warned
	}

	var body struct{ Errors []string }
	if err := json.NewDecoder(resp.Body).Decode(&body); err != nil || len(body.Errors) == 0 {
		return failover, lostRevocationText
	}
	return failover, body.Errors[0]
}

// repeatableRevocation returns nil unless x is a lease revocation that is safe to retry after a lost response.
func (h *Handler) repeatableRevocation(x *exchange) *gateway.Failover {
	rest, ok := strings.CutPrefix(x.path, "sys/")
	if !ok || !isWrite(x.r.Method) {
		return nil
	}

	action, _, _ := strings.Cut(strings.TrimPrefix(rest, "leases/"), "/")
	if action != "revoke" && action != "revoke-prefix" && action != "revoke-force" {
		return nil
	}

	// The lost attempt may have consumed a use of the token.
	if s := cmp.Or(h.node.Session(), h.node.Reader()); s == nil || s.Spends(x.ctx, clientToken(x.r)) {
		return nil
	}
	return &gateway.Failover{Forced: action == "revoke-force"}
}

// recordInterruption records an interrupted attempt at x, before the caller retries.
func (x *exchange) recordInterruption(failover gateway.Failover, report string) {
	if x.resumed == nil {
		x.resumed = &resumedRevocation{ResponseWriter: x.w, report: report, status: http.StatusOK}
		x.w = x.resumed
	}

	x.repeated = true
	x.resumed.earlier.Forced = x.resumed.earlier.Forced || failover.Forced
	x.resumed.earlier.Removed += failover.Removed
}

// resumedRevocation buffers the response to a repeated revocation, to add what the earlier attempts did.
type resumedRevocation struct {
	http.ResponseWriter
	earlier gateway.Failover
	report  string // the error of the first attempt

	status int
	body   bytes.Buffer
}

// WriteHeader implements http.ResponseWriter.
func (r *resumedRevocation) WriteHeader(status int) { r.status = status }

// Write implements http.ResponseWriter.
func (r *resumedRevocation) Write(b []byte) (int, error) { return r.body.Write(b) }

// respond sends the buffered response. It adds the first attempt's report to an error, and a warning to a forced revocation.
func (r *resumedRevocation) respond(id string) {
	w := r.ResponseWriter
	var last struct {
		Errors, Warnings []string
		WrapInfo         map[string]any `json:"wrap_info"`
	}
	_ = json.Unmarshal(r.body.Bytes(), &last) // most successful responses are empty

	switch {
	case r.status >= http.StatusBadRequest:
		w.Header().Set(noRetryHeader, "1")
		w.Header().Del("Retry-After")
		texts := append(last.Errors, "an earlier attempt was interrupted: "+r.report)
		writeErrors(w, r.status, append(texts, r.warnings()...)...)
	case r.earlier.Forced && len(last.WrapInfo) == 0:
		resp := &gateway.Response{MountType: "system"}
		resp.Warnings = append(last.Warnings, r.warnings()...)
		body, _ := appendEnvelope(nil, id, resp) // it has only strings
		writeBody(w, http.StatusOK, body)
	default:
		w.WriteHeader(r.status)
		w.Write(r.body.Bytes())
	}
}

// warnings reports the leases that earlier attempts force-removed. The count is a lower bound: a commit or response may be lost.
func (r *resumedRevocation) warnings() []string {
	if !r.earlier.Forced {
		return nil
	}

	removed := "may have removed leases"
	if r.earlier.Removed > 0 {
		removed = fmt.Sprintf("removed at least %d of the leases", r.earlier.Removed)
	}
	return []string{"Before a failover, this request " + removed + " without revoking them. " +
		"Their credentials may still work. The log of the node that was active lists them."}
}
