package main

import (
	"fmt"
	"io"
	"time"
)

// row is one line of the table: a workload at a number of connections, on the limit and on the server.
type row struct {
	Workload string  `json:"workload"`
	Servers  string  `json:"servers"`
	Conns    int     `json:"connections"`
	Limit    figures `json:"limit"`
	Server   figures `json:"server"`
}

// report is all that a run found.
type report struct {
	Cores     int     `json:"cores"`
	Go        string  `json:"go"`
	SyncsPerS float64 `json:"fsyncs_per_second"`
	Rows      []row   `json:"rows,omitempty"`

	Connections int `json:"connections"` // of costs, growth and writes

	Raft  []raftRow `json:"raw_raft,omitempty"`
	Scale []scaled  `json:"scale,omitempty"`
	Churn []left    `json:"churn,omitempty"`
	Costs []cost    `json:"costs,omitempty"`
	Idle  []rest    `json:"idle,omitempty"`
	Sizes table     `json:"sizes,omitempty"`

	Growth []grown   `json:"growth,omitempty"`
	Writes []written `json:"writes,omitempty"`
	Layers []layer   `json:"layers,omitempty"`

	Slow    *slowRun `json:"slow,omitempty"`
	Revoked *revoked `json:"revoked,omitempty"`
	Backups *backups `json:"backups,omitempty"`

	Access  []accessTiming `json:"access,omitempty"`
	Versus  []product      `json:"versus,omitempty"`
	Changes []change       `json:"changes,omitempty"`

	IdleChanges []change `json:"idle_changes,omitempty"`
}

// raftRow sets the server's KV writes beside what Raft, its log and the state can do at most.
type raftRow struct {
	Servers string  `json:"servers"`
	Writers int     `json:"writers"`
	Entry   int     `json:"entry_bytes"`
	Limit   float64 `json:"raw_raft_writes_per_second"`
	Server  float64 `json:"server_writes_per_second"`
}

// markdown writes the report as a table, for a page or a terminal.
func (r report) markdown(w io.Writer) {
	fmt.Fprintf(w, "%s, %d cores, all processes on this machine. The disk completes %.0f fsyncs per second (4 KiB each, one writer).\n", r.Go, r.Cores, r.SyncsPerS)
	switch {
	case len(r.IdleChanges) > 0:
		r.idleChanges(w)
		return
	case len(r.Changes) > 0:
		r.changes(w)
		return
	case r.Slow != nil:
		r.slow(w)
		return
	case len(r.Versus) > 0:
		r.versus(w)
		return
	case len(r.Scale) > 0:
		r.scale(w)
		return
	case len(r.Access) > 0:
		r.access(w)
		return
	case r.Revoked != nil:
		r.revoked(w)
		return
	case r.Backups != nil:
		r.backups(w)
		return
	case len(r.Sizes) > 0:
		r.Sizes.markdown(w)
		return
	case len(r.Churn) > 0:
		r.churn(w)
		return
	case len(r.Growth) > 0:
		r.growth(w)
		return
	case len(r.Idle) > 0:
		r.idle(w)
		return
	case len(r.Writes) > 0:
		r.writes(w)
		return
	case len(r.Costs) > 0:
		r.costs(w)
		return
	}
	fmt.Fprint(w, "The limit is a bare net/http handler that answers the same bytes, from the same client. CPU is user and system time of all server processes, per request; entries are those of Raft's log, per request.\n\n")
	fmt.Fprintln(w, "| request | servers | conns | limit req/s | server req/s | ratio | limit p50 / p99 | server p50 / p99 | limit CPU | server CPU | ratio | entries |")
	fmt.Fprintln(w, "|---|---|---:|---:|---:|---:|---:|---:|---:|---:|---:|---:|")
	for _, row := range r.Rows {
		l, s := row.Limit, row.Server
		fmt.Fprintf(w, "| %s | %s | %d | %.0f | %.0f | %.2f | %s / %s | %s / %s | %s | %s | %.1f | %.2f |\n", row.Workload, row.Servers, row.Conns,
			l.Rate, s.Rate, s.Rate/l.Rate, short(l.P50), short(l.P99), short(s.P50), short(s.P99), short(l.CPU), short(s.CPU), float64(s.CPU)/float64(max(1, l.CPU)), s.Entries)
	}
	fmt.Fprint(w, "\nKV v2 writes beside raw hashicorp/raft with raft-wal and Pebble: entries of the same size, no HTTP, no TLS, no encryption.\n\n")
	fmt.Fprintln(w, "| servers | writers | entry | raw Raft writes/s | server writes/s | ratio |")
	fmt.Fprintln(w, "|---|---:|---:|---:|---:|---:|")
	for _, r := range r.Raft {
		fmt.Fprintf(w, "| %s | %d | %d B | %.0f | %.0f | %.2f |\n", r.Servers, r.Writers, r.Entry, r.Limit, r.Server, r.Server/r.Limit)
	}
}

// scale writes what much data costs.
func (r report) scale(w io.Writer) {
	fmt.Fprint(w, "One server. Start is from exec of the process to its first answer as the active node, three unseal requests included.\n\n")
	fmt.Fprintln(w, "| leases | secrets | disk | start to answering | start to active | the same after SIGKILL | resident memory |")
	fmt.Fprintln(w, "|---:|---:|---:|---:|---:|---:|---:|")
	for _, s := range r.Scale {
		fmt.Fprintf(w, "| %d | %d | %d MiB | %s | %s | %s | %d MiB |\n", s.Leases, s.Secrets, s.Disk>>20, short(s.Process), short(s.Clean), short(s.Killed), s.Memory>>20)
	}
}

// revoked writes what it costs to say which certificates were revoked.
func (r report) revoked(w io.Writer) {
	v := r.Revoked
	fmt.Fprint(w, "One server. CPU is user and system time of the server. The list was made five times, while another client read a secret, one read after the other.\n\n")
	fmt.Fprintln(w, "| certificates | revoked | CPU per OCSP answer | list made in | size | slowest read alone | while lists are made |")
	fmt.Fprintln(w, "|---:|---:|---:|---:|---:|---:|---:|")
	fmt.Fprintf(w, "| %d | %d | %s | %s | %.1f MB | %s | %s |\n", v.Certificates, v.Revoked, short(v.OCSP), short(v.List), float64(v.Size)/1e6, short(v.Alone), short(v.Meanwhile))
}

// churn writes what tokens leave that were revoked.
func (r report) churn(w io.Writer) {
	fmt.Fprint(w, "One server. Disk is what its files hold, memory what is resident, when its background work is done.\n\n")
	fmt.Fprintln(w, "| tokens made and revoked | disk | resident memory |")
	fmt.Fprintln(w, "|---:|---:|---:|")
	for _, l := range r.Churn {
		fmt.Fprintf(w, "| %d | %d MiB | %d MiB |\n", l.Tokens, l.Disk>>20, l.Memory>>20)
	}
}

// short is d with three digits or so.
func short(d time.Duration) string {
	switch {
	case d < time.Millisecond:
		return fmt.Sprintf("%d µs", d.Microseconds())
	case d < 100*time.Millisecond:
		return fmt.Sprintf("%.1f ms", d.Seconds()*1000)
	}
	return fmt.Sprintf("%d ms", d.Milliseconds())
}
