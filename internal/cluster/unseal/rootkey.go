package unseal

import (
	"context"
	"errors"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/reads"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/storage/barrier"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// rootKeyServer sends the root key to authenticated peers.
type rootKeyServer struct {
	peers  *Peers // nil: refuse all
	id     string // of this node
	member func() *member.Member
	logger hclog.Logger

	mu   sync.Mutex
	last map[string]time.Time // each member's last request; members only, so it stays small
}

// Serve registers the handlers for peer unseal and for the instance ID on the cluster port.
func (u *Unsealer) Serve(mux *http.ServeMux) {
	s := &rootKeyServer{peers: u.peers, id: u.id, member: u.node.Member, logger: u.logger}
	unsealRoute.Handle(mux, s.serve)
	instanceRoute.Handle(mux, u.serveInstance)
}

// serve responds with the raw root key.
func (s *rootKeyServer) serve(ctx context.Context, req rpc.Request[unsealRequest]) (rpc.Key, error) {
	root, who, err := s.releaseRootKey(ctx, req.PeerID, req.Body)
	switch {
	case err == nil:
		s.logger.Info("sending the root key to a peer so that it can unseal itself",
			"node_id", req.PeerID, "pod", who.Name, "pod_uid", who.UID,
			"namespace", who.Namespace, "service_account", who.ServiceAccount)
		return rpc.Key{Bytes: root}, nil
	case errors.Is(err, errTooOften):
		return rpc.Key{}, rpc.Error(http.StatusTooManyRequests, err.Error())
	case errors.Is(err, barrier.ErrSealed):
		return rpc.Key{}, errors.New("this node is sealed")
	case errors.Is(err, errRefused):
		s.logger.Warn("refusing to unseal a peer", "node_id", req.PeerID, "reason", err)
		return rpc.Key{}, rpc.Error(http.StatusForbidden, err.Error())
	default:
		s.logger.Error("cannot determine whether to unseal a peer", "node_id", req.PeerID, "error", err)
		return rpc.Key{}, errors.New("cannot verify the requester's identity: see the log of the node that sent this response")
	}
}

// releaseRootKey returns the root key for the member id, if body proves that it is
// asking from its own pod.
func (s *rootKeyServer) releaseRootKey(ctx context.Context, id string, body io.Reader) (secret.Bytes, pod, error) {
	p := s.peers
	m := s.member()
	switch {
	case p == nil:
		return nil, pod{}, refuseUnseal("this node does not unseal its peers: it has no seal \"peer\" stanza")
	case m == nil || m.Barrier.Sealed():
		return nil, pod{}, barrier.ErrSealed
	}

	asker, ok := m.FindMember(id)
	if !ok || id == s.id {
		return nil, pod{}, refuseUnseal("%q is not one of the other members of the cluster", id)
	}
	if allowed := s.allow(id, time.Now()); !allowed {
		return nil, pod{}, errTooOften
	}

	request, err := readUnsealRequest(body)
	if err != nil {
		return nil, pod{}, err
	}

	who, err := p.identifyPod(ctx, request.Token)
	if err != nil {
		return nil, pod{}, err
	}
	want, err := p.expectedIdentity(ctx)
	if err != nil {
		return nil, pod{}, err
	}
	if err := p.checkPod(who, want, asker); err != nil {
		return nil, pod{}, err
	}

	// A lagging node may not know that the requester was removed.
	if caughtUp := catchUp(ctx, m); !caughtUp {
		return nil, pod{}, reads.ErrBehind
	}
	if _, ok := m.FindMember(id); !ok {
		return nil, pod{}, refuseUnseal("%q was removed from the cluster", id)
	}

	root, err := m.Barrier.RootKey(ctx)
	return root, who, err
}

// allow rate-limits the requests of id.
func (s *rootKeyServer) allow(id string, now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if last, ok := s.last[id]; ok && now.Sub(last) < minRequestInterval {
		return false
	}

	if s.last == nil {
		s.last = map[string]time.Time{}
	}
	s.last[id] = now
	return true
}
