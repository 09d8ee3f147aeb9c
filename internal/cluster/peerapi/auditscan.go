package peerapi

import (
	"cmp"
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/observe/audit"
)

const (
	auditScanTimeout = 5 * time.Second
	maxAuditScanBody = 8 << 20 // a Scan has up to 5 MiB of records, in base64
)

var auditScanRoute = rpc.Route[audit.ScanRequest, audit.Scan]{
	Method:      http.MethodPost,
	Path:        "/cluster/v1/audit-scan",
	MaxRequest:  maxAuditScanBody,
	MaxResponse: maxAuditScanBody,
}

// AuditScan carries the parts of an audit search between members.
type AuditScan struct{ Node Node }

// Serve registers the handler on the cluster port.
func (a AuditScan) Serve(mux *http.ServeMux) { auditScanRoute.Handle(mux, a.handle) }

func (a AuditScan) handle(ctx context.Context, req rpc.Request[audit.ScanRequest]) (audit.Scan, error) {
	query, err := req.Decode()
	if err != nil {
		return audit.Scan{}, rpc.Error(http.StatusBadRequest, "the query is malformed")
	}

	if m := a.Node.Member(); m == nil || m.Barrier.Sealed() {
		return audit.Scan{Failure: audit.Sealed}, nil
	}
	s := cmp.Or(a.Node.Session(), a.Node.Reader())
	if s == nil {
		return audit.Scan{Failure: audit.NotReady}, nil
	}

	scan, err := s.ScanAudit(ctx, query)
	if err != nil {
		return audit.Scan{Failure: audit.NotReady}, nil
	}
	return scan, nil
}

// PeerIDs implements audit.Peers.
func (a AuditScan) PeerIDs() (ids []string) {
	for _, peer := range a.Node.Member().OtherMembers() {
		ids = append(ids, peer.ID)
	}
	return ids
}

// ScanAudit implements audit.Peers.
func (a AuditScan) ScanAudit(ctx context.Context, id string, r audit.ScanRequest) audit.Scan {
	m := a.Node.Member()
	peer, ok := m.FindMember(id)
	if !ok {
		return audit.Scan{Failure: audit.Unreachable}
	}

	ctx, cancel := context.WithTimeout(ctx, auditScanTimeout)
	defer cancel()

	scan, err := auditScanRoute.Call(ctx, m, peer.Address, r)
	switch {
	case err == nil:
		return scan
	case rpc.Status(err) == 0 && ctx.Err() != nil:
		return audit.Scan{Failure: audit.TimedOut}
	}
	return audit.Scan{Failure: audit.Unreachable}
}
