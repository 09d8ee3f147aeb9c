package main

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/google/pprof/profile"
)

// written is what one KV write takes of the processors of all nodes, beside an entry of raw Raft.
type written struct {
	Nodes  int           `json:"nodes"`
	Server time.Duration `json:"server_cpu_ns"`
	Raft   time.Duration `json:"raw_raft_cpu_ns"`
}

// layer is a part of the server, and its share of the active node's time.
type layer struct {
	Name  string  `json:"name"`
	Share float64 `json:"share"`
}

// layers tells by the packages of a stack to which part of the server it belongs. The innermost one that matches counts.
var layers = []struct {
	name     string
	packages []string
}{
	{"Pebble, the state", []string{"github.com/cockroachdb/pebble"}},
	{"Raft and its log", []string{"github.com/hashicorp/raft", "github.com/strongroom/strongroom/internal/storage/raftstore"}},
	{"encryption", []string{"github.com/strongroom/strongroom/internal/storage/barrier"}},
	{"token, policy, engine", []string{"github.com/strongroom/strongroom/"}},
	{"HTTP", []string{"github.com/strongroom/strongroom/internal/server/httpapi", "net/http", "net/textproto"}},
}

// measureWrites compares writes on one node and on three, and finds where the time of one goes.
func (b *bench) measureWrites(ctx context.Context) ([]written, []layer, error) {
	var sides []*side
	var targets []*target
	for _, nodes := range []int{1, 3} {
		t, err := b.start(ctx, setting{nodes: nodes})
		if err != nil {
			return nil, nil, err
		}
		defer t.Stop()
		targets = append(targets, t)
		sides = append(sides, t.side(t.name, slices.DeleteFunc(workloads(b.review, t), func(w workload) bool { return !isWrite(w) })))
	}
	spent, err := b.inTurns(ctx, sides)
	if err != nil {
		return nil, nil, err
	}
	cpu, _, err := targets[0].profileDuring(ctx, 3*b.length, sides[0].sender(ctx, 0, b.conns))
	if err != nil {
		return nil, nil, err
	}
	entry, err := targets[0].stopAndMeasureWrite(ctx, workloads(b.review, targets[0]))
	if err != nil {
		return nil, nil, err
	}
	out := make([]written, len(targets))
	for i, t := range targets {
		raw, err := rawRaft(filepath.Join(b.dir, fmt.Sprintf("raw-%d", i)), len(t.Nodes),
			rawLoad{Writers: b.conns, Size: entry, Warmup: b.length / 5, Length: 2 * b.length})
		if err != nil {
			return nil, nil, err
		}
		out[i] = written{Nodes: len(t.Nodes), Server: spent[0][i], Raft: raw.CPU}
	}
	return out, sharesOf(cpu), nil
}

// sharesOf are the layers of a profile, the largest first.
func sharesOf(p *profile.Profile) []layer {
	spent := map[string]int64{}
	var all int64
	for _, sample := range p.Sample {
		value := sample.Value[len(sample.Value)-1]
		spent[layerOf(sample)] += value
		all += value
	}
	out := make([]layer, 0, len(spent))
	for name, value := range spent {
		out = append(out, layer{name, float64(value) / float64(max(1, all))})
	}
	slices.SortFunc(out, func(a, b layer) int { return cmp.Or(cmp.Compare(b.Share, a.Share), cmp.Compare(a.Name, b.Name)) })
	return out
}

// layerOf is the layer of one stack.
func layerOf(sample *profile.Sample) string {
	for _, location := range sample.Location { // from the innermost
		for _, line := range location.Line {
			name, longest := "", 0
			for _, l := range layers {
				for _, prefix := range l.packages {
					if strings.HasPrefix(line.Function.Name, prefix) && len(prefix) > longest {
						name, longest = l.name, len(prefix)
					}
				}
			}
			if name != "" {
				return name
			}
		}
	}
	return "Go's runtime: memory, scheduling"
}

// writes writes what a write costs on one node and on three.
func (r report) writes(w io.Writer) {
	fmt.Fprintf(w, "CPU time of all nodes for a KV v2 write, with %d connections. Both clusters were measured in turns. Raw Raft is hashicorp/raft with raft-wal and Pebble, "+
		"with entries of the same size: no HTTP, no TLS, no encryption.\n\n", r.Connections)
	fmt.Fprintln(w, "| nodes | write | multiple of one node | entry of raw Raft | multiple of one node |")
	fmt.Fprintln(w, "|---:|---:|---:|---:|---:|")
	for _, v := range r.Writes {
		first := r.Writes[0]
		fmt.Fprintf(w, "| %d | %s | %.1f | %s | %.1f |\n", v.Nodes, short(v.Server), float64(v.Server)/float64(max(1, first.Server)), short(v.Raft), float64(v.Raft)/float64(max(1, first.Raft)))
	}
	fmt.Fprint(w, "\nWhere the time of a single node goes:\n\n| part | share |\n|---|---:|\n")
	for _, l := range r.Layers {
		fmt.Fprintf(w, "| %s | %.0f %% |\n", l.Name, 100*l.Share)
	}
}
