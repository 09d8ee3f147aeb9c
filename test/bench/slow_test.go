//go:build faults

package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"
)

// A write needs the leader's fsync and one follower's. The state and the audit log must add none.
func TestRequestsWaitForTwoFsyncs(t *testing.T) {
	review, stop, err := startReviewer(1)
	if err != nil {
		t.Fatal(err)
	}
	defer stop()

	var log bytes.Buffer
	b := &bench{review: review, length: 5 * time.Millisecond, log: &log}
	products, err := b.products(t.Context())
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}

	p := &products[0]
	p.multiplier = 3
	p.hardware = hardware{fsync: 10 * time.Millisecond, roundTrip: 20 * time.Millisecond}
	dir := t.TempDir()
	c, err := startVersusCluster(t.Context(), p, dir, &log, review)
	if err != nil {
		t.Fatalf("%v\n%s", err, &log)
	}
	defer c.Stop()

	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", c.Nodes[0].PID())) // the pattern is valid
	for _, path := range descriptors {
		if target, _ := os.Readlink(path); target == "/dev/fuse" {
			t.Error("a server has inherited /dev/fuse, so it would hang if the benchmark died")
		}
	}

	client, err := c.Nodes[0].Client(c.Keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	device := &api.EnableAuditOptions{Type: "file", Options: map[string]string{"file_path": filepath.Join(dir, "disk", "audit.log")}}
	if err := client.Sys().EnableAuditWithOptionsWithContext(t.Context(), "slow", device); err != nil {
		t.Fatal(err)
	}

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

func TestHardwareFlags(t *testing.T) {
	for args, want := range map[string]string{
		"-costs":                "",
		"-fsync 10ms -rtt 20ms": "",
		"-rtt -20ms":            "negative",
		"-fsync 10ms -costs":    "-costs",
	} {
		var h hardware
		flags := flag.NewFlagSet("", flag.PanicOnError)
		flags.DurationVar(&h.fsync, "fsync", 0, "")
		flags.DurationVar(&h.roundTrip, "rtt", 0, "")
		flags.Bool("costs", false, "")
		_ = flags.Parse(strings.Fields(args)) // it panics instead

		err := checkHardwareFlags(flags, h)
		if (err == nil) != (want == "") || !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", args, err, want)
		}
	}
}

func TestSlowTable(t *testing.T) {
	p := product{Name: "stand-in", Failovers: []time.Duration{time.Second}}
	for range aloneLoads {
		p.Alone = append(p.Alone, alone{Latency: 22 * time.Millisecond, Syncs: 2})
	}
	for range slowWorkloads {
		p.Requests = append(p.Requests, shared{Rate: 700})
	}

	var out bytes.Buffer
	report{Connections: 64, Slow: &slowRun{Fsync: 10 * time.Millisecond, Products: []product{p}}}.markdown(&out)
	for _, row := range []string{"| KV v2 write, one client | 22.0 ms (2) |", "| KV v2 write, 64 clients, per second | 700 |"} {
		if !strings.Contains(out.String(), row) {
			t.Errorf("no row %q:\n%s", row, &out)
		}
	}
}
