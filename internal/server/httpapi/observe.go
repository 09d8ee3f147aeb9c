package httpapi

import (
	"cmp"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/request/sys"
)

// statusClientClosed is nginx's status for a request that the client cancelled. It is counted, but never sent.
const statusClientClosed = 499

// belongsInHistory reports whether x belongs in the history. A forwarded request is counted by the node that the
// client reached. Probes are excluded, because sys/health reports a healthy standby as 429. So are reads of
// the history itself, and requests from joining nodes, which get 503 until the cluster is initialized.
func (h *Handler) belongsInHistory(x *exchange) bool {
	if h.config.History == nil || x.forwarded {
		return false
	}

	isLocalOrDoctor := h.local[x.path] != nil || x.path == "sys/doctor"
	isHistoryRead := x.path == "sys/"+sys.MetricsHistoryPath
	isJoin := strings.HasPrefix(x.path, "sys/storage/raft/bootstrap/")
	return !isLocalOrDoctor && !isHistoryRead && !isJoin
}

// observe counts x in the history, unless it turned out to be a stream.
func (h *Handler) observe(x *exchange, start time.Time) {
	if x.streamed {
		return
	}

	status := cmp.Or(x.recorder.status, http.StatusInternalServerError) // no response: the handler panicked
	if status >= http.StatusInternalServerError && x.r.Context().Err() != nil {
		status = statusClientClosed
	}
	h.config.History.Observe(status, time.Since(start))
}

type statusRecorder struct {
	http.ResponseWriter
	status int
}

// WriteHeader implements http.ResponseWriter.
func (s *statusRecorder) WriteHeader(status int) {
	s.status = cmp.Or(s.status, status)
	s.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (s *statusRecorder) Write(b []byte) (int, error) {
	s.status = cmp.Or(s.status, http.StatusOK)
	return s.ResponseWriter.Write(b)
}

// ReadFrom lets io.Copy use the pooled buffer of net/http, instead of allocating one for each forwarded response.
func (s *statusRecorder) ReadFrom(r io.Reader) (int64, error) {
	s.status = cmp.Or(s.status, http.StatusOK)
	return io.Copy(s.ResponseWriter, r)
}

// Unwrap is for http.ResponseController.
func (s *statusRecorder) Unwrap() http.ResponseWriter { return s.ResponseWriter }
