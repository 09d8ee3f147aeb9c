package peerapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/observe/audit"
)

const (
	auditScanPath    = "/cluster/v1/audit-scan"
	auditScanTimeout = 5 * time.Second
	maxAuditScanBody = 8 << 20 // a Scan has up to 5 MiB of records, in base64; Member.CallPeer accepts only 1 MiB
)

// AuditScan carries the parts of an audit search between members.
type AuditScan struct{ Node Node }

// Serve registers the handler on the cluster port.
func (a AuditScan) Serve(mux *http.ServeMux) { mux.Handle("POST "+auditScanPath, a) }

func (a AuditScan) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var req audit.ScanRequest
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxAuditScanBody)).Decode(&req); err != nil {
		http.Error(w, "the query is malformed", http.StatusBadRequest)
		return
	}
	result := audit.Scan{Failure: audit.NotReady}
	if m := a.Node.Member(); m == nil || m.Barrier.Sealed() {
		result.Failure = audit.Sealed
	} else if s := cmp.Or(a.Node.Session(), a.Node.Reader()); s != nil {
		if scan, err := s.ScanAudit(r.Context(), req); err == nil {
			result = scan
		}
	}
	member.WriteResponse(w, result)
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
	scan, err := fetchAuditScan(ctx, m, peer.Address, r)
	switch {
	case err == nil:
		return scan
	case ctx.Err() != nil:
		return audit.Scan{Failure: audit.TimedOut}
	}
	return audit.Scan{Failure: audit.Unreachable}
}

func fetchAuditScan(ctx context.Context, m *member.Member, addr string, r audit.ScanRequest) (scan audit.Scan, err error) {
	body, err := json.Marshal(r)
	if err != nil {
		return scan, err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+addr+auditScanPath, bytes.NewReader(body))
	if err != nil {
		return scan, err
	}
	resp, err := m.PeerTransport(addr).RoundTrip(req)
	if err != nil {
		return scan, err
	}
	defer resp.Body.Close()
	switch resp.StatusCode {
	case http.StatusOK:
		err = json.NewDecoder(io.LimitReader(resp.Body, maxAuditScanBody)).Decode(&scan)
	case http.StatusNotFound:
		scan.Failure = audit.Unsupported
	default:
		scan.Failure = audit.Unreachable
	}
	return scan, err
}
