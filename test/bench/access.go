package main

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"
)

// accessTiming is the latency of one request on a server with many policies and roles.
type accessTiming struct {
	Request string        `json:"request"`
	Median  time.Duration `json:"median_ns"`
	Slowest time.Duration `json:"slowest_ns"`
}

// appPolicy returns the body that writes the policy of application i. It has three rules, and all applications share the last.
func appPolicy(i int) string {
	return fmt.Sprintf(`{"policy":%q}`, fmt.Sprintf(`path "secret/data/app-%d/*" { capabilities = ["read"] }
path "secret/metadata/app-%[1]d/*" { capabilities = ["list"] }
path "secret/data/shared" { capabilities = ["read"] }`, i))
}

// measureAccess times the access reports. The first row is a KV read, to compare with.
func (b *bench) measureAccess(ctx context.Context) ([]accessTiming, error) {
	t, err := b.start(ctx, setting{nodes: 1})
	if err != nil {
		return nil, err
	}
	defer t.Stop()
	if err := t.fill(ctx, b.access, "sys/policies/acl/app-%d", appPolicy); err != nil {
		return nil, err
	}
	err = t.fill(ctx, b.access, "auth/kubernetes/role/app-%d", func(i int) string {
		return fmt.Sprintf(`{"bound_service_account_names":"default","bound_service_account_namespaces":"app-%d","policies":"app-%[1]d"}`, i)
	})
	if err != nil {
		return nil, err
	}
	var timings []accessTiming
	for _, r := range []struct{ name, path string }{
		{"KV v2 read", "secret/data/r/0"},
		{"who, one role has access", "sys/access/who?path=secret/app-1/db"},
		{"who, every role has access", "sys/access/who?path=secret/shared&limit=50000"},
		{"review", "sys/access/review"},
	} {
		latencies := make([]time.Duration, 9)
		for i := range latencies {
			start := time.Now()
			if err := t.get(ctx, r.path); err != nil {
				return nil, err
			}
			latencies[i] = time.Since(start)
		}
		slices.Sort(latencies)
		timings = append(timings, accessTiming{r.name, latencies[len(latencies)/2], slices.Max(latencies)})
	}
	return timings, nil
}

func (r report) access(w io.Writer) {
	fmt.Fprint(w, "\n| request | median | slowest | in KV reads |\n|---|--:|--:|--:|\n")
	for _, a := range r.Access {
		fmt.Fprintf(w, "| %s | %.1f ms | %.1f ms | %d |\n", a.Request, 1000*a.Median.Seconds(), 1000*a.Slowest.Seconds(), a.Median/r.Access[0].Median)
	}
}
