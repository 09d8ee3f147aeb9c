package httpapi

import (
	"context"
	"maps"
	"net/http"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/httplog"
	"github.com/strongroom/strongroom/internal/storage"
)

var errStreamStalled = engine.Errorf(engine.Internal, "the data volume stalled during the transfer, so the request may or may not "+
	"have taken effect: run \"vault operator doctor\", and check the data before you retry")

// serveUntilStalled calls serve, but returns early if the disk stalls. Streams use temporary files, and nothing can interrupt
// a write to those.
func (h *Handler) serveUntilStalled(x *exchange, s node.Session, serve func(*exchange, node.Session) error) error {
	store := h.node.Member().Store

	// Strangers must cause no writes. A download may be the last chance to get the data off a read-only volume.
	isUpload := isWrite(x.r.Method) && x.path != exportPath
	if isUpload && s.Knows(x.ctx, clientToken(x.r)) {
		store.Probe(x.ctx, time.Now())
		if !store.CanWrite() {
			return x.wrapServeError(storage.ErrNotLeader)
		}
	}

	ctx, cancel := context.WithCancel(x.ctx)
	defer cancel()
	w := &detachableWriter{to: x.w, header: x.w.Header().Clone()}
	inner := *x
	inner.ctx, inner.w = ctx, w

	done := make(chan error, 1)
	go func() { done <- h.serveRecovering(&inner, s, serve) }() // exits when the disk responds

	for {
		select {
		case err := <-done:
			w.copyHeader()
			if err == http.ErrAbortHandler {
				panic(err)
			}
			return err
		case <-time.After(time.Second):
		}

		if !store.IsStalled() {
			continue
		}
		if detached := w.detachIfIdle(); !detached { // this may be the last download from the volume
			continue
		}
		if w.hasBegun {
			panic(http.ErrAbortHandler) // half a snapshot must not look whole
		}
		x.w.Header().Set("Connection", "close") // serve may still read from it
		return errStreamStalled
	}
}

// serveRecovering returns http.ErrAbortHandler as an error. Outside a handler's own goroutine, the panic would end the process.
func (h *Handler) serveRecovering(x *exchange, s node.Session, serve func(*exchange, node.Session) error) (err error) {
	defer func() {
		if aborted := recover() != nil; aborted {
			err = http.ErrAbortHandler
		}
	}()
	defer httplog.Recover(h.logger, x.w)

	return serve(x, s)
}

// detachableWriter lets a goroutine outlive its request.
type detachableWriter struct {
	header http.Header

	mu       sync.Mutex
	to       http.ResponseWriter // nil once detached
	hasBegun bool
	wroteAt  time.Time
}

// Header implements http.ResponseWriter.
func (d *detachableWriter) Header() http.Header { return d.header }

func (d *detachableWriter) copyHeader() { maps.Copy(d.to.Header(), d.header) }

// WriteHeader implements http.ResponseWriter.
func (d *detachableWriter) WriteHeader(status int) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.to == nil || d.hasBegun {
		return
	}

	d.hasBegun = true
	d.copyHeader()
	d.to.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (d *detachableWriter) Write(b []byte) (int, error) {
	d.WriteHeader(http.StatusOK)

	d.mu.Lock()
	defer d.mu.Unlock()
	if d.to == nil {
		return 0, errStreamStalled
	}

	n, err := d.to.Write(b)
	d.wroteAt = time.Now()
	return n, err
}

// detachIfIdle drops all later writes, unless the response is still making progress.
func (d *detachableWriter) detachIfIdle() (detached bool) {
	const idleLimit = 5 * time.Second

	d.mu.Lock()
	defer d.mu.Unlock()
	if time.Since(d.wroteAt) < idleLimit {
		return false
	}

	d.to = nil
	return true
}
