package cluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"
)

// removedGrace is how long a removed node's connection for requests stays open, so that
// answers under way arrive. The last may be the one to its own removal. No new request
// of it is served.
const removedGrace = 250 * time.Millisecond

// What one byte on a protocolRemoved connection says.
const (
	answerMember  = 'm'
	answerRemoved = 'r'
)

// ErrRemoved: the node at the other end has been removed from the cluster.
var ErrRemoved = errors.New("cluster: the node has been removed from the cluster")

// admit asks about a proven connection.
func (l *Listener) admit(p *peer) error {
	if err := l.askAdmit(p.serial); err != nil {
		return fmt.Errorf("%w (node %q, certificate serial number %s)", err, p.id, p.serial)
	}
	return nil
}

// askAdmit asks Config.Admit, if there is one.
func (l *Listener) askAdmit(serial string) error {
	if l.cfg.Admit == nil {
		return nil
	}
	return l.cfg.Admit(serial)
}

// Recheck asks Admit about every open connection and ends those of removed nodes.
func (l *Listener) Recheck() {
	l.mu.Lock()
	var gone []*peer
	for p := range l.open {
		if errors.Is(l.askAdmit(p.serial), ErrRemoved) && !p.removed.Swap(true) {
			gone = append(gone, p)
		}
	}
	l.mu.Unlock()
	for _, p := range gone {
		l.cfg.Logger.Info("cluster: rejected a removed node", "node_id", p.id, "serial", p.serial)
		if p.protocol == protocolRaft {
			p.Close()
			continue
		}
		time.AfterFunc(removedGrace, func() { p.Close() }) // the listener's Close is earlier, or later: both may close
	}
}

// tellRemoved says whether the peer is still a member: what a removed node is
// told, and nothing else. Who cannot tell says nothing: a node that is told that
// it was removed seals itself for good.
func (l *Listener) tellRemoved(ctx context.Context, p *peer) {
	word := byte(answerMember)
	switch err := l.askAdmit(p.serial); {
	case errors.Is(err, ErrRemoved):
		word = answerRemoved
	case err != nil:
		return
	}
	setDeadline(ctx, p)
	p.Write([]byte{word}) // a peer that has gone asks again
}

// Removed asks the node at addr whether it takes this one for removed.
func (l *Listener) Removed(ctx context.Context, addr string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	p, err := l.dial(ctx, addr, "", protocolRemoved)
	if err != nil {
		return false, err
	}
	defer p.Close()
	setDeadline(ctx, p)
	var word [1]byte
	if _, err := p.Read(word[:]); err != nil {
		return false, fmt.Errorf("cluster: ask %s: %w", addr, err)
	}
	return word[0] == answerRemoved, nil
}

func setDeadline(ctx context.Context, c net.Conn) {
	if d, ok := ctx.Deadline(); ok {
		c.SetDeadline(d)
	}
}
