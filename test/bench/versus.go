package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// versusWorkloads are the names of the requests that are compared with Vault. A read follows each Kubernetes login.
var versusWorkloads = []string{kvRead, kvWrite, appRole, kubeLogin}

// product is a server to compare, and its results.
type product struct {
	Name       string `json:"name"`
	binary     string
	multiplier int // performance_multiplier; 0 is the product's default
	hardware

	Requests     []shared        `json:"requests"`             // in the order of versusWorkloads
	Alone        []alone         `json:"one_client,omitempty"` // in the order of aloneLoads
	Failovers    []time.Duration `json:"failovers_ns"`         // sorted
	IdleMemory   memory          `json:"idle_memory_bytes"`
	LoadedMemory memory          `json:"loaded_memory_bytes"`
}

// tuned returns Vault with its fastest Raft timing.
func (p product) tuned() product {
	p.Name += ", performance_multiplier = 1"
	p.multiplier = 1
	return p
}

// shared is the result of a load, with the CPU time per request of the processes that share the cores with the servers.
type shared struct {
	figures
	ReviewerCPU  time.Duration `json:"mock_api_server_cpu_ns"`
	GeneratorCPU time.Duration `json:"load_generator_cpu_ns"`
}

// ceiling returns the requests per second that the cores would allow if the servers needed no CPU time.
func (s shared) ceiling(cores int) float64 {
	return float64(cores) / (s.ReviewerCPU + s.GeneratorCPU).Seconds()
}

// memory is a process's resident memory. Total includes mapped files, which the kernel can reclaim.
type memory struct {
	Total     int64 `json:"total"`
	Anonymous int64 `json:"anonymous"`
}

func (m memory) String() string { return fmt.Sprintf("%d MiB (%d)", m.Total>>20, m.Anonymous>>20) }

// measureVersus measures Strongroom and Vault, one after the other.
// Vault runs twice, because its default Raft timing is five times slower than its fastest.
func (b *bench) measureVersus(ctx context.Context) ([]product, error) {
	const failovers = 5
	products, err := b.products(ctx)
	if err != nil {
		return nil, err
	}

	products = append(products, products[1].tuned())
	for i := range products {
		if err := b.measureProduct(ctx, &products[i], filepath.Join(b.dir, fmt.Sprint("product-", i)), failovers); err != nil {
			return nil, fmt.Errorf("%s: %w", products[i].Name, err)
		}
	}
	return products, nil
}

// products returns Strongroom, and Vault if the options name it.
func (b *bench) products(ctx context.Context) ([]product, error) {
	var vault []product
	if b.vault != "" {
		output, err := exec.CommandContext(ctx, b.vault, "version").Output()
		words := strings.Fields(string(output))
		if err != nil || len(words) < 2 {
			return nil, fmt.Errorf("-vault must name Vault's binary, but %q does not print a version: %v", b.vault, err)
		}
		vault = []product{{Name: words[0] + " " + strings.Trim(words[1], "v,"), binary: b.vault}}
	}

	binDir, err := cluster.Build(ctx, b.log)
	if err != nil {
		return nil, err
	}
	return append([]product{{Name: "Strongroom", binary: filepath.Join(binDir, "strongroom")}}, vault...), nil
}

// measureProduct fills in the results of p. Failovers come before the load, so that all products have the same data then.
func (b *bench) measureProduct(ctx context.Context, p *product, dir string, failovers int) error {
	fmt.Fprintf(b.log, "bench: starting %s\n", p.Name)
	c, err := startVersusCluster(ctx, p, dir, b.log, b.review)
	if err != nil {
		return err
	}
	defer c.Stop()

	if p.IdleMemory, err = activeMemory(ctx, c.Cluster); err != nil {
		return err
	}
	if p.Failovers, err = b.measureFailovers(ctx, c, failovers); err != nil {
		return err
	}

	for _, name := range versusWorkloads {
		fmt.Fprintf(b.log, "bench: %s, %s\n", p.Name, name)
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

	p.LoadedMemory, err = activeMemory(ctx, c.Cluster)
	return err
}

// measureFailovers returns sorted downtimes.
func (b *bench) measureFailovers(ctx context.Context, c *versusCluster, count int) ([]time.Duration, error) {
	var downtimes []time.Duration
	for range count {
		downtime, err := c.failover(ctx)
		if err != nil {
			return nil, fmt.Errorf("failover: %w", err)
		}

		fmt.Fprintf(b.log, "bench: failover in %s\n", short(downtime))
		downtimes = append(downtimes, downtime)
	}

	slices.Sort(downtimes)
	return downtimes, nil
}

// versusLoad returns the load that sends one of versusWorkloads to the active node.
func (b *bench) versusLoad(ctx context.Context, c *versusCluster, name string) (load, error) {
	active, err := c.Leader(ctx)
	if err != nil {
		return load{}, err
	}

	addr := strings.TrimPrefix(active.Addr, "https://")
	all := workloads(b.review, &target{approle: appRoleLogin})
	w := all[slices.IndexFunc(all, func(w workload) bool { return w.name == name })]
	l := load{addr: addr, tls: c.tls, conns: b.conns, warmup: b.length / 5, length: b.length, requests: w.requests(addr, c.token), cpu: c.cpuTime}
	if name == kubeLogin {
		l.thenRead = "secret/data/r/0"
	}
	return l, nil
}

// runAudited runs l, and checks that c has audited its requests.
func (b *bench) runAudited(ctx context.Context, c *versusCluster, l load) (shared, error) {
	reviewerBefore, generatorBefore, err := b.otherCPUTimes()
	if err != nil {
		return shared{}, err
	}

	result, err := l.run(ctx)
	if err != nil {
		return shared{}, err
	}

	reviewer, generator, err := b.otherCPUTimes()
	if err != nil {
		return shared{}, err
	}

	requests := time.Duration(result.All)
	return shared{result, (reviewer - reviewerBefore) / requests, (generator - generatorBefore) / requests}, c.checkAudited(result.Requests)
}

// otherCPUTimes returns what the mock API server and this process have spent.
func (b *bench) otherCPUTimes() (reviewer, generator time.Duration, err error) {
	reviewer, err = cpuTime(b.review.pid)
	if err != nil {
		return 0, 0, err
	}

	generator, err = cpuTime(os.Getpid())
	return reviewer, generator, err
}

// activeMemory returns the resident memory of the active node.
func activeMemory(ctx context.Context, c *cluster.Cluster) (m memory, err error) {
	active, err := c.Leader(ctx)
	if err != nil {
		return m, err
	}
	if m.Total, err = resident(active.PID(), "VmRSS"); err != nil {
		return m, err
	}
	m.Anonymous, err = resident(active.PID(), "RssAnon")
	return m, err
}

// productTable writes a table with a column for each product.
type productTable struct {
	w        io.Writer
	products []product
}

func newProductTable(w io.Writer, products []product) productTable {
	t := productTable{w, products}
	t.row("measurement", func(p product) string { return p.Name })
	fmt.Fprintln(w, "|---|"+strings.Repeat("---:|", len(products)))
	return t
}

func (t productTable) row(title string, cell func(p product) string) {
	fmt.Fprintf(t.w, "| %s |", title)
	for _, p := range t.products {
		fmt.Fprintf(t.w, " %s |", cell(p))
	}
	fmt.Fprintln(t.w)
}

func (t productTable) failovers() {
	t.row("Failover, median (range)", func(p product) string {
		all := p.Failovers
		return fmt.Sprintf("%.1f s (%.1f to %.1f)", all[len(all)/2].Seconds(), all[0].Seconds(), all[len(all)-1].Seconds())
	})
}

// rowTitle names one of versusWorkloads in a table.
func rowTitle(workload string) string {
	if workload == kubeLogin {
		return workload + " and read"
	}
	return workload
}

func (r report) versus(w io.Writer) {
	fmt.Fprintf(w, "Three nodes with TLS and a file audit device; %d connections to the active node. Memory is the active node's VmRSS.\n", r.Connections)
	fmt.Fprint(w, "CPU time is per request: the three servers + the mock API server + the load generator.\n")
	fmt.Fprint(w, "The ceiling is the rate that those two would allow if the servers needed none.\n\n")

	t := newProductTable(w, r.Versus)
	for i, workload := range versusWorkloads {
		name := rowTitle(workload)
		t.row(name+", per second", func(p product) string { return fmt.Sprintf("%.0f", p.Requests[i].Rate) })
		t.row(name+", p99", func(p product) string { return short(p.Requests[i].P99) })
		t.row(name+", CPU time", func(p product) string {
			s := p.Requests[i]
			return fmt.Sprintf("%s + %s + %s", short(s.CPU), short(s.ReviewerCPU), short(s.GeneratorCPU))
		})
		t.row(name+", ceiling", func(p product) string { return fmt.Sprintf("%.0f", p.Requests[i].ceiling(r.Cores)) })
	}

	t.failovers()
	t.row("Memory before the load, total (anonymous)", func(p product) string { return p.IdleMemory.String() })
	t.row("Memory after the load, total (anonymous)", func(p product) string { return p.LoadedMemory.String() })
}
