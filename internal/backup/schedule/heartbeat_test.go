package schedule

import (
	"cmp"
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
)

// heartbeatNode checks the bucket as the doctor does.
type heartbeatNode struct{ *monitoredCluster }

func (heartbeatNode) IsActive() bool { return true }

func (heartbeatNode) BadSince(context.Context) (time.Time, error) { return time.Time{}, nil }

func (heartbeatNode) SetBadSince(context.Context, time.Time) error { return nil }

func (n heartbeatNode) Report(ctx context.Context, cached bool) (doctor.Report, error) {
	var maxAge time.Duration
	if cached {
		maxAge = MonitorMaxAge
	}

	if r := n.report(n.t); r.Problem() != "" || r.Late() {
		return doctor.Report{Status: doctor.Warning}, nil
	}

	r := n.scheduler.Rehearse(ctx, "local", maxAge)
	return doctor.Report{Status: doctor.OK}, cmp.Or(r.Err, r.RestoreBlock)
}

// pingCounter is a monitor. Create it outside the synctest bubble.
type pingCounter struct {
	url   string
	pings atomic.Int64
}

func newPingCounter(t *testing.T) *pingCounter {
	m := new(pingCounter)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { m.pings.Add(1) }))
	t.Cleanup(server.Close)
	m.url = server.URL
	return m
}

// expectDayOfPings runs a heartbeat for just under a day, in which no ping may be missed.
func (m *pingCounter) expectDayOfPings(c *monitoredCluster) {
	ctx, cancel := context.WithTimeout(c.t.Context(), day-time.Second)
	defer cancel()

	config := func() heartbeat.Config { return heartbeat.Config{URL: heartbeat.Source(m.url)} }
	heartbeat.New(config, hclog.NewNullLogger()).Run(ctx, heartbeatNode{c})

	if got, want := m.pings.Load(), int64(day/heartbeat.DefaultInterval); got != want {
		c.t.Errorf("%d pings, want %d", got, want)
	}
}
