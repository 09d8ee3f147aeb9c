package cluster

import "context"

// Redirect sends Raft's messages for the node id to addr, if that node proves its identity there. Updating the member list needs
// a leader, and electing one may need the vote of the node that moved.
func (l *Listener) Redirect(ctx context.Context, id, addr string) error {
	p, err := l.dial(ctx, addr, id, protocolRemoved)
	if err != nil {
		return err
	}
	_ = p.Close() // only the handshake matters

	l.moved.Store(id, addr)
	return nil
}

// dialRaft connects to the node id at its listed address, unless it was redirected. A redirect ends at its first failure, because
// the node may have moved again.
func (l *Listener) dialRaft(ctx context.Context, listed, id string) (*peer, error) {
	if addr, ok := l.moved.Load(id); ok && addr != listed {
		p, err := l.dial(ctx, addr.(string), id, protocolRaft)
		if err == nil {
			return p, nil
		}
		l.moved.CompareAndDelete(id, addr)
	}
	return l.dial(ctx, listed, id, protocolRaft)
}
