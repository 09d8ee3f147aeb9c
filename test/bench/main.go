// Command bench measures the server's common requests beside the limit: what the same machine does, in the same run, from the same client, when
// a bare net/http handler answers the same bytes. It starts everything it needs on loopback, writes to a real disk and takes about five minutes.
//
//	go run ./test/bench            a Markdown table
//	go run ./test/bench -vault FILE  Strongroom beside that Vault: requests, failover and memory; six minutes
//	go run ./test/bench -fsync 10ms -rtt 20ms  three nodes on a slow disk, a slow network, or both; two minutes
//	go run ./test/bench -before DIR  reads, writes, logins and failover beside another version of Strongroom; five minutes
//	go run ./test/bench -costs     the CPU time of common requests only, without and with audit; three minutes
//	go run ./test/bench -writes    what a write costs on one node and on three, and where the time goes; a minute
//	go run ./test/bench -growth N  what requests cost with N secrets, beside a tenth as much data
//	go run ./test/bench -idle      what servers take that nobody asks; three minutes
//	go run ./test/bench -backup    how soon a write is in a bucket, and what on_change costs requests; five minutes
//	go run ./test/bench -json      the same as JSON
//	go run ./test/bench -leases N  start and memory, empty and with N leases and N/10 secrets
//	go run ./test/bench -certificates N  OCSP and lists, with N certificates and N/10 revocations
//	go run ./test/bench -access N  the latency of access reports, with N policies and N roles
//	go run ./test/bench -size KIND=N  what N secrets, leases, mounts, namespaces or nodes cost, or a backup of N secrets
//	go run ./test/bench -churn N   memory and disk after N tokens were made and revoked, three times
//
// It needs Linux, and asserts nothing about time.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

type options struct {
	dir    string
	length time.Duration
	asJSON bool
	costs  bool   // only the table of costs
	elide  bool   // audit devices record only the number of keys in a list
	idle   bool   // what servers take at rest, instead of requests
	writes bool   // only what writes cost
	backup bool   // only snapshots after changes
	only   string // part of a workload's name; "": all
	size   string // KIND=N, for the figures of the table of limits; "": none
	leases int    // for the figures at scale; 0: none
	churn  int    // tokens made and revoked, for what that leaves; 0: none
	access int    // policies, and roles, for the access reports; 0: none
	growth int    // secrets of the larger of two servers to compare; 0: none
	folder int    // secrets in the folder that is listed
	conns  int    // for costs, growth and writes; 0: the most of connections
	log    io.Writer

	baselines
	hardware
	profiles string // folder that gets profiles; "": none

	patience     int // performance_multiplier of servers at rest; 0: the default
	certificates int // for the figures of revocation; 0: none
}

// baselines are other binaries to measure in the same run. Both are optional.
type baselines struct {
	before string // directory with the binaries of another version of Strongroom
	vault  string // Vault's binary
}

func main() {
	o := options{folder: many}
	role := flag.String("role", "", "") // for the program's own children
	flag.StringVar(&o.dir, "dir", "", "`folder` for the servers' data, on the disk to measure; a temporary one by default")
	flag.DurationVar(&o.length, "length", 2*time.Second, "how long each figure is measured")
	flag.IntVar(&o.leases, "leases", 0, "measure start and memory with so many leases, and a tenth as many secrets, instead of requests (1000000 take some minutes)")
	flag.StringVar(&o.size, "size", "", "measure only `KIND=N`, beside a tenth of N: secrets, leases, mounts, namespaces, nodes, or backup for the delay with N secrets")
	flag.IntVar(&o.churn, "churn", 0, "measure memory and disk after so many tokens were made and revoked, instead of requests (100000 take a minute)")
	flag.IntVar(&o.access, "access", 0, "measure only the access reports, with this many policies and as many roles")
	flag.BoolVar(&o.costs, "costs", false, "measure only the CPU time of common requests, without and with audit (three minutes)")
	flag.IntVar(&o.growth, "growth", 0, "measure what requests cost with so many secrets and leases, beside a tenth as much (1000000 take some minutes)")
	flag.BoolVar(&o.idle, "idle", false, "measure the CPU time of servers that nobody asks anything, instead of requests (three minutes)")
	flag.BoolVar(&o.writes, "writes", false, "measure only the CPU time of writes, on one node and on three (a minute)")
	flag.BoolVar(&o.backup, "backup", false, "measure only how soon a write is in a bucket, and what on_change costs requests (five minutes)")
	flag.IntVar(&o.patience, "patience", 0, "with -idle or -size nodes=N, the performance_multiplier of the servers")
	flag.IntVar(&o.certificates, "certificates", 0, "measure OCSP and lists with so many certificates, of which a tenth is revoked, instead of requests (100000 take some minutes)")
	flag.IntVar(&o.conns, "connections", 0, "with -vault, -fsync, -rtt, -size, -costs, -writes or -growth, the `number` of clients (default 64)")
	flag.StringVar(&o.vault, "vault", "", "compare with this `binary` of Vault, on three nodes with TLS and audit")
	flag.DurationVar(&o.fsync, "fsync", 0, "measure three nodes on a FUSE file system whose fsyncs take this long; -vault adds Vault")
	flag.DurationVar(&o.roundTrip, "rtt", 0, "measure three nodes with this round-trip time between them; -vault adds Vault")
	flag.StringVar(&o.only, "only", "", "measure only the requests whose `name` holds this")
	flag.StringVar(&o.before, "before", "", "compare with the binaries of another version in this `directory`: on three nodes, or by -costs or -idle")
	flag.StringVar(&o.profiles, "profiles", "", "with -before, -costs, -writes or -growth, write a CPU and an allocation profile of each request to this `folder`")
	flag.BoolVar(&o.elide, "elide", false, "set elide_list_responses on audit devices")
	flag.BoolVar(&o.asJSON, "json", false, "print JSON instead of a table; durations are nanoseconds")
	flag.Parse()
	if err := checkHardwareFlags(flag.CommandLine, o.hardware); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(2)
	}

	o.log = os.Stderr
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
		signals = append(signals, syscall.SIGHUP)
	}
	ctx, stop := signal.NotifyContext(context.Background(), signals...)
	defer stop()
	var err error
	switch *role {
	case roleLimit:
		err = serveLimit(os.Stdin, os.Stdout)
	case roleRaft:
		err = serveRaft(os.Stdin, os.Stdout)
	case roleReview:
		err = serveReview(os.Stdin, os.Stdout)
	default:
		err = run(ctx, o, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

// connections are the loads: one client that waits for each answer, some, and many.
var connections = []int{1, 16, 64}

func run(ctx context.Context, o options, out io.Writer) error {
	most := slices.Max(connections)
	if o.conns = cmp.Or(o.conns, most); o.conns < 1 || o.conns > most {
		return fmt.Errorf("-connections must be from 1 to %d", most)
	}
	dir, err := os.MkdirTemp(o.dir, "strongroom-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	rep := report{Cores: runtime.NumCPU(), Go: runtime.Version(), Connections: o.conns}
	if rep.SyncsPerS, err = syncRate(dir, time.Second); err != nil {
		return err
	}
	review, stopReview, err := startReviewer(most)
	if err != nil {
		return err
	}
	defer stopReview()
	b := &bench{options: o, review: review, dir: dir}
	switch {
	case o.hardware != hardware{}:
		rep.Slow, err = b.measureSlow(ctx)
	case o.vault != "":
		rep.Versus, err = b.measureVersus(ctx)
	case o.before != "" && o.idle:
		rep.IdleChanges, err = b.measureIdleBefore(ctx)
	case o.before != "" && !o.costs:
		rep.Changes, err = b.measureBefore(ctx)
	case o.leases > 0:
		err = b.scale(ctx, &rep)
	case o.certificates > 0:
		rep.Revoked, err = b.measureRevoked(ctx)
	case o.access > 0:
		rep.Access, err = b.measureAccess(ctx)
	case o.size != "":
		rep.Sizes, err = b.measureSizes(ctx)
	case o.churn > 0:
		rep.Churn, err = b.measureChurn(ctx)
	case o.growth > 0:
		rep.Growth, err = b.measureGrowth(ctx)
	case o.backup:
		rep.Backups, err = b.measureBackups(ctx)
	case o.idle:
		rep.Idle, err = b.measureIdle(ctx)
	case o.writes:
		rep.Writes, rep.Layers, err = b.measureWrites(ctx)
	case o.costs:
		rep.Costs, err = b.costs(ctx)
	default:
		err = b.requests(ctx, &rep)
	}
	if err != nil {
		return err
	}
	if o.asJSON {
		e := json.NewEncoder(out)
		e.SetIndent("", "  ")
		return e.Encode(rep)
	}
	rep.markdown(out)
	return nil
}

// requests measures what requests cost.
func (b *bench) requests(ctx context.Context, rep *report) (err error) {
	for _, s := range []setting{{nodes: 1}, {nodes: 1, audited: true}, {nodes: 3}} {
		rows, err := b.servers(ctx, s)
		if err != nil {
			return err
		}
		rep.Rows = append(rep.Rows, rows...)
	}
	rep.Raft, err = b.rawRaft(rep.Rows)
	return err
}

// scale measures what much data costs.
func (b *bench) scale(ctx context.Context, rep *report) error {
	for _, leases := range []int{0, b.leases} {
		s, err := b.measureScale(ctx, leases, leases/10)
		if err != nil {
			return err
		}
		rep.Scale = append(rep.Scale, s)
	}
	return nil
}

// bench is a run under way.
type bench struct {
	options
	review *reviewer
	dir    string
	limits map[string]figures // by workload and connections: measured once
	entry  int                // bytes of a KV write in Raft's log
}

// setting is a cluster to measure.
type setting struct {
	nodes    int
	audited  bool   // each node has one file audit device
	elide    bool   // with elide_list_responses
	folder   int    // secrets in the long folder
	programs string // folder of the server's program; "": this version is built
}

// start starts the servers of a setting.
func (b *bench) start(ctx context.Context, s setting) (*target, error) {
	fmt.Fprintf(b.log, "bench: starting %d server(s)\n", s.nodes)
	s.folder, s.elide = b.folder, b.elide
	return startTarget(ctx, filepath.Join(b.dir, fmt.Sprintf("%d-%v-%v", s.nodes, s.audited, s.programs != "")), s, b.log, b.review)
}

// servers measures all workloads in one setting.
func (b *bench) servers(ctx context.Context, s setting) ([]row, error) {
	t, err := b.start(ctx, s)
	if err != nil {
		return nil, err
	}
	defer t.Stop()
	all := workloads(b.review, t)
	if s.nodes > 1 {
		all = append(all[:1:1], append([]workload{all[0].on("a standby", t.standby)}, all[1:]...)...)
	}
	all = slices.DeleteFunc(all, func(w workload) bool {
		return !strings.Contains(w.name, b.only)
	})
	if b.limits == nil {
		if err := b.measureLimit(ctx, t, all); err != nil {
			return nil, err
		}
	}
	var rows []row
	for _, w := range all {
		for _, conns := range connections {
			fmt.Fprintf(b.log, "bench: %s, %s, %d connection(s)\n", w.name, t.name, conns)
			addr := t.addr
			if w.addr != "" {
				addr = w.addr
			}
			l := load{addr: addr, conns: conns, warmup: b.length / 5, length: b.length, requests: w.requests(addr, t.token), signed: w.signed,
				cpu: func() (time.Duration, error) { return cpuTime(t.pids...) }}
			before, err := t.entries(ctx)
			if err != nil {
				return nil, err
			}
			f, err := l.run(ctx)
			if err != nil {
				return nil, fmt.Errorf("%s, %s, %d connections: %w", w.name, t.name, conns, err)
			}
			after, err := t.entries(ctx)
			if err != nil {
				return nil, err
			}
			f.Entries = float64(after-before) / float64(f.All)
			rows = append(rows, row{Workload: w.name, Servers: t.name, Conns: conns, Limit: b.limits[limitKey(w, conns)], Server: f})
		}
	}
	if b.entry == 0 && slices.ContainsFunc(all, isWrite) {
		if b.entry, err = t.stopAndMeasureWrite(ctx, all); err != nil {
			return nil, err
		}
	}
	return rows, nil
}

func limitKey(w workload, conns int) string { return fmt.Sprintf("%s/%d", w.prefix, conns) }

// rawRaft measures the limit of writes, for the server's own that rows hold.
func (b *bench) rawRaft(rows []row) ([]raftRow, error) {
	var out []raftRow
	for _, r := range rows {
		if r.Workload != kvWrite || r.Conns != connections[len(connections)-1] || strings.HasSuffix(r.Servers, auditedSuffix) {
			continue
		}
		nodes := 1
		if r.Servers != "1 node" {
			nodes = 3
		}
		fmt.Fprintf(b.log, "bench: raw Raft, %d node(s), entries of %d bytes\n", nodes, b.entry)
		raw, err := rawRaft(filepath.Join(b.dir, fmt.Sprintf("raw-%d", nodes)), nodes, rawLoad{Writers: r.Conns, Size: b.entry, Warmup: b.length / 5, Length: max(b.length, 300*time.Millisecond)})
		if err != nil {
			return nil, err
		}
		out = append(out, raftRow{Servers: r.Servers, Writers: r.Conns, Entry: b.entry, Limit: raw.Rate, Server: r.Server.Rate})
	}
	return out, nil
}

// measureLimit runs the same loads against the bare handler, which answers what t does.
func (b *bench) measureLimit(ctx context.Context, t *target, all []workload) error {
	addr, pid, stop, err := startLimit(ctx, t, all)
	if err != nil {
		return err
	}
	defer stop()
	b.limits = map[string]figures{}
	for _, w := range all {
		for _, conns := range connections {
			fmt.Fprintf(b.log, "bench: %s, the limit, %d connection(s)\n", w.name, conns)
			l := load{addr: addr, conns: conns, warmup: b.length / 5, length: b.length, requests: w.requests(addr, t.token), signed: w.signed,
				cpu: func() (time.Duration, error) { return cpuTime(pid) }}
			if b.limits[limitKey(w, conns)], err = l.run(ctx); err != nil {
				return fmt.Errorf("%s, the limit, %d connections: %w", w.name, conns, err)
			}
		}
	}
	return nil
}
