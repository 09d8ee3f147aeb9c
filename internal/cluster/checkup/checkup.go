// Package checkup collects the facts for the doctor's report. Every node checks its own seals, audit devices, disks and
// certificates, and the active node asks them all.
//
// Reports are computed on demand, one at a time, so an idle cluster pays nothing and many readers cost no more than one.
package checkup

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active"
	"github.com/strongroom/strongroom/internal/cluster/ceremony"
	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/cluster/membership"
	"github.com/strongroom/strongroom/internal/cluster/unseal"
	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// localTimeout leaves time for a slow TPM or HSM.
	localTimeout  = 12 * time.Second
	reportTimeout = localTimeout + 3*time.Second

	// scrapeMaxAge is how long scrapes reuse the checks of disks, seals and audit devices, which cost money or write a record.
	scrapeMaxAge = 45 * time.Second
	// A scrape reuses a report for scrapeReuse. If a new one takes longer than scrapeWait, it accepts one up to scrapeFallback old.
	scrapeReuse    = 10 * time.Second
	scrapeWait     = 3 * time.Second
	scrapeFallback = 150 * time.Second
)

// Options describes the process that the node runs in.
type Options struct {
	Dev       bool
	Trial     bool
	Namespace string // in Kubernetes; "" on other machines
	AuditFile string // see doctor.Facts
	LogFile   string // a file, a directory or ""

	Recommended string // see doctor.Facts
	HostIP      string // see doctor.Local
	Pod         *Pod   // nil on other machines

	// AcceptedWarnings returns the codes that the owner accepts. It may be nil.
	AcceptedWarnings func(hasShrunk bool) []string

	Heartbeat *heartbeat.Sender // may be nil

	// Access has the fields that the configuration determines.
	Access doctor.NodeAccess
	// TLSIssuer says who issued the listeners' certificates. It may be nil.
	TLSIssuer func() doctor.TLSIssuer
	// KitCA compares the CA in the recovery Secret with the current one. It may be nil.
	KitCA func() string
	// Certificates judges the listeners' certificates. Its error says why their files would not load. It may be nil.
	Certificates func() ([]doctor.Reading, error)
	// ConfigChanges names the settings on disk that the process has not applied. It may be nil.
	ConfigChanges func() ([]string, error)
}

// Node is the state of this node. Each method may return nil.
type Node interface {
	Member() *member.Member
	Session() *active.Session
	Reader() *active.Session
	Fault() *health.Fault
	ClockFault() *health.Fault
}

type Config struct {
	Options
	Node             Node
	Files            member.Files
	APIAddr, Version string
	Membership       *membership.Membership
	Unsealer         *unseal.Unsealer
	Ceremonies       *ceremony.Ceremonies
}

// Collector computes reports while Run runs. It is safe for concurrent use.
type Collector struct {
	Config
	verifier *verifier
	requests chan request
	last     atomic.Pointer[result]
}

type request struct {
	since  time.Time     // a report that began later will do
	maxAge time.Duration // of the checks of seals and audit devices; 0 also checks the buckets afresh
	done   chan *result  // receives nil if this node is not active
}

type result struct {
	doctor.Report
	began   time.Time
	maxAge  time.Duration
	session *active.Session
}

// satisfies reports whether r, which may be nil, is from session and recent enough for req.
func (r *result) satisfies(req request, session *active.Session) bool {
	if r == nil || r.session != session {
		return false
	}
	return r.began.After(req.since) && r.maxAge <= req.maxAge
}

func New(config Config) *Collector {
	c := &Collector{Config: config, requests: make(chan request)}
	c.verifier = newVerifier(c.verifyFiles)
	return c
}

// Run serves requests until ctx is done.
func (c *Collector) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case req := <-c.requests:
			r := c.last.Load()
			session := c.Node.Session()
			if session != nil && !r.satisfies(req, session) {
				r = &result{began: time.Now(), maxAge: req.maxAge, session: session}
				r.Report = doctor.Evaluate(c.collectFacts(ctx, session, req.maxAge))
			}

			if session == nil || session != c.Node.Session() { // not active, or leadership changed during the checks
				r = nil
			}
			c.last.Store(r)
			req.done <- r
		}
	}
}

func (c *Collector) get(ctx context.Context, since time.Time, maxAge time.Duration) (doctor.Report, error) {
	// First, because the other checks could hang with the disk. A node that cannot write has no Session.
	if c.Node.Session() != nil {
		c.Node.Member().Store.Probe(ctx, time.Now().Add(-maxAge))
	}
	if c.Node.Session() == nil {
		return doctor.Report{}, storage.ErrNotLeader
	}

	req := request{since, maxAge, make(chan *result, 1)}
	select {
	case c.requests <- req:
	case <-ctx.Done(): // the next select returns the error
	}

	select {
	case r := <-req.done:
		if r == nil {
			return doctor.Report{}, storage.ErrNotLeader
		}
		return r.Report, nil
	case <-ctx.Done():
		return doctor.Report{}, ctx.Err()
	}
}

// Report checks everything now, or if cached is true, reuses the checks that a scrape would.
// It returns storage.ErrNotLeader unless this node is active.
func (c *Collector) Report(ctx context.Context, cached bool) (doctor.Report, error) {
	if c.Trial {
		return c.trialReport(ctx), nil
	}
	if c.Dev {
		return doctor.ForDevelopment(time.Now()), nil
	}
	if cached {
		return c.get(ctx, time.Now(), scrapeMaxAge)
	}
	return c.get(ctx, time.Now(), 0)
}

// EmitGauges emits the report on the active node.
func (c *Collector) EmitGauges(ctx context.Context, emit metrics.Emit) {
	session := c.Node.Session()
	if c.Dev || c.Trial || session == nil {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, scrapeWait)
	defer cancel()
	report, err := c.get(ctx, time.Now().Add(-scrapeReuse), scrapeMaxAge)
	if errors.Is(err, storage.ErrNotLeader) {
		return
	}
	if err != nil {
		last := c.last.Load()
		hasRecentReport := last != nil && last.session == session && time.Since(last.began) < scrapeFallback
		if hasRecentReport {
			report = last.Report
		} else {
			report = doctor.Outage{Err: err}.Report(time.Now())
		}
	}

	for _, check := range report.Checks {
		id := metrics.Label{Name: "check", Value: check.ID}
		emit("doctor.status", float64(check.Status.Rank()), id)

		counts := map[doctor.Finding]float64{}
		for _, f := range check.Findings {
			counts[doctor.Finding{Code: f.Code, Severity: f.Severity}]++
		}
		for f, n := range counts {
			emit("doctor.findings", n, id,
				metrics.Label{Name: "code", Value: f.Code},
				metrics.Label{Name: "severity", Value: string(f.Severity)})
		}
	}
}
