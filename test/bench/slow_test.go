//go:build faults

package main

import (
	"bytes"
	"strings"
	"testing"
	"time"
)

// A write needs the leader's fsync and one follower's. The state, the audit log and the lease must add none.
func TestRequestsWaitForTwoFsyncs(t *testing.T) {
	review, stop, err := startReviewer(1)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	var log bytes.Buffer
	b := &bench{review: review, options: options{length: 5 * time.Millisecond, log: &log}}
	products, err := b.products(t.Context())
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}

	p := &products[0]
	p.multiplier = 3
	p.hardware = hardware{fsync: 10 * time.Millisecond, roundTrip: 20 * time.Millisecond}
	c, err := startVersusCluster(t.Context(), p, t.TempDir(), &log, review)
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	defer c.Stop()

	for _, workload := range []string{kvWrite, appRole, kubeLogin} {
		got, err := b.measureAlone(t.Context(), c, workload, 0)
		if err != nil {
			t.Fatal(err)
		}

		if got.Syncs != 2 {
			t.Errorf("%s waits for %d fsyncs", workload, got.Syncs)
		}
		if got.Latency < 2*p.fsync+p.roundTrip {
			t.Errorf("%s takes only %v, so the disk or the network lacks its delay", workload, got.Latency)
		}
	}
}

func TestSyncsInSequence(t *testing.T) {
	between := func(start, end int64) interval { return interval{time.UnixMilli(start), time.UnixMilli(end)} }
	d := &slowDisk{syncs: []interval{
		between(95, 105), // began before the request
		between(101, 111),
		between(112, 122), between(113, 123), // two followers
		between(124, 134), // ended after it
	}}

	if got := d.syncsInSequence(between(100, 130)); got != 2 {
		t.Errorf("got %d, want 2", got)
	}
}

func TestSlowTable(t *testing.T) {
	p := product{Name: "stand-in", Failovers: []time.Duration{time.Second}}
	for range aloneLoads {
		p.Alone = append(p.Alone, alone{Latency: 22 * time.Millisecond, Syncs: 2})
	}
	for range slowWorkloads {
		p.Requests = append(p.Requests, shared{figures: figures{Rate: 700}})
	}

	var out bytes.Buffer
	report{Connections: 64, Slow: &slowRun{Fsync: 10 * time.Millisecond, Products: []product{p}}}.markdown(&out)
	for _, row := range []string{"| KV v2 write, one client | 22.0 ms (2) |", "| KV v2 write, 64 clients, per second | 700 |"} {
		if !strings.Contains(out.String(), row) {
			t.Errorf("no row %q:\n%s", row, &out)
		}
	}
}
