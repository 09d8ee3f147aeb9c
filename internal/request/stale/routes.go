package stale

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/kv"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	defaultUnreadDays    = 90
	defaultExpiresWithin = 30 * 24 * time.Hour
	defaultExpiryNotice  = 7 * 24 * time.Hour
	defaultLimit         = 1000
	maxLimit             = 10_000
)

type staleSecret struct {
	Path  string `json:"path" help:"Path of the secret, including its mount. The 'vault kv' commands accept this path."`
	Mount string `json:"mount"`
	Name  string `json:"name"`
	kv.Finding
}

type staleSecrets struct {
	Secrets      []staleSecret     `json:"secrets" help:"The stale secrets, sorted by path. A secret that is stale for several reasons has one entry per reason."`
	Total        int               `json:"total" help:"Number of entries, including those beyond the limit."`
	Checked      int               `json:"checked" help:"Number of secrets that were checked. A secret is skipped if the caller may not read its metadata or learn its name."`
	Truncated    bool              `json:"truncated"`
	Counts       map[string]int    `json:"counts" help:"Number of entries for each reason."`
	TrackedSince map[string]string `json:"tracked_since" help:"For each mount, the date when read tracking started."`
}

// Routes returns the route of sys/kv/stale.
func (m *Monitor) Routes() []engine.Route {
	return []engine.Route{{
		Path: "kv/stale",
		Help: "List the KV secrets that have expired or expire soon, are due for rotation, or have not been read recently. " +
			"The list also includes secrets that contain an expiring certificate.",
		Fields: []engine.Field{
			{Name: "path", Help: "A mount, folder or secret, such as secret/apps. The default is all KV mounts."},
			{
				Name:    "unread_days",
				Type:    engine.Int,
				Default: int64(defaultUnreadDays),
				Help:    "Report secrets that were not read for this many days. 0 turns this off.",
			},
			{
				Name: "expires_within",
				Type: engine.Duration,
				Help: "Report secrets and certificates that will expire within this duration. " +
					"The default is 7 days for secrets, and 30 days for certificates.",
			},
			{Name: "limit", Type: engine.Int, Default: int64(defaultLimit), Help: "Maximum number of entries, up to 10000."},
		},
		Answers: engine.Answers{engine.Read: staleSecrets{}},
		Read:    call.Handle(m.list),
	}}
}

func (m *Monitor) list(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	limit := req.Data.Int("limit")
	unreadDays := req.Data.Int("unread_days")
	switch within := req.Data.Duration("expires_within"); {
	case within > 0 && within < time.Hour: // such as 30, which means seconds
		return nil, engine.Invalidf("expires_within must be 0 or at least an hour; " +
			"a number without a unit means seconds, so add a unit, as in 30d")
	case limit < 1 || limit > maxLimit:
		return nil, engine.Invalidf("limit must be between 1 and %d", maxLimit)
	case unreadDays < 0:
		return nil, engine.Invalidf("unread_days must not be negative")
	}

	mounts, path, err := selectMounts(c, strings.Trim(req.Data.String("path"), "/"))
	if err != nil {
		return nil, err
	}

	if err := m.Recorder.Flush(ctx); err != nil { // a pending read or gap would change the result
		return nil, err
	}
	tracked, err := loadTracking(ctx, storage.Begin(m.Store))
	if err != nil {
		return nil, err
	}

	q := kv.StaleQuery{
		Path: path, Now: time.Now(), UnreadDays: unreadDays,
		ExpiresWithin: defaultExpiresWithin, ExpiryNotice: defaultExpiryNotice,
	}
	if req.Data.Has("expires_within") {
		q.ExpiresWithin = req.Data.Duration("expires_within")
		q.ExpiryNotice = q.ExpiresWithin
	}

	out := staleSecrets{Secrets: []staleSecret{}, Counts: map[string]int{}, TrackedSince: map[string]string{}}
	today := engine.DayOf(q.Now)
	var tooRecent []string
	for _, mounted := range mounts {
		mountPath := mounted.Entry.Path
		q.TrackedSince = tracked.start(mounted.Entry.UUID, today)
		q.MayRead = func(path string) bool { return c.ACL.Follows(c.Prefix + mountPath + path) } // readable without response wrapping
		q.MayList = func(path string) bool { return c.SeesInList(ctx, mountPath+path) }

		out.TrackedSince[mountPath] = q.TrackedSince.String()
		if unreadDays > 0 && int64(today-q.TrackedSince) <= unreadDays {
			tooRecent = append(tooRecent, fmt.Sprintf("%s (since %s)", mountPath, q.TrackedSince))
		}

		err := kv.ScanStale(ctx, engineRequest(c.Tx, mounted), q, func(status kv.Status) error {
			out.add(mountPath, status, int(limit))
			return nil
		})
		if err != nil {
			return nil, err
		}
	}

	out.truncate(int(limit))
	resp := &engine.Response{Data: out}
	if tooRecent != nil {
		resp.Warnings = []string{fmt.Sprintf("Reads have not been tracked long enough in these mounts, "+
			"so their unread secrets cannot be reported yet: %s", strings.Join(tooRecent, ", "))}
	}
	if out.Checked == 0 {
		resp.Warnings = append(resp.Warnings, "No secret was checked. "+
			`Make sure that the path does not include the data/ segment or a "*" wildcard. `+
			"The token needs the list and read capabilities on the secrets' metadata.")
	}
	return resp, nil
}

func (s *staleSecrets) add(mountPath string, status kv.Status, limit int) {
	s.Checked++
	for _, f := range status.Findings {
		s.Total++
		s.Counts[string(f.Reason)]++
		if s.Counts[string(f.Reason)] <= limit {
			s.Secrets = append(s.Secrets, staleSecret{mountPath + status.Name, mountPath, status.Name, f})
		}
	}
}

// truncate keeps the most urgent entries, so that many unread secrets cannot hide an expired one.
func (s *staleSecrets) truncate(limit int) {
	s.Truncated = s.Total > limit
	if !s.Truncated {
		return
	}

	urgency := []kv.Reason{
		kv.Expired, kv.CertificateExpired, kv.Expiring, kv.CertificateExpiring, kv.RotationDue, kv.InvalidSetting, kv.Unread,
	}
	slices.SortStableFunc(s.Secrets, func(a, b staleSecret) int {
		return slices.Index(urgency, a.Reason) - slices.Index(urgency, b.Reason)
	})
	s.Secrets = s.Secrets[:limit]
	slices.SortStableFunc(s.Secrets, func(a, b staleSecret) int { return cmp.Compare(a.Path, b.Path) })
}

// selectMounts returns the mounts to scan, and the rest of path. A mount that the caller cannot access looks like a missing one.
func selectMounts(c *call.Call, path string) ([]*mount.Mounted, string, error) {
	visible := slices.DeleteFunc(kvMounts(c.Routing), func(m *mount.Mounted) bool {
		return !c.ACL.AllowsUnder(c.Prefix + m.Entry.Path)
	})
	if path == "" {
		return visible, "", nil
	}

	mounted, rest, _ := c.Routing.Find(path)
	if !slices.Contains(visible, mounted) {
		return nil, "", engine.Invalidf("%q is not in a KV mount that this token can access: check the path. "+
			"To select a namespace, use -namespace instead of a path prefix", path)
	}
	return []*mount.Mounted{mounted}, rest, nil
}
