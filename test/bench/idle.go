package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// rest is what a server takes that nobody asks.
type rest struct {
	Servers  int           `json:"servers"`
	Role     string        `json:"role"`
	CPU      time.Duration `json:"cpu_ns"`
	Over     time.Duration `json:"over_ns"`
	Switches int           `json:"context_switches"`
}

// measureIdle measures one server, and each of three, once their start is behind them.
func (b *bench) measureIdle(ctx context.Context) (out []rest, err error) {
	for _, nodes := range []int{1, 3} {
		rests, err := b.idle(ctx, nodes, "")
		if err != nil {
			return nil, err
		}
		out = append(out, rests...)
	}
	return out, nil
}

// idle measures the servers in binDir, or this version's if that is empty.
func (b *bench) idle(ctx context.Context, nodes int, binDir string) ([]rest, error) {
	dir, err := os.MkdirTemp(b.dir, "idle-")
	if err != nil {
		return nil, err
	}

	c, err := cluster.Start(ctx, dir, cluster.Options{Nodes: nodes, BinDir: binDir, Patience: b.patience, Log: "warn", Stderr: b.log})
	if err != nil {
		return nil, err
	}
	defer c.Stop()
	if err := c.Ready(ctx); err != nil {
		return nil, err
	}
	leader, err := c.Leader(ctx)
	if err != nil {
		return nil, err
	}
	out := make([]rest, nodes)
	measure := func(sign int) error {
		for i, n := range c.Nodes {
			cpu, err := cpuTime(n.PID())
			if err != nil {
				return err
			}
			switches, err := contextSwitches(n.PID())
			if err != nil {
				return err
			}
			out[i].CPU += time.Duration(sign) * cpu
			out[i].Switches += sign * switches
		}
		return nil
	}
	over := 30 * b.length
	if err := sleep(ctx, 5*b.length); err != nil {
		return nil, err
	}
	fmt.Fprintf(b.log, "bench: %d server(s) rest for %s\n", nodes, over)
	if err := measure(-1); err != nil {
		return nil, err
	}
	if err := sleep(ctx, over); err != nil {
		return nil, err
	}
	for i, n := range c.Nodes {
		out[i].Servers, out[i].Over, out[i].Role = nodes, over, "standby"
		if n == leader {
			out[i].Role = "active"
		}
	}
	return out, measure(1)
}

// sleep waits for d, unless ctx ends before.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// contextSwitches is how often all threads of a process were put on a processor and left it.
func contextSwitches(pid int) (sum int, err error) {
	threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", pid))
	for _, path := range threads {
		status, err := os.ReadFile(path)
		if errors.Is(err, os.ErrNotExist) {
			continue // the thread has ended
		}
		if err != nil {
			return 0, err
		}
		for line := range strings.Lines(string(status)) {
			if name, value, _ := strings.Cut(line, ":"); strings.HasSuffix(name, "ctxt_switches") {
				n, err := strconv.Atoi(strings.TrimSpace(value))
				if err != nil {
					return 0, fmt.Errorf("%s: %w", path, err)
				}
				sum += n
			}
		}
	}
	return sum, err
}

// idle writes what servers take that nobody asks.
func (r report) idle(w io.Writer) {
	fmt.Fprint(w, "Servers that nobody asks anything. CPU is that of one core.\n\n")
	fmt.Fprintln(w, "| servers | role | CPU | context switches per second |")
	fmt.Fprintln(w, "|---:|---|---:|---:|")
	for _, s := range r.Idle {
		fmt.Fprintf(w, "| %d | %s | %.2f %% | %.0f |\n", s.Servers, s.Role, 100*float64(s.CPU)/float64(s.Over), float64(s.Switches)/s.Over.Seconds())
	}
}
