package httpapi

import (
	"cmp"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/request/sys"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/barrier"
)

// Snapshots are streams in both directions: their size is that of the data, so
// no body is read into memory and no limit of one request holds. They are served
// by the active node; a standby passes the stream on.

const (
	snapshotPath      = "sys/storage/raft/snapshot"
	snapshotForcePath = "sys/storage/raft/snapshot-force"

	// stall is how long a client may neither send nor take anything.
	stall = 2 * time.Minute
)

// streamed serves x with serve on the active node, and elsewhere passes it on.
// serve returns storage.ErrNotLeader only if nothing was read or written.
func (h *Handler) streamed(x *exchange, serve func(*exchange, node.Session) error) {
	x.extendDeadlines()
	h.atLeader(x, func(x *exchange, s node.Session) error { return h.serveUntilStalled(x, s, serve) }, h.streamToLeader)
}

// extendDeadlines lets a transfer take any time, as long as it does not stall.
func (x *exchange) extendDeadlines() {
	control := http.NewResponseController(x.w)
	x.r.Body = struct {
		io.Reader
		io.Closer
	}{patient{x.r.Body, control.SetReadDeadline}, x.r.Body}
	x.w = &slowWriter{ResponseWriter: x.w, extend: control.SetWriteDeadline}
}

// requireToken refuses, and records, a request without a valid token before any of its body is read.
func requireToken(x *exchange, session node.Session) error {
	if session.Knows(x.ctx, clientToken(x.r)) {
		return nil
	}
	return cmp.Or(authorize(x, session), gateway.ErrForbidden)
}

// withoutRetry keeps streamed from passing on a request whose body has been read.
func withoutRetry(err error) error {
	if errors.Is(err, storage.ErrNotLeader) || errors.Is(err, barrier.ErrSealed) {
		return engine.Errorf(engine.Unavailable, "the active node changed while the request was being read; nothing was done: try again")
	}
	return err
}

// saveSnapshot sends a snapshot. Once it has begun, a failure breaks the
// connection: half a snapshot must not look whole.
func (h *Handler) saveSnapshot(x *exchange, session node.Session) error {
	if err := authorize(x, session); err != nil {
		return err
	}
	w := &archiveWriter{to: x.w, kind: "application/gzip", name: "vault.snap"}
	err := h.node.Snapshots.Snapshot(x.ctx, w)
	if err == nil || !w.begun {
		return err
	}
	h.logger.Error("a snapshot download was interrupted", "request_id", x.id, "error", err)
	panic(http.ErrAbortHandler)
}

// archiveWriter begins the answer when its first byte is there.
type archiveWriter struct {
	to         http.ResponseWriter
	kind, name string // of the file that the client gets
	begun      bool
}

func (a *archiveWriter) Write(b []byte) (int, error) {
	if !a.begun {
		a.begun = true
		a.to.Header().Set("Content-Type", a.kind)
		a.to.Header().Set("Content-Disposition", "attachment; filename=\""+a.name+"\"")
	}
	return a.to.Write(b)
}

// restoreOnLeader restores an uploaded snapshot.
func (h *Handler) restoreOnLeader(x *exchange, session node.Session) error {
	if err := authorize(x, session); err != nil {
		return err
	}
	warning, err := h.node.Snapshots.Restore(x.ctx, x.r.Body, x.path == snapshotForcePath)
	switch {
	case err != nil:
		return err
	case warning != "":
		writeJSON(x.w, http.StatusOK, sys.Restored{RequestID: x.id, Warnings: []string{warning}})
	default:
		x.w.WriteHeader(http.StatusNoContent)
	}
	return nil
}

// streamToLeader sends x to the leader and the answer back, byte by byte as they come; it
// is false if nothing of the body has been used and another node may be asked.
func (h *Handler) streamToLeader(x *exchange, leader member.Leader) bool {
	if x.redirect(leader) {
		return true
	}
	body := &untouched{from: x.r.Body}
	out, err := x.forwardedRequest(x.ctx, leader, nil)
	if err != nil {
		h.respondError(x.w, x.id, err)
		return true
	}
	if x.r.ContentLength != 0 {
		out.Body, out.ContentLength = body, x.r.ContentLength
	}
	resp, err := h.node.Member().PeerTransport(leader.ClusterAddr).RoundTrip(out)
	if err != nil {
		if body.takeBack() {
			return false
		}
		h.logger.Warn("the connection to the leader was lost during a snapshot upload", "request_id", x.id, "leader", leader.NodeID, "error", err)
		writeErrors(x.w, http.StatusBadGateway, "the leader was lost during the upload; the snapshot may or may not have been restored: check the cluster's data before you repeat the upload")
		return true
	}
	defer resp.Body.Close()
	if resp.Header.Get(cluster.NotActive) != "" && body.takeBack() {
		return false
	}
	for name, v := range resp.Header {
		if name != cluster.NotActive {
			x.w.Header()[name] = v
		}
	}
	x.w.WriteHeader(resp.StatusCode)
	if _, err := io.Copy(x.w, resp.Body); err != nil {
		h.logger.Warn("a snapshot download from the leader was interrupted", "request_id", x.id, "leader", leader.NodeID, "error", err)
		panic(http.ErrAbortHandler)
	}
	return true
}

// untouched is a request's body that knows whether anybody has begun to read it:
// if not, another node may still be asked.
type untouched struct {
	from io.Reader

	mu             sync.Mutex // the transport reads in a goroutine of its own, even after it has answered
	touched, taken bool
}

func (u *untouched) Read(p []byte) (int, error) {
	u.mu.Lock()
	taken := u.taken
	u.touched = u.touched || !taken
	u.mu.Unlock()
	if taken {
		return 0, http.ErrBodyReadAfterClose
	}
	return u.from.Read(p)
}

// Close is the transport's: what it closes may still be passed on to another node.
func (u *untouched) Close() error { return nil }

// takeBack ends the reading if it has not begun; false if it has.
func (u *untouched) takeBack() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.taken = !u.touched
	return u.taken
}

// patient is a body whose sender may take any time, but not stall.
type patient struct {
	from   io.Reader
	extend func(time.Time) error
}

func (p patient) Read(b []byte) (int, error) {
	_ = p.extend(time.Now().Add(stall)) // a recorder has no deadlines
	return p.from.Read(b)
}

// slowWriter is the same for an answer.
type slowWriter struct {
	http.ResponseWriter
	extend func(time.Time) error
}

func (s *slowWriter) Write(b []byte) (int, error) {
	_ = s.extend(time.Now().Add(stall))
	return s.ResponseWriter.Write(b)
}
