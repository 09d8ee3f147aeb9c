//go:build services

package database

import (
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// wire is a TCP proxy between a node and a real database. Every chunk that it forwards, in either direction, is a step
// at which the node may die. So a crash also falls between two statements, and between a statement and its response.
type wire struct {
	listener net.Listener
	target   string
	death    atomic.Pointer[death]
	wg       sync.WaitGroup
}

func newWire(t *testing.T, target string) *wire {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	w := &wire{listener: listener, target: target}
	w.death.Store(&death{after: -1})
	w.wg.Go(w.serve)
	t.Cleanup(func() {
		listener.Close()
		w.wg.Wait()
	})
	return w
}

func (w *wire) addr() string { return w.listener.Addr().String() }

func (w *wire) serve() {
	for {
		node, err := w.listener.Accept()
		if err != nil {
			return
		}
		db, err := net.Dial("tcp", w.target)
		if err != nil {
			node.Close()
			continue
		}
		d := w.death.Load()
		go forward(db, node, d)
		go forward(node, db, d)
	}
}

// forward copies until a side closes or the node dies, and then closes both.
func forward(to, from net.Conn, d *death) {
	defer to.Close()
	defer from.Close()
	chunk := make([]byte, 32<<10)
	for {
		n, err := from.Read(chunk)
		if err != nil || d.step() != nil {
			return
		}
		if _, err := to.Write(chunk[:n]); err != nil {
			return
		}
	}
}

// isDead reports whether the node has died.
func (d *death) isDead() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.dead
}
