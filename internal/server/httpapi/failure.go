package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// servedError is an error of gateway.Serve.
type servedError struct {
	error
	noEffect bool // the request is known to have changed nothing; no other error may claim that
}

// Unwrap returns the cause.
func (e servedError) Unwrap() error { return e.error }

// timedOut reports whether max_request_duration stopped the request.
func (e servedError) timedOut() bool { return errors.Is(e.error, context.DeadlineExceeded) }

// wrapServeError wraps an error of gateway.Serve with what is known about the effects of x.
func (x *exchange) wrapServeError(err error) error {
	_, partial := errors.AsType[*gateway.PartialError](err)
	return servedError{error: err, noEffect: !partial && !x.repeated}
}

// respondError responds as Vault does: {"errors": [text]}. The text says how much of the request was done, if that is known.
func (h *Handler) respondError(w http.ResponseWriter, id string, err error) {
	code, text := h.describeError(id, err)
	partial, _ := errors.AsType[*gateway.PartialError](err)
	if partial != nil && partial.Progress != "" {
		text += ". " + partial.Progress
	}

	if partial != nil && partial.Committed {
		w.Header().Set(noRetryHeader, "1")
	} else if errors.Is(err, storage.ErrBusy) {
		w.Header().Set("Retry-After", "1")
	}
	if outage, found := h.findOutage(err); found {
		outage.AddTo(w.Header())
		if outage.Reason == health.NotAudited { // the audit file may be on such a volume
			text = appendFaults(text, slices.DeleteFunc(outage.Faults, func(f health.Fault) bool { return !f.IsVolumeDown() }))
		}
	}
	writeErrors(w, code, text)
}

// findOutage returns an Outage if err would stop any other request too.
func (h *Handler) findOutage(err error) (outage health.Outage, found bool) {
	fault, _ := errors.AsType[*health.Fault](err)
	switch unaudited, isUnaudited := errors.AsType[*gateway.AuditError](err); {
	case isUnaudited:
		return h.node.AuditOutage(unaudited.Cause), true
	case errors.Is(err, barrier.ErrSealed):
		return h.node.Outage(health.Sealed), true
	case errors.Is(err, raftstore.ErrNoQuorum):
		return h.node.Outage(health.NoActiveNode, fault), true
	}
	return health.Outage{}, false
}

// appendFaults adds a sentence for each fault to the text of an error.
func appendFaults(text string, faults []health.Fault) string {
	if len(faults) > 0 {
		text += "."
	}
	for _, fault := range faults {
		text += " " + fault.Message
	}
	return text
}

// describeError returns the status and message for err. It logs details that the client must not see.
func (h *Handler) describeError(id string, err error) (code int, text string) {
	outcome, retry := "", ""
	served, _ := errors.AsType[servedError](err)
	if served.noEffect {
		outcome, retry = "; nothing was written", ": try again"
	}

	fullDisk, _ := errors.AsType[*health.Fault](err)
	isDiskFull := fullDisk.HasKind(health.DiskFull)
	cancelled := errors.Is(err, context.Canceled)
	e, isEngineError := errors.AsType[*engine.Error](err)
	isOpaque := isEngineError && e.Kind == engine.Internal && e.Text == ""

	switch {
	case isEngineError && !isOpaque:
		if e.Err != nil {
			h.logger.Warn("request failed", "request_id", id, "error", e.Err)
		}
		return statusCodes[e.Kind], e.Text
	case errors.Is(err, storage.ErrUnknownOutcome):
		h.logger.Error("a write has an unknown outcome", "request_id", id, "error", err)
		text = "leadership or storage was lost during the write"
		if served.timedOut() || cancelled {
			text = "the request timed out or was cancelled during the write"
		}
		if isDiskFull {
			text = fullDisk.Error()
		}
		text += "; the write may or may not have been applied: read the current state before you retry"
		return http.StatusInternalServerError, appendFaults(text, h.node.Outage(health.NoActiveNode).Faults)
	case isDiskFull:
		return http.StatusServiceUnavailable, fullDisk.Error() + outcome
	case errors.Is(err, barrier.ErrSealed):
		return http.StatusServiceUnavailable, h.whySealed()
	case errors.Is(err, storage.ErrBusy):
		return http.StatusServiceUnavailable, "too many writes are queued" + outcome + retry
	case errors.Is(err, storage.ErrTooLarge):
		return http.StatusRequestEntityTooLarge, "the request exceeds the size limit for a single write" + outcome
	case errors.Is(err, storage.ErrClosed):
		return http.StatusServiceUnavailable, "this server is shutting down" + outcome
	case served.timedOut():
		return http.StatusServiceUnavailable, "the request took longer than max_request_duration" + outcome
	case cancelled:
		return http.StatusServiceUnavailable, "the client cancelled the request" + outcome
	}

	h.logger.Error("request failed", "request_id", id, "error", err)
	if raftstore.IsDamage(err) {
		return http.StatusInternalServerError,
			"a file on the server's disk is damaged: run \"vault operator doctor\", and search the log for request " + id
	}
	return http.StatusInternalServerError, "internal error: for details, search the server's log for request " + id
}
