package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/inspect"
)

const monitorPath = "sys/monitor"

// monitorRecheck is the interval between authorization checks of a log reader.
const monitorRecheck = 2 * time.Second

// monitor serves sys/monitor. It streams this node's log until the client disconnects or loses access. A
// standby checks the caller's policies against its own state.
func (h *Handler) monitor(x *exchange) {
	s := h.node.Session()
	if s == nil {
		s = h.node.Reader()
	}
	if s == nil {
		if responded := h.refuse(x); responded {
			return
		}
		if responded := h.refuseIfOnlyForwarding(x); responded {
			return
		}

		writeErrors(x.w, http.StatusServiceUnavailable, "this node cannot validate tokens yet: try again")
		return
	}

	if err := authorizeMonitor(h.node, x, s); err != nil {
		h.respondError(x.w, x.id, err)
		return
	}

	q := x.r.URL.Query()
	// Join repeated parameters, as the policy check did.
	level, ok := inspect.ParseLevel(cmp.Or(strings.Join(q["log_level"], ","), "info"))
	format := strings.ToLower(cmp.Or(strings.Join(q["log_format"], ","), "standard"))
	isKnownFormat := format == "standard" || format == "json"
	if !ok || !isKnownFormat {
		h.respondError(x.w, x.id,
			engine.Invalidf("log_level must be trace, debug, info, warn or error, and log_format must be standard or json"))
		return
	}
	if h.config.Logs == nil {
		h.respondError(x.w, x.id, engine.Invalidf("this server's log cannot be streamed"))
		return
	}

	control := http.NewResponseController(x.w)
	x.w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	x.w.WriteHeader(http.StatusOK)
	control.Flush()

	ctx, end := context.WithCancel(x.ctx)
	defer end()
	go h.watchReader(ctx, x, end)
	h.config.Logs.Read(ctx.Done(), flushWriter{x.w, control}, level, format == "json") // an error means that the client disconnected
}

// watchReader calls end when the caller loses access or this node is sealed. It returns when ctx is done.
func (h *Handler) watchReader(ctx context.Context, x *exchange, end func()) {
	ticker := time.NewTicker(monitorRecheck)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}

		s := cmp.Or(h.node.Session(), h.node.Reader())
		if s == nil && !h.node.State().Sealed && !h.node.Member().Diverged() {
			continue // the leader is changing
		}
		if s == nil || h.isNowDenied(x, s) {
			end()
			return
		}
	}
}

// isNowDenied reports whether the caller is now denied. Other errors do not count.
// A standby does not catch up first, or the stream would outlive its token while the node lags.
func (h *Handler) isNowDenied(x *exchange, s node.Session) bool {
	req, err := x.request()
	if err != nil {
		return engine.KindOf(err) == engine.Denied
	}

	err = s.Continues(x.ctx, req)
	return engine.KindOf(err) == engine.Denied
}

func authorizeMonitor(n *node.Node, x *exchange, s node.Session) error {
	if n.Session() != nil {
		return authorize(x, s)
	}

	// CatchUp gives up quickly, so that a read can go to the leader. This node's log cannot, so wait longer.
	err := n.Member().CatchUp(x.ctx)
	caughtUp := err == nil
	if errors.Is(err, context.DeadlineExceeded) {
		caughtUp = n.Member().CaughtUp()
	}

	// Catching up may have applied a restore, which replaces the session.
	if !caughtUp || n.Reader() != s {
		return engine.Errorf(engine.Unavailable, "this node cannot validate tokens until it catches up with the leader: try again")
	}
	return authorize(x, s)
}

// flushWriter flushes every write, and gives each one the stall timeout.
type flushWriter struct {
	http.ResponseWriter
	control *http.ResponseController
}

// Write implements io.Writer.
func (f flushWriter) Write(b []byte) (int, error) {
	f.control.SetWriteDeadline(time.Now().Add(stall))
	n, err := f.ResponseWriter.Write(b)
	if err != nil {
		return n, err
	}
	return n, f.control.Flush()
}
