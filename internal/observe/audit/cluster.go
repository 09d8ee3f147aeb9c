package audit

import (
	"cmp"
	"context"
	"crypto/hmac"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/strongroom/strongroom/internal/storage"
)

// Peers reaches the other members of the cluster.
type Peers interface {
	PeerIDs() []string
	// ScanAudit calls Journal.Scan on a member, with a timeout. It reports errors in Scan.Failure.
	ScanAudit(ctx context.Context, id string, r ScanRequest) Scan
}

// Reason says why a node's records are missing from a search.
type Reason string

const (
	Unreachable Reason = "unreachable"
	TimedOut    Reason = "timeout"
	Sealed      Reason = "sealed"
	NotReady    Reason = "not_ready"
	noDevice    Reason = "no_device"
	unreadable  Reason = "unreadable"
	rotated     Reason = "rotated"
	notIncluded Reason = "not_included"
)

var explanations = map[Reason]string{
	Unreachable: "it is unreachable",
	TimedOut:    "it did not respond in time",
	Sealed:      "it is sealed",
	NotReady:    "it is not ready to serve requests; search again",
	noDevice:    "it has no matching audit device that writes to a file without log_raw",
	unreadable:  "it cannot read its audit file",
	rotated:     "its audit file was rotated during the search",
	notIncluded: "the search began without it; search again",
}

// isReason reports whether a node's state in a cursor says why the node is left out.
func isReason(state string) bool { return explanations[Reason(state)] != "" }

// Page is one page of a search.
type Page struct {
	Missing  []MissingNode     `json:"missing_nodes"` // on this page or an earlier one
	Starts   []LogStart        `json:"log_starts"`    // reached on this page
	Searched []string          `json:"searched_nodes"`
	Device   string            `json:"device"`
	Node     string            `json:"node_id"` // that merged the records
	Records  []json.RawMessage `json:"records"`
	// Next continues the search, even if this page has fewer than Limit records. It is empty on the last page.
	Next    string `json:"next"`
	Scanned int64  `json:"scanned_bytes"`
	Skipped int    `json:"skipped_lines"` // damaged, or longer than maxRecord
}

// MissingNode is a node that could not be searched.
type MissingNode struct {
	ID      string `json:"node_id"`
	Reason  Reason `json:"reason"`
	Message string `json:"message"`
}

// LogStart says that a node's current file begins after the start of the time range.
type LogStart struct {
	ID      string `json:"node_id"`
	Message string `json:"message"`
}

// AuditSummary omits the records, or the log would grow by being read.
func (p *Page) AuditSummary() any {
	return map[string]any{"device": p.Device, "records": len(p.Records), "scanned_bytes": p.Scanned}
}

// Warnings names the missing nodes.
func (p *Page) Warnings() (messages []string) {
	for _, n := range p.Missing {
		messages = append(messages, n.Message)
	}
	return messages
}

// ScanRequest asks one node for its part of a page.
type ScanRequest struct {
	Query Query `json:"query"`
	// Proof shows that the sender is unsealed, because a cluster certificate alone can be copied from a disk.
	// It depends on the recipient's ID, because another node may have taken over the address.
	Proof []byte `json:"proof"`
}

func (s *State) searchProof(recipient string) []byte { return salt(s.Key, "search/"+recipient) }

// Scan serves another node's Search. That node has authorized and audited the request.
func (j *Journal) Scan(ctx context.Context, tx *storage.Tx, r ScanRequest) (Scan, error) {
	k, err := j.load(ctx, tx)
	if err != nil {
		return Scan{}, err
	}
	if len(k.state.Key) == 0 || !hmac.Equal(r.Proof, k.state.searchProof(j.log.options.Node)) {
		return Scan{Failure: Unreachable}, nil
	}

	s, err := k.devices.scan(ctx, r.Query)
	j.logScanError(err)

	for i, match := range s.Matches { // before they leave this node
		s.Matches[i].Record, err = censor(match.Record, r.Query.Scope != nil)
		if err != nil {
			return Scan{}, err
		}
	}
	return s, nil
}

// logScanError logs the details that Scan.Failure omits.
func (j *Journal) logScanError(err error) {
	if _, invalid := errors.AsType[*Invalid](err); err != nil && !invalid {
		j.log.options.Logger.Error("cannot search the audit file", "error", err)
	}
}

// Search merges the records of all nodes, newest first. It holds at most one Scan of each node in memory.
// A node that fails is left out of all later pages too: its records would be out of order, and each page would wait for it.
func (j *Journal) Search(ctx context.Context, tx *storage.Tx, q Query) (*Page, error) {
	k, err := j.load(ctx, tx)
	if err != nil {
		return nil, err
	}

	q.Limit = cmp.Or(q.Limit, 100)
	if q.Limit < 1 || q.Limit > maxFound {
		return nil, invalidf("limit must be between 1 and %d", maxFound)
	}
	filters := []byte(" " + q.PathPrefix + " " + q.Name) // some tokens are recognized only after a separator
	containsToken := len(redactTokens(filters)) < len(filters)
	if containsToken {
		return nil, invalidf("a filter contains text in the form of a token, which the log hashes: search for a shorter part")
	}

	if q.Scope == nil {
		return j.searchNodes(ctx, k.devices, k.state.searchProof, q)
	}

	return j.searchForTenant(ctx, k, q)
}

// searchForTenant is searchNodes with an encrypted cursor, and without the details of the shared file.
func (j *Journal) searchForTenant(ctx context.Context, k *known, q Query) (*Page, error) {
	aead, err := k.state.cursorCipher()
	if err != nil {
		return nil, err
	}
	if q.Cursor != "" {
		encrypted, err := base64.RawURLEncoding.DecodeString(q.Cursor)
		if err != nil {
			return nil, errCursor
		}
		raw, err := aead.Open(nil, nil, encrypted, []byte(q.Scope.Path))
		if err != nil {
			return nil, errCursor
		}
		q.Cursor = string(raw)
	}

	p, err := j.searchNodes(ctx, k.devices, k.state.searchProof, q)
	if err != nil {
		return nil, err
	}

	p.Device, p.Scanned = "", 0 // they describe the shared file. So does Skipped, but those lines may be this tenant's
	if p.Next != "" {
		p.Next = base64.RawURLEncoding.EncodeToString(aead.Seal(nil, nil, []byte(p.Next), []byte(q.Scope.Path)))
	}
	return p, nil
}

// searchNodes scans the nodes that q covers, and merges one page.
func (j *Journal) searchNodes(ctx context.Context, local *Devices, proof func(id string) []byte, q Query) (*Page, error) {
	states, err := j.startCursor(q)
	if err != nil {
		return nil, err
	}

	self := j.log.options.Node
	ids := slices.Sorted(maps.Keys(states))
	scans := make([]Scan, len(ids))
	var localErr error
	var done sync.WaitGroup
	for i, id := range ids {
		nodeQuery := q
		nodeQuery.Cursor, _, _ = strings.Cut(states[id], "@") // without the time of a deferred scan
		scan := func() {
			switch {
			case id == self:
				scans[i], localErr = local.scan(ctx, nodeQuery)
			case j.Peers == nil:
				scans[i] = Scan{Failure: Unreachable}
			default:
				scans[i] = j.Peers.ScanAudit(ctx, id, ScanRequest{nodeQuery, proof(id)})
			}
		}

		at, nanos, isDeferred := parseDeferred(states[id])
		switch {
		case nodeQuery.Cursor == finished:
		case isReason(nodeQuery.Cursor):
			scans[i].Failure = Reason(nodeQuery.Cursor)
		case isDeferred: // mergeScans calls scan once this node's next match is the newest
			scans[i] = Scan{File: at.file, Start: at.offset, End: progress{Offset: at.offset, Time: nanos}, More: true, deferred: scan}
		default:
			done.Go(scan)
		}
	}
	done.Wait()

	p := &Page{Node: self, Records: mergeScans(scans, q.Limit), Missing: []MissingNode{}, Starts: []LogStart{}, Searched: []string{}}
	p.summarize(ids, scans, q.Scope != nil)

	for i, record := range p.Records {
		p.Records[i], err = censor(record, q.Scope != nil)
		if err != nil {
			return nil, fmt.Errorf("audit: search: %w", err)
		}
	}

	// The local error must not hide another node's different failure, or show a tenant the server's files.
	outcomesDiffer := slices.ContainsFunc(scans, func(s Scan) bool { return s.Failure != scans[0].Failure })
	if localErr == nil || q.Scope != nil || outcomesDiffer {
		j.logScanError(localErr)
		return p, ctx.Err()
	}
	if len(ids) > 1 && scans[0].Failure == noDevice {
		return nil, invalidf("%s", strings.Replace(localErr.Error(), "this node", "the cluster", 1))
	}
	return nil, localErr
}

// startCursor returns the state of each node that q covers. On the first page, all states are empty.
func (j *Journal) startCursor(q Query) (c cursor, err error) {
	members := []string{j.log.options.Node}
	if j.Peers != nil {
		members = append(members, j.Peers.PeerIDs()...)
	}

	c = cursor{}
	initial := ""
	if q.Cursor != "" {
		c, err = parseCursor(q.Cursor)
		if err != nil {
			return nil, err
		}
		initial = string(notIncluded) // for members that the cursor lacks
	}
	for _, id := range members {
		c[id] = cmp.Or(c[id], initial)
	}

	if q.Node == "" {
		return c, nil
	}
	if !slices.Contains(members, q.Node) {
		return nil, invalidf("node_id must be one of the cluster's members: %s", strings.Join(members, ", "))
	}
	return cursor{q.Node: c[q.Node]}, nil
}

// resumePoint returns where the node's next Scan begins, and whether it needs one.
func (s *Scan) resumePoint() (progress, bool) {
	if len(s.Matches) > 0 {
		return s.Matches[0].progress, true
	}
	return s.End, s.More
}

// newestScan returns the scan with the latest resume point, or nil if none has one.
func newestScan(scans []Scan) *Scan {
	var newest *Scan
	var latest int64
	for i := range scans {
		at, ok := scans[i].resumePoint()
		if !ok {
			continue
		}
		if newest == nil || at.Time > latest {
			newest, latest = &scans[i], at.Time
		}
	}
	return newest
}

// mergeScans removes up to limit of the newest matches from scans, and returns their records.
// It takes each node's matches in file order, so one offset separates returned records from the rest, whatever the clocks did.
func mergeScans(scans []Scan, limit int) []json.RawMessage {
	for i, s := range scans { // nodes may share one file
		if s.File != 0 && slices.ContainsFunc(scans[:i], func(other Scan) bool { return other.File == s.File }) {
			scans[i] = Scan{}
		}
	}

	var taken []hit
	for len(taken) < limit {
		newest := newestScan(scans)
		if newest == nil {
			break
		}
		if newest.deferred != nil {
			newest.deferred() // replaces *newest with the node's response
			continue
		}
		if len(newest.Matches) == 0 { // the next record may be in the part that this node has not read yet
			break
		}

		taken = append(taken, newest.Matches[0])
		newest.Matches = newest.Matches[1:]
	}

	// Concurrent requests reach a file slightly out of order.
	slices.SortStableFunc(taken, func(a, b hit) int { return cmp.Compare(b.Time, a.Time) })
	records := make([]json.RawMessage, len(taken))
	for i, m := range taken {
		records[i] = m.Record
	}
	return records
}

// summarize sets p's nodes, counts and cursor from what mergeScans left in scans.
func (p *Page) summarize(ids []string, scans []Scan, scoped bool) {
	next := cursor{}
	more := false
	for i, id := range ids {
		s := &scans[i]
		if s.Failure != "" {
			next[id] = string(s.Failure)
			message := fmt.Sprintf("Node %s was not searched: %s.", id, explanations[s.Failure])
			p.Missing = append(p.Missing, MissingNode{id, s.Failure, message})
			continue
		}

		next[id] = finished
		at, hasMore := s.resumePoint()
		if hasMore {
			next[id] = position{s.File, at.Offset}.String()
			more = true
		} else if s.Short {
			message := fmt.Sprintf("The log of node %s %s. Rotated files are not searched.", id, s.describeStart(scoped))
			p.Starts = append(p.Starts, LogStart{id, message})
		}

		madeNoProgress := len(s.Matches) > 0 && at.Offset == s.Start
		if s.deferred != nil || madeNoProgress { // with the time, the next page can defer this scan instead of repeating it
			next[id] += fmt.Sprintf("@%x", at.Time)
		}

		if p.Device == "" || id == p.Node {
			p.Device = cmp.Or(s.Device, p.Device)
		}
		p.Searched = append(p.Searched, id)
		p.Scanned += s.Start - at.Offset // files are read backwards
		p.Skipped += at.Skipped
	}

	if more {
		p.Next = next.String()
	}
}

// describeStart says when the file begins. A tenant gets only the minute, because the first record may be another tenant's.
func (s *Scan) describeStart(scoped bool) string {
	at := time.Unix(0, s.End.Time).UTC()
	switch {
	case s.Start == 0:
		return "is empty"
	case s.End.Time == math.MaxInt64: // the scan found no record, or stopped at one before Query.From
		return "has no earlier records"
	case scoped:
		return "begins within a minute after " + at.Truncate(time.Minute).Format(time.RFC3339)
	}
	return "begins at " + at.Format(time.RFC3339)
}
