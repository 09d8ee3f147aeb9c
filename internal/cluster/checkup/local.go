package checkup

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/shirou/gopsutil/v4/disk"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/rpc"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/internal/storage/seal"
)

// checkupRoute is where a node checks itself for the active node, on the cluster port.
var checkupRoute = rpc.Route[rpc.None, response]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/checkup",
	Timeout: reportTimeout,
}

type response struct {
	doctor.Local
	Received time.Time `json:"received"`
	Sent     time.Time `json:"sent"`

	Fault      *health.Fault `json:"fault"`
	ClockFault *health.Fault `json:"clock_fault"`
}

// Serve responds on the cluster port, even while the node is sealed.
func (c *Collector) Serve(mux *http.ServeMux) { checkupRoute.Handle(mux, c.serveCheckup) }

func (c *Collector) serveCheckup(ctx context.Context, req rpc.Request[rpc.None]) (response, error) {
	received := time.Now()
	m := c.Node.Member()
	maxAge, err := time.ParseDuration(req.Query.Get("max_age"))
	if m == nil || err != nil || maxAge < 0 {
		return response{}, errors.New("this node is starting, or max_age is invalid")
	}

	resp := response{Received: received}
	m.Store.Probe(ctx, received.Add(-maxAge))
	resp.Fault = c.Node.Fault()
	if !resp.Fault.IsVolumeDown() { // the other checks would hang, or mistake the volume's errors for damage
		resp.Local = c.checkLocalNode(ctx, m, maxAge)
		resp.Fault = c.Node.Fault()
	}

	resp.ClockFault = c.Node.ClockFault()
	resp.Sent = time.Now()
	return resp, nil
}

// checkLocalNode checks this node. Each goroutine sets different fields.
func (c *Collector) checkLocalNode(ctx context.Context, m *member.Member, maxAge time.Duration) (l doctor.Local) {
	ctx, cancel := context.WithTimeout(ctx, localTimeout)
	defer cancel()

	since := time.Now().Add(-maxAge)
	var checks sync.WaitGroup
	checks.Go(func() { c.checkSeals(ctx, m, since, &l) })
	checks.Go(func() {
		auditDirs := c.checkAudit(ctx, m, since, &l)
		c.checkDisks(ctx, auditDirs, &l)
	})
	checks.Go(func() { l.Files = c.checkFiles(ctx, m, maxAge == 0) })
	checks.Go(func() { l.Pod = c.Pod.check(ctx) })

	l.Unreachable = unreachableMembers(ctx, m)
	l.AddressWarning = c.Membership.Addresses.Warning()
	l.HostIP = c.HostIP
	l.Addresses = localAddresses()
	l.SavedData = c.savedData(m)
	l.Access = c.checkAccess()

	if c.TLSIssuer != nil {
		l.TLSIssuer = c.TLSIssuer()
	}
	if c.KitCA != nil {
		l.KitCA = c.KitCA()
	}
	if c.ConfigChanges != nil {
		changes, err := c.ConfigChanges()
		l.ConfigChanges = changes
		l.ConfigInvalid = err != nil // the error may quote a secret
	}
	if c.Certificates != nil {
		var err error
		l.Certificates, err = c.Certificates()
		if err != nil {
			l.TLSError = err.Error()
		}
	}
	checks.Wait()

	if c.Heartbeat != nil {
		l.Heartbeat = c.Heartbeat.Status()
	}
	return l
}

// savedData returns the copies that the store has created of its data after mismatches, or nil.
func (c *Collector) savedData(m *member.Member) *doctor.SavedData {
	names, _ := m.Store.SavedStates() // without a copy, the doctor advises deleting nothing
	dir, err := filepath.Abs(c.Files.Path())
	if err != nil || len(names) == 0 {
		return nil
	}

	saved := &doctor.SavedData{Dir: dir, Identity: filepath.Base(c.Files.IdentityPath()), IsCurrent: m.Store.IsSaved()}
	for _, name := range names {
		saved.States = append(saved.States, filepath.Join(filepath.Base(c.Files.RaftDir()), name))
	}
	return saved
}

func unreachableMembers(ctx context.Context, m *member.Member) (ids []string) {
	others := m.OtherMembers()
	states := m.FetchPeerStates(ctx)
	for _, s := range others {
		if _, responds := states[s.ID]; !responds {
			ids = append(ids, s.ID)
		}
	}
	return ids
}

func (c *Collector) checkSeals(ctx context.Context, m *member.Member, since time.Time, l *doctor.Local) {
	if c.Node.Session() == nil && c.Unsealer.Report().Pending > 0 {
		m.CaughtUp() // the change may have been committed a moment ago; if this fails, it is reported as pending
	}
	c.Unsealer.Recheck(ctx, since)

	report := c.Unsealer.Report()
	seals := c.Unsealer.Seals()
	stored, known, _ := m.Seal() // a failed storage stops the node
	l.SealChange = report.Pending > 0
	l.SealMigration = known && seals.Migrating(stored)

	for _, s := range report.Seals {
		isRelevant := s.Needed || s.Healthy
		if s.Type == seal.Shamir || !isRelevant {
			continue
		}

		status := doctor.OK
		switch {
		case s.Failed():
			status = doctor.Critical
		case s.Problem == unseal.ProblemUnchecked, s.Enrolled && s.LastCheck.Before(since):
			status = doctor.Unknown
		}

		perNode := slices.ContainsFunc(seals.Configured, func(n seal.Named) bool { return n.Name == s.Name && n.PerNode })
		state := doctor.Seal{
			Name:     s.Name,
			Status:   status,
			Text:     s.Problem,
			Enrolled: s.Enrolled,
			PerNode:  perNode,
		}
		state.Transit = s.Type == "transit"
		state.OwnCluster = errors.Is(s.Err, seal.ErrOwnCluster)
		c.describeSealFiles(ctx, seals.Configured, &state)
		l.Seals = append(l.Seals, state)
	}
}

// checkAudit returns the directories of the audit files that work, or only lack space. Asking about another's disk could hang.
func (c *Collector) checkAudit(ctx context.Context, m *member.Member, since time.Time, l *doctor.Local) (dirs []string) {
	s := cmp.Or(c.Node.Session(), c.Node.Reader())
	if s == nil {
		return nil
	}
	if isStandby := c.Node.Session() == nil; isStandby && !m.CaughtUp() {
		return nil
	}

	devices, err := s.TestAudit(ctx, since)
	l.AuditChecked = err == nil

	for _, h := range devices {
		if h.Discards {
			l.AuditDiscards = append(l.AuditDiscards, h.Path)
			continue
		}

		d := doctor.AuditDevice{Path: h.Path, Unconfirmed: h.UDP}
		if h.Err != nil {
			d.Error = h.Err.Error()
		}

		if h.File != "" && audit.IsDiskFull(h.Err) {
			d.DiskFull = true
			d.Error = h.File + ": " + d.Error
			dirs = append(dirs, filepath.Dir(h.File))
		} else if h.Err == nil && isRegularFile(h.File) {
			dirs = append(dirs, filepath.Dir(h.File))
		}
		l.Audit = append(l.Audit, d)
	}
	return dirs
}

func isRegularFile(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// logDirectory returns the directory that log_file fills, or "". It follows no links, because /dev/stdout is one.
func logDirectory(logFile string) string {
	info, err := os.Lstat(logFile)
	if err != nil {
		return ""
	}

	switch {
	case info.IsDir():
		return filepath.Clean(logFile)
	case info.Mode().IsRegular():
		return filepath.Dir(logFile)
	}
	return ""
}

func (c *Collector) checkDisks(ctx context.Context, dirs []string, l *doctor.Local) {
	if dir := logDirectory(c.LogFile); dir != "" {
		dirs = append(dirs, dir)
	}

	l.Volatile = c.Files.Dir == ""
	if !l.Volatile {
		dirs = append(dirs, c.Files.Path())
		_, err := os.Stat(c.Files.IdentityPath())
		isAbsent := err != nil || !raftstore.Present(c.Files.RaftDir())
		l.DataMissing = isAbsent && c.findForbiddenFile(checkAccess) == "" // without permission, the data only seems absent
	}

	diskIndex := map[volume]int{}
	for _, dir := range slices.Compact(slices.Sorted(slices.Values(dirs))) {
		usage, err := disk.UsageWithContext(ctx, dir)
		if err != nil {
			l.Disks = append(l.Disks, doctor.Reading{Name: dir, Status: doctor.Unknown, Text: err.Error()})
			continue
		}
		if dir == c.Files.Path() && doctor.IsVolatile(usage) {
			l.Volatile = true
		}

		id := identifyVolume(usage)
		if i, seen := diskIndex[id]; seen {
			l.Disks[i].Text += ". It also contains " + dir
			continue
		}
		diskIndex[id] = len(l.Disks)
		l.Disks = append(l.Disks, doctor.CheckDiskInUse(usage))
	}
}
