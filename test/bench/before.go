package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

const (
	// Many short turns expose both versions to the same changes in the machine's speed.
	beforeTurns = 40
	// Raft's timeouts are random, so a mean needs many failovers.
	beforeFailovers = 60
)

// change is one measurement of this version and of another.
type change struct {
	Name   string  `json:"name"`
	Now    float64 `json:"now"`
	Before float64 `json:"before"`
}

// measureBefore runs three nodes of this version beside three of another, and loads them in turns.
func (b *bench) measureBefore(ctx context.Context) ([]change, error) {
	binDir, err := cluster.Build(ctx, b.log)
	if err != nil {
		return nil, err
	}

	var clusters [2]*versusCluster
	for i, dir := range []string{binDir, b.before} {
		p := &product{binary: filepath.Join(dir, "strongroom")}
		clusters[i], err = startVersusCluster(ctx, p, filepath.Join(b.dir, fmt.Sprint("version-", i)), b.log, b.review)
		if err != nil {
			return nil, err
		}
		defer clusters[i].Stop()
	}

	var changes []change
	if b.only == "" {
		fmt.Fprintln(b.log, "bench: failovers")
		downtimes, err := meanFailovers(ctx, clusters)
		if err != nil {
			return nil, fmt.Errorf("failover: %w", err)
		}
		changes = append(changes, change{"Failover, mean milliseconds", downtimes[0], downtimes[1]})
	}

	for _, name := range versusWorkloads {
		if !strings.Contains(name, b.only) {
			continue
		}

		fmt.Fprintf(b.log, "bench: %s\n", name)
		found, err := b.compareInTurns(ctx, clusters, name)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		changes = append(changes, found...)

		if err := b.saveVersusProfiles(ctx, clusters[0], name); err != nil {
			return nil, fmt.Errorf("profile %s: %w", name, err)
		}
	}
	return changes, nil
}

// meanFailovers measures both clusters at once, because a failover mostly waits. It returns milliseconds.
func meanFailovers(ctx context.Context, clusters [2]*versusCluster) (means [2]float64, err error) {
	group, ctx := errgroup.WithContext(ctx)
	for i, c := range clusters {
		group.Go(func() error {
			for range beforeFailovers {
				downtime, err := c.failover(ctx)
				if err != nil {
					return err
				}
				means[i] += float64(downtime/time.Millisecond) / beforeFailovers
			}
			return nil
		})
	}

	err = group.Wait()
	return means, err
}

// compareInTurns returns the mean rate and CPU time of a workload.
func (b *bench) compareInTurns(ctx context.Context, clusters [2]*versusCluster, workload string) ([]change, error) {
	var rates, cpu [2]float64
	for turn := range 2 * beforeTurns {
		i := []int{0, 1, 1, 0}[turn%4]
		l, err := b.versusLoad(ctx, clusters[i], workload)
		if err != nil {
			return nil, err
		}

		l.warmup, l.length = b.length/20, b.length/4
		result, err := b.runAudited(ctx, clusters[i], l)
		if err != nil {
			return nil, err
		}
		rates[i] += result.Rate / beforeTurns
		cpu[i] += float64(result.CPU.Microseconds()) / beforeTurns
	}

	name := rowTitle(workload)
	return []change{{name + ", per second", rates[0], rates[1]}, {name + ", CPU microseconds", cpu[0], cpu[1]}}, nil
}

// measureIdleBefore lets both versions idle at the same time, and sums the CPU time of each one's servers.
func (b *bench) measureIdleBefore(ctx context.Context) ([]change, error) {
	binDir, err := cluster.Build(ctx, b.log)
	if err != nil {
		return nil, err
	}

	var changes []change
	for _, nodes := range []int{1, 3} {
		var sums [2]float64
		group, ctx := errgroup.WithContext(ctx)
		for i, dir := range []string{binDir, b.before} {
			group.Go(func() error {
				servers, err := b.idle(ctx, nodes, dir)
				for _, s := range servers {
					sums[i] += float64(s.CPU.Microseconds()) / s.Over.Seconds()
				}
				return err
			})
		}
		if err := group.Wait(); err != nil {
			return nil, err
		}

		changes = append(changes, change{fmt.Sprintf("%d server(s)", nodes), sums[0], sums[1]})
	}
	return changes, nil
}

func (r report) changes(w io.Writer) {
	fmt.Fprintf(w, "Three nodes with TLS and a file audit device; %d connections to the active node.\n\n", r.Connections)
	writeChanges(w, r.Changes)
}

func (r report) idleChanges(w io.Writer) {
	fmt.Fprint(w, "CPU time of idle servers, in microseconds per second.\n\n")
	writeChanges(w, r.IdleChanges)
}

func writeChanges(w io.Writer, changes []change) {
	fmt.Fprintln(w, "| measurement | now | before | ratio |\n|---|---:|---:|---:|")
	for _, c := range changes {
		fmt.Fprintf(w, "| %s | %.0f | %.0f | %.2f |\n", c.Name, c.Now, c.Before, c.Now/c.Before)
	}
}
