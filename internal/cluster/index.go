package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// A standby requests a read index before its reads, so this protocol is minimal: HTTP would cost several times as much.
// docs/format/cluster.md specifies it.
const protocolIndex = "strongroom-index/2"

// indexResponse is an encoded storage.ReadIndex. It is zero from a node that does not lead.
type indexResponse [24]byte

func (r *indexResponse) set(index storage.ReadIndex) {
	binary.BigEndian.PutUint64(r[:], index.Index)
	binary.BigEndian.PutUint64(r[8:], index.Epoch.Term)
	binary.BigEndian.PutUint64(r[16:], index.Epoch.Began)
}

func (r *indexResponse) get() storage.ReadIndex {
	return storage.ReadIndex{
		Index: binary.BigEndian.Uint64(r[:]),
		Epoch: storage.Epoch{Term: binary.BigEndian.Uint64(r[8:]), Began: binary.BigEndian.Uint64(r[16:])},
	}
}

// indexTimeout bounds one answer.
const indexTimeout = time.Second

// ErrNotLeading: the node that was asked does not lead.
var ErrNotLeading = errors.New("cluster: the queried node is not the leader")

// serveIndex responds to p's requests until either side closes.
func (l *Listener) serveIndex(p *peer) {
	defer p.Close()
	var question [1]byte
	var response indexResponse
	for {
		if _, err := io.ReadFull(p, question[:]); err != nil || p.removed.Load() {
			return
		}
		ctx, cancel := context.WithTimeout(l.ctx, indexTimeout)
		index, err := l.cfg.ReadIndex(ctx)
		cancel()
		if err != nil {
			index = storage.ReadIndex{}
		}

		response.set(index)
		p.SetWriteDeadline(time.Now().Add(indexTimeout))
		if _, err := p.Write(response[:]); err != nil {
			return
		}
	}
}

// indexConn is the connection to the node that was asked last.
type indexConn struct {
	mu   sync.Mutex // one question at a time
	addr string
	peer *peer // nil: none
}

// ReadIndex asks the node at addr for its read index, within a second. Errors:
// ErrNotLeading; whatever keeps it from being asked.
func (l *Listener) ReadIndex(ctx context.Context, addr string) (storage.ReadIndex, error) {
	ctx, cancel := context.WithTimeout(ctx, indexTimeout)
	defer cancel()
	c := &l.index
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.peer != nil && c.addr != addr {
		c.drop()
	}
	if c.peer == nil {
		p, err := l.dial(ctx, addr, "", protocolIndex)
		if err != nil {
			return storage.ReadIndex{}, err
		}
		c.addr, c.peer = addr, p
	}
	var response indexResponse
	setDeadline(ctx, c.peer)
	_, err := c.peer.Write([]byte{'?'})
	if err == nil {
		_, err = io.ReadFull(c.peer, response[:])
	}
	if err != nil {
		c.drop()
		return storage.ReadIndex{}, fmt.Errorf("cluster: ask %s for a read index: %w", addr, err)
	}

	index := response.get()
	if index.Index == 0 {
		return storage.ReadIndex{}, ErrNotLeading
	}
	return index, nil
}

func (c *indexConn) drop() {
	c.peer.Close()
	c.peer = nil
}
