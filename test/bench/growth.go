package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"time"
)

// grown is what one request takes of the processor with a tenth of the data, and with all of it.
type grown struct {
	Workload string        `json:"workload"`
	Tenth    time.Duration `json:"tenth_cpu_ns"`
	All      time.Duration `json:"all_cpu_ns"`
}

// measureGrowth compares the requests of the table of costs on two servers, of which one holds ten times as much.
func (b *bench) measureGrowth(ctx context.Context) ([]grown, error) {
	var sides []*side
	for _, secrets := range []int{b.growth / 10, b.growth} {
		t, err := startTarget(ctx, filepath.Join(b.dir, fmt.Sprintf("growth-%d", secrets)), setting{nodes: 1, folder: b.folder}, b.log, b.review)
		if err != nil {
			return nil, err
		}
		defer t.Stop()
		fmt.Fprintf(b.log, "bench: storing %d secrets, and what goes with them\n", secrets)
		if err := t.grow(ctx, secrets); err != nil {
			return nil, err
		}
		random := workload{name: "KV v2 read of any secret", method: "GET", prefix: "secret/data/s", count: 1000,
			path: func(c, i int) string { return fmt.Sprintf("secret/data/s/%d", (c*1000+i)*7919%secrets) }}
		sides = append(sides, t.side(fmt.Sprint(secrets), append([]workload{random}, b.pricedOf(t)...)))
	}
	spent, err := b.inTurns(ctx, sides)
	if err != nil {
		return nil, err
	}
	var out []grown
	for i, w := range sides[0].workloads {
		out = append(out, grown{w.name, spent[i][0], spent[i][1]})
	}
	for _, killed := range []bool{true, false} {
		row := grown{Workload: "start to first read, elapsed"}
		if killed {
			row.Workload += ", after a crash"
		}
		for i, took := range []*time.Duration{&row.Tenth, &row.All} {
			if *took, err = sides[i].servers.restartAndRead(ctx, killed); err != nil {
				return nil, err
			}
		}
		out = append(out, row)
	}
	return out, nil
}

// restartAndRead ends the server, and returns how long it takes to start, be unsealed and answer a read.
func (t *target) restartAndRead(ctx context.Context, killed bool) (time.Duration, error) {
	n := t.Nodes[0]
	if killed {
		n.Kill()
	} else if err := n.Terminate(); err != nil {
		return 0, err
	}
	start := time.Now()
	if _, _, err := restart(ctx, t.Cluster, n); err != nil {
		return 0, err
	}
	err := t.get(ctx, "secret/data/s/0")
	return time.Since(start), err
}

// grow stores secrets, and the leases, policies, mounts and namespaces that go with so many.
func (t *target) grow(ctx context.Context, secrets int) error {
	secret, err := json.Marshal(map[string]any{"data": secretData})
	if err != nil {
		return err
	}
	for _, some := range []struct {
		count      int
		path, body string
	}{
		{secrets, "secret/data/s/%d", string(secret)},
		{secrets, "auth/token/create", `{"policies":["bench"],"ttl":"700h"}`},
		{secrets / 100, "sys/policies/acl/policy-%d", `{"policy":"path \"secret/data/team/*\" { capabilities = [\"read\"] }"}`},
		{secrets / 1000, "sys/mounts/mount-%d", `{"type":"kv","options":{"version":"2"}}`},
		{secrets / 1000, "sys/namespaces/namespace-%d", `{}`},
	} {
		if err := t.fill(ctx, some.count, some.path, func(int) string { return some.body }); err != nil {
			return fmt.Errorf("%s: %w", some.path, err)
		}
	}
	return nil
}

// growth writes what ten times the data costs a request.
func (r report) growth(w io.Writer) {
	fmt.Fprintf(w, "CPU time of the server for a request, at %d connections. Both servers were measured in turns.\n\n", r.Connections)
	fmt.Fprintln(w, "| request | a tenth of the data | all of it | more |")
	fmt.Fprintln(w, "|---|---:|---:|---:|")
	for _, g := range r.Growth {
		fmt.Fprintf(w, "| %s | %s | %s | %+.0f %% |\n", g.Workload, short(g.Tenth), short(g.All), 100*(float64(g.All)/float64(max(1, g.Tenth))-1))
	}
}
