package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"
)

// hardware slows the nodes down. The zero value is the machine as it is.
type hardware struct {
	fsync     time.Duration
	roundTrip time.Duration // between two nodes
}

// checkHardwareFlags refuses negative delays, and the flags that a run on slow hardware would ignore.
func checkHardwareFlags(flags *flag.FlagSet, h hardware) (err error) {
	if h == (hardware{}) {
		return nil
	}
	if h.fsync < 0 || h.roundTrip < 0 {
		return errors.New("-fsync and -rtt must not be negative")
	}

	used := []string{"fsync", "rtt", "vault", "dir", "length", "connections", "json"}
	flags.Visit(func(f *flag.Flag) {
		if !slices.Contains(used, f.Name) {
			err = fmt.Errorf("-%s does not work with -fsync or -rtt: run them separately", f.Name)
		}
	})
	return err
}

// slowRun is the results on slow hardware. Each product's Requests are in the order of slowWorkloads.
type slowRun struct {
	Fsync     time.Duration `json:"fsync_ns"`
	RoundTrip time.Duration `json:"round_trip_ns"`
	Products  []product     `json:"products"`
}

// alone is the median request of a single client.
type alone struct {
	Latency time.Duration `json:"latency_ns"`
	Syncs   int           `json:"fsyncs_in_sequence"`
}

// idlePause is longer than the leader's lease, as between the requests of a small installation.
const idlePause = 400 * time.Millisecond

var (
	slowWorkloads = []string{kvWrite, kubeLogin}

	aloneLoads = []struct {
		workload string
		pause    time.Duration
	}{{kvWrite, 0}, {appRole, 0}, {kubeLogin, 0}, {kvWrite, idlePause}, {kvRead, idlePause}}
)

// measureSlow measures the products on slow hardware, one after the other.
func (b *bench) measureSlow(ctx context.Context) (*slowRun, error) {
	products, err := b.products(ctx)
	if err != nil {
		return nil, err
	}

	for i := range products {
		p := &products[i]
		p.hardware = b.hardware
		if p.binary == b.vault {
			*p = p.tuned()
		}

		if err := b.measureSlowProduct(ctx, p, filepath.Join(b.dir, fmt.Sprint("product-", i))); err != nil {
			return nil, fmt.Errorf("%s: %w", p.Name, err)
		}
	}
	return &slowRun{Fsync: b.fsync, RoundTrip: b.roundTrip, Products: products}, nil
}

func (b *bench) measureSlowProduct(ctx context.Context, p *product, dir string) error {
	const failovers = 3
	fmt.Fprintf(b.log, "bench: starting %s\n", p.Name)
	c, err := startVersusCluster(ctx, p, dir, b.log, b.review)
	if err != nil {
		return err
	}
	defer c.Stop()

	if p.Failovers, err = b.measureFailovers(ctx, c, failovers); err != nil {
		return err
	}

	for _, a := range aloneLoads {
		result, err := b.measureAlone(ctx, c, a.workload, a.pause)
		if err != nil {
			return fmt.Errorf("%s, one client: %w", a.workload, err)
		}
		p.Alone = append(p.Alone, result)
	}

	for _, name := range slowWorkloads {
		l, err := b.versusLoad(ctx, c, name)
		if err != nil {
			return err
		}

		result, err := b.runAudited(ctx, c, l)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		p.Requests = append(p.Requests, result)
	}
	return nil
}

// measureAlone sends a workload over one connection, with a pause before each request.
func (b *bench) measureAlone(ctx context.Context, c *versusCluster, workload string, pause time.Duration) (alone, error) {
	l, err := b.versusLoad(ctx, c, workload)
	if err != nil {
		return alone{}, err
	}

	var syncs []int
	l.conns, l.pause, l.length = 1, pause, b.length/2
	if c.disk != nil {
		l.observe = func(request interval) { syncs = append(syncs, c.disk.syncsInSequence(request)) }
	}

	result, err := b.runAudited(ctx, c, l)
	if err != nil || c.disk == nil {
		return alone{Latency: result.P50}, err
	}

	slices.Sort(syncs)
	return alone{result.P50, syncs[len(syncs)/2]}, nil
}

func (r report) slow(w io.Writer) {
	run := r.Slow
	fmt.Fprint(w, "Three nodes with TLS and a file audit device. Times are medians.\n")
	if run.Fsync > 0 {
		fmt.Fprintf(w, "The nodes' own disk takes %v for each fsync. In brackets are the fsyncs that ran one after another during a request.\n", run.Fsync)
	}
	if run.RoundTrip > 0 {
		fmt.Fprintf(w, "A round trip between two nodes takes %v.\n", run.RoundTrip)
	}
	fmt.Fprintln(w)

	t := newProductTable(w, run.Products)
	for i, a := range aloneLoads {
		title := rowTitle(a.workload) + ", one client"
		if a.pause > 0 {
			title += ", after a pause"
		}

		t.row(title, func(p product) string {
			if run.Fsync == 0 {
				return short(p.Alone[i].Latency)
			}
			return fmt.Sprintf("%s (%d)", short(p.Alone[i].Latency), p.Alone[i].Syncs)
		})
	}

	for i, workload := range slowWorkloads {
		title := fmt.Sprintf("%s, %d clients, per second", rowTitle(workload), r.Connections)
		t.row(title, func(p product) string { return fmt.Sprintf("%.0f", p.Requests[i].Rate) })
	}
	t.failovers()
}
