package cluster

import (
	"crypto/tls"
	"errors"
	"fmt"
)

// ErrOlderPeer means that the other node runs a release from which a cluster cannot upgrade node by node.
var ErrOlderPeer = errors.New("that node runs a release older than ca12fa1bb: upgrade through ca12fa1bb, or stop all nodes and upgrade them together")

// detectOlderPeer makes a client's handshake set isOlder. No message names a node's release, but only the older ones list
// their CAs when they request the client's certificate.
func detectOlderPeer(config *tls.Config, isOlder *bool) {
	config.GetClientCertificate = func(request *tls.CertificateRequestInfo) (*tls.Certificate, error) {
		*isOlder = len(request.AcceptableCAs) > 0
		return &config.Certificates[0], nil
	}
}

// recordRelease remembers what a dial has shown about the node id. It returns ErrOlderPeer if that node is older.
func (l *Listener) recordRelease(id string, isOlder bool) error {
	if !isOlder {
		l.older.Delete(id)
		return nil
	}

	if _, wasKnown := l.older.Swap(id, true); !wasKnown {
		l.cfg.Logger.Error("refusing a node", "node_id", id, "error", ErrOlderPeer)
		l.closeRaftConnections(id)
	}
	return olderPeerError(id)
}

// checkInboundRelease keeps an older node from leading this one. Only a dial shows its release, but a node without a leader
// dials all voters, and so learns of their upgrades.
func (l *Listener) checkInboundRelease(p *peer) error {
	if _, isOlder := l.older.Load(p.id); isOlder && p.protocol == protocolRaft {
		return olderPeerError(p.id)
	}
	return nil
}

func olderPeerError(id string) error { return fmt.Errorf("refused node %q: %w", id, ErrOlderPeer) }

func (l *Listener) closeRaftConnections(id string) {
	var found []*peer
	l.mu.Lock()
	for p := range l.open {
		if p.id == id && p.protocol == protocolRaft {
			found = append(found, p)
		}
	}
	l.mu.Unlock()

	for _, p := range found {
		p.Close()
	}
}
