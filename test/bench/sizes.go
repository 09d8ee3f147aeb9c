package main

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
)

// table is the result of -size, ready to print. Its first row is the header.
type table [][]string

func (t table) markdown(w io.Writer) {
	fmt.Fprintln(w)
	for i, row := range t {
		fmt.Fprintf(w, "| %s |\n", strings.Join(row, " | "))
		if i == 0 {
			fmt.Fprintf(w, "|%s\n", strings.Repeat("---:|", len(row)))
		}
	}
}

// call is a request. A # in its path is replaced by the number of an item.
type call struct{ method, path, body string }

func (c call) pathOf(item int) string { return strings.ReplaceAll(c.path, "#", strconv.Itoa(item)) }

// kind is something that a server can have many of.
type kind struct {
	setUp    []call
	create   []call // one item
	use      call   // one item
	remove   call   // one item, or all of them if the path has no #
	parallel bool   // the items do not conflict, so 64 clients create them
}

func kinds() map[string]kind {
	const post, get, del = http.MethodPost, http.MethodGet, http.MethodDelete
	const kv, ssh = `{"type":"kv-v2"}`, `{"type":"ssh"}`
	const role, host = `{"key_type":"otp","default_user":"app","cidr_list":"127.0.0.0/8"}`, `{"ip":"127.0.0.1"}`

	return map[string]kind{
		"secrets": {
			setUp:    []call{{post, "sys/mounts/many", kv}},
			create:   []call{{post, "many/data/#", secretJSON()}},
			use:      call{get, "many/data/#", ""},
			remove:   call{del, "sys/mounts/many", ""},
			parallel: true,
		},
		"leases": {
			setUp:    []call{{post, "sys/mounts/ssh", ssh}, {post, "ssh/roles/app", role}},
			create:   []call{{post, "ssh/creds/app", host}},
			use:      call{get, "ssh/roles/app", ""},
			remove:   call{post, "sys/leases/revoke-prefix/ssh", `{"sync":false}`},
			parallel: true,
		},
		"mounts": { // each with a lease
			create: []call{{post, "sys/mounts/ssh-#", ssh}, {post, "ssh-#/roles/app", role}, {post, "ssh-#/creds/app", host}},
			use:    call{get, "ssh-#/roles/app", ""},
			remove: call{del, "sys/mounts/ssh-#", ""},
		},
		"namespaces": { // each with a mount and a secret
			create: []call{{post, "sys/namespaces/team-#", "{}"}, {post, "team-#/sys/mounts/secret", kv}, {post, "team-#/secret/data/app", secretJSON()}},
			use:    call{get, "team-#/secret/data/app", ""},
			remove: call{del, "sys/namespaces/team-#", ""},
		},
	}
}

func secretJSON() string {
	body, _ := json.Marshal(map[string]any{"data": secretData}) // strings only
	return string(body)
}

// measureSizes measures what -size names, with N items and with a tenth as many.
func (b *bench) measureSizes(ctx context.Context) (table, error) {
	name, number, _ := strings.Cut(b.size, "=")
	most, err := strconv.Atoi(number)
	if err != nil || most < 10 {
		return nil, fmt.Errorf("-size needs KIND=N with an N of at least 10, not %q", b.size)
	}

	switch name {
	case "backup":
		return b.measureBackupSizes(ctx, most)
	case "nodes":
		return b.measureNodes(ctx, most)
	}
	k, ok := kinds()[name]
	if !ok {
		return nil, fmt.Errorf("-size cannot measure %q: use secrets, leases, mounts, namespaces, nodes or backup", name)
	}

	out := table{{name, "CPU to create one", "to read", "idle, per second", "to start", "to remove one", "anonymous memory"}}
	for _, count := range []int{most / 10, most} {
		row, err := b.measureKind(ctx, k, count)
		if err != nil {
			return nil, fmt.Errorf("%d %s: %w", count, name, err)
		}
		out = append(out, row)
	}
	return out, nil
}

// measureKind returns a row of the table of measureSizes.
func (b *bench) measureKind(ctx context.Context, k kind, count int) ([]string, error) {
	t, err := startTarget(ctx, filepath.Join(b.dir, fmt.Sprint("size-", count)), setting{nodes: 1}, b.log, b.review)
	if err != nil {
		return nil, err
	}
	defer t.Stop()
	if err := t.send(ctx, 1, k.setUp...); err != nil {
		return nil, err
	}

	fmt.Fprintf(b.log, "bench: creating %d\n", count)
	create, err := t.cpuOf(func() error { return t.createAll(ctx, k, count) })
	if err != nil {
		return nil, err
	}
	idle, err := b.cpuAtRest(ctx, t)
	if err != nil {
		return nil, err
	}
	use, err := b.cpuOfUse(ctx, t, k.use, count)
	if err != nil {
		return nil, err
	}
	memory, err := resident(t.pids[0], "RssAnon")
	if err != nil {
		return nil, err
	}

	start, err := t.cpuOfRestart(ctx)
	if err != nil {
		return nil, err
	}

	remove, err := t.cpuOfRemoval(ctx, k.remove, count)
	if err != nil {
		return nil, err
	}

	create /= time.Duration(count)
	return []string{strconv.Itoa(count), short(create), short(use), short(idle), short(start), short(remove), mebibytes(memory)}, nil
}

func mebibytes(n int64) string { return fmt.Sprintf("%d MiB", n>>20) }

// send sends the calls for each of count items, one after the other.
func (t *target) send(ctx context.Context, count int, calls ...call) error {
	client, err := t.Nodes[0].Client(t.Keys.Root)
	if err != nil {
		return err
	}

	for i := range count {
		for _, c := range calls {
			if err := c.send(ctx, client, i); err != nil {
				return err
			}
		}
	}
	return nil
}

func (c call) send(ctx context.Context, client *api.Client, item int) (err error) {
	if c.method == http.MethodDelete {
		_, err = client.Logical().DeleteWithContext(ctx, c.pathOf(item))
	} else {
		_, err = client.Logical().WriteBytesWithContext(ctx, c.pathOf(item), []byte(c.body))
	}
	return err
}

func (t *target) createAll(ctx context.Context, k kind, count int) error {
	if !k.parallel {
		return t.send(ctx, count, k.create...)
	}
	c := k.create[0]
	return t.fill(ctx, count, strings.ReplaceAll(c.path, "#", "%d"), func(int) string { return c.body })
}

// cpuOfRemoval returns the CPU time to remove an item, with the background work. If each needs a request, it removes at most 100.
func (t *target) cpuOfRemoval(ctx context.Context, c call, count int) (time.Duration, error) {
	requests := 1
	if strings.Contains(c.path, "#") {
		count = min(count, 100)
		requests = count
	}

	spent, err := t.cpuOf(func() error {
		if err := t.send(ctx, requests, c); err != nil {
			return err
		}
		return t.awaitNoWrites(ctx)
	})
	return spent / time.Duration(count), err
}

// awaitNoWrites waits until Raft's log has not grown for two seconds.
func (t *target) awaitNoWrites(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	for previous := int64(0); ; {
		entries, err := t.entries(ctx)
		if err != nil || entries == previous {
			return err
		}
		previous = entries
		if err := sleep(ctx, 2*time.Second); err != nil {
			return err
		}
	}
}

// cpuOf returns the CPU time that all servers use while do runs.
func (t *target) cpuOf(do func() error) (time.Duration, error) {
	before, err := cpuTime(t.pids...)
	if err != nil {
		return 0, err
	}
	if err := do(); err != nil {
		return 0, err
	}
	after, err := cpuTime(t.pids...)
	return after - before, err
}

// cpuOfUse returns the CPU time of a request to a random item.
func (b *bench) cpuOfUse(ctx context.Context, t *target, c call, count int) (time.Duration, error) {
	const perConn, prime = 1000, 7919
	w := workload{method: c.method, count: perConn, token: t.Keys.Root}
	w.path = func(conn, i int) string { return c.pathOf((conn*perConn + i) * prime % count) }
	w.body = func(int) []byte { return []byte(c.body) }

	s := t.side("", []workload{w})
	spent, err := t.cpuOf(func() error { return s.turn(ctx, 0, b.conns, b.length) })
	return spent / time.Duration(max(1, s.requests)), err
}

// cpuAtRest returns the CPU time that the idle servers use in a second. The median omits work that is done once, such as a compaction.
func (b *bench) cpuAtRest(ctx context.Context, t *target) (time.Duration, error) {
	seconds := make([]time.Duration, 1+7*b.length/time.Second)
	for i := range seconds {
		var err error
		seconds[i], err = t.cpuOf(func() error { return sleep(ctx, time.Second) })
		if err != nil {
			return 0, err
		}
	}

	slices.Sort(seconds)
	return seconds[len(seconds)/2], nil
}

// cpuOfRestart returns the CPU time of a new process until it is active.
func (t *target) cpuOfRestart(ctx context.Context) (time.Duration, error) {
	n := t.Nodes[0]
	if err := n.Terminate(); err != nil {
		return 0, err
	}
	if _, _, err := restart(ctx, t.Cluster, n); err != nil {
		return 0, err
	}

	t.pids = []int{n.PID()}
	return cpuTime(t.pids...)
}

// measureNodes measures a cluster of the given size, and one a tenth of that.
func (b *bench) measureNodes(ctx context.Context, most int) (table, error) {
	out := table{{"nodes", "CPU of all for a write", "of all when idle, per second"}}
	for _, nodes := range []int{most / 10, most} {
		row, err := b.measureCluster(ctx, nodes)
		if err != nil {
			return nil, fmt.Errorf("%d nodes: %w", nodes, err)
		}
		out = append(out, row)
	}
	return out, nil
}

func (b *bench) measureCluster(ctx context.Context, nodes int) ([]string, error) {
	o := cluster.Options{Nodes: nodes, Patience: b.patience, Log: "warn", Stderr: b.log}
	c, err := cluster.Start(ctx, filepath.Join(b.dir, fmt.Sprint("nodes-", nodes)), o)
	if err != nil {
		return nil, err
	}
	defer c.Stop()
	t := &target{Cluster: c}
	if err := t.prepare(ctx, b.review); err != nil {
		return nil, err
	}

	idle, err := b.cpuAtRest(ctx, t)
	if err != nil {
		return nil, err
	}
	write, err := b.cpuOfUse(ctx, t, call{http.MethodPost, "secret/data/#", secretJSON()}, 100_000)
	if err != nil {
		return nil, err
	}
	return []string{strconv.Itoa(nodes), short(write), short(idle)}, nil
}
