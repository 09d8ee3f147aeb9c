package kv

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// Reason says why a secret is stale.
type Reason string

// The reasons.
const (
	Expired             Reason = "expired"
	Expiring            Reason = "expiring"
	RotationDue         Reason = "rotation_due"
	InvalidSetting      Reason = "invalid_setting"
	CertificateExpired  Reason = "certificate_expired"
	CertificateExpiring Reason = "certificate_expiring"
	Unread              Reason = "unread"
)

// Finding is one reason why a secret is stale.
type Finding struct {
	Reason  Reason `json:"reason" help:"Why the secret is stale: expired, expiring, rotation_due, invalid_setting, certificate_expired, certificate_expiring or unread."`
	Date    string `json:"date" help:"UTC date when the secret or certificate expires, or when the rotation became due. If the reason is 'unread', this is the day of the last read or the day when read tracking started, whichever is later. If the reason is 'invalid_setting', the date is empty."`
	Message string `json:"message"`
}

// Status is the result of checking one secret. It has at most one finding for each reason.
type Status struct {
	Name     string
	Findings []Finding
	// HasInvalidDate is set if the finding InvalidSetting is about expires_at.
	HasInvalidDate bool

	usage    usage
	readable bool // the current version is not deleted
}

// NeedsStoring reports whether StoreStatus would record anything new.
func (s Status) NeedsStoring() bool {
	startsTracking := s.readable && s.usage.FirstSeen == 0
	return startsTracking || !slices.Equal(s.usage.Reported, s.reasons())
}

func (s Status) reasons() (reasons []Reason) {
	for _, f := range s.Findings {
		reasons = append(reasons, f.Reason)
	}
	return reasons
}

// StaleQuery selects the secrets and thresholds of a scan.
type StaleQuery struct {
	Path          string // a secret or folder, without a trailing slash; "": the whole mount
	Now           time.Time
	UnreadDays    int64                  // 0: no secret is reported as unread
	ExpiresWithin time.Duration          // for certificates
	ExpiryNotice  time.Duration          // how long before its expires_at a secret is reported as expiring
	TrackedSince  engine.Day             // reads up to this day may be missing
	MayRead       func(path string) bool // takes an API path below the mount
	MayList       func(path string) bool // whether the caller may learn that name; nil: every name
}

// IsEngine reports whether e is an engine of this package. A plugin can have the type "kv" too.
func IsEngine(e engine.Engine) bool {
	switch e.(type) {
	case plain, versioned:
		return true
	}
	return false
}

func isVersioned(m engine.Mount) bool { return m.Options["version"] == "2" }

func apiPaths(m engine.Mount, name string) (metadata, data string) {
	if isVersioned(m) {
		return "metadata/" + name, "data/" + name
	}
	return name, name
}

// ScanStale calls visit with the status of each selected secret, in order. It adds nothing to the transaction of req.
func ScanStale(ctx context.Context, req *engine.Request, q StaleQuery, visit func(Status) error) error {
	detached := *req
	return req.Storage.View(secretPrefix).VisitKeys(ctx, q.Path, func(name string) error {
		metadataPath, dataPath := apiPaths(req.Mount, name)
		inScope := q.Path == "" || name == q.Path || name[len(q.Path)] == '/'
		if !inScope || !q.MayRead(metadataPath) {
			return nil
		}
		isHidden := name != q.Path && q.MayList != nil && !q.MayList(metadataPath) // the caller already knows q.Path
		if isHidden {
			return nil
		}

		detached.Storage = req.Storage.Detach()
		status, err := q.check(ctx, &detached, name, q.MayRead(dataPath))
		if err != nil {
			return fmt.Errorf("check %s%s: %w", req.Mount.Path, name, err)
		}
		return visit(status)
	})
}

// CheckStale returns the status of one secret, which need not exist. It ignores q.Path and q.MayList,
// and asks q.MayRead only about the data.
func CheckStale(ctx context.Context, req *engine.Request, q StaleQuery, name string) (Status, error) {
	_, dataPath := apiPaths(req.Mount, name)
	return q.check(ctx, req, name, q.MayRead(dataPath))
}

func (q StaleQuery) check(ctx context.Context, req *engine.Request, name string, mayReadData bool) (Status, error) {
	status := Status{Name: name}
	s, err := openPath(ctx, req, name)
	if err != nil {
		return status, err
	}
	status.usage, err = loadUsage(ctx, s.view, name)
	if err != nil {
		return status, err
	}

	current, ok := s.version(s.current)
	status.readable = ok && current.readable(q.Now.UnixNano())
	if !status.readable {
		return status, nil
	}

	if isVersioned(req.Mount) {
		e, err := s.loadExpiry(ctx)
		if err != nil {
			return status, err
		}
		status.Findings = q.checkExpiry(&s.record, &e)
		status.HasInvalidDate = e.hasInvalidDate
	}
	if mayReadData {
		status.Findings = append(status.Findings, q.checkCertificates(s.data)...)
	}
	status.Findings = append(status.Findings, q.checkUnread(status.usage)...)
	return status, nil
}

func (q StaleQuery) checkExpiry(r *record, e *expiry) (findings []Finding) {
	problems := e.applyCustom(r.custom)
	switch {
	case e.ExpiresAt.IsZero():
	case !q.Now.Before(e.ExpiresAt):
		findings = append(findings, Finding{Expired, formatDate(e.ExpiresAt), "expired at " + e.ExpiresAt.Format(time.RFC3339)})
	case !q.Now.Add(q.ExpiryNotice).Before(e.ExpiresAt):
		findings = append(findings, Finding{Expiring, formatDate(e.ExpiresAt), "expires at " + e.ExpiresAt.Format(time.RFC3339)})
	}

	current, _ := r.version(r.current)
	written := time.Unix(0, current.created)
	if due := written.Add(e.RotateAfter); e.RotateAfter > 0 && !q.Now.Before(due) {
		message := fmt.Sprintf("version %d was written on %s", r.current, formatDate(written))
		findings = append(findings, Finding{RotationDue, formatDate(due), message})
	}

	if problems != nil {
		findings = append(findings, Finding{InvalidSetting, "", strings.Join(problems, "; ")})
	}
	return findings
}

// checkUnread counts only whole days on which reads were tracked, because people delete the secrets that it reports.
func (q StaleQuery) checkUnread(u usage) []Finding {
	since := max(u.LastRead, u.FirstSeen, q.TrackedSince)
	days := int64(engine.DayOf(q.Now) - since - 1) // excludes both since and today
	switch {
	case q.UnreadDays == 0 || u.FirstSeen == 0 || days < q.UnreadDays:
		return nil
	case since == u.LastRead:
		return []Finding{{Unread, since.String(), "last read on " + since.String()}}
	}
	return []Finding{{Unread, since.String(), "not read since tracking started on " + since.String()}}
}

func formatDate(t time.Time) string { return t.UTC().Format(time.DateOnly) }
