package main

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// backups is what snapshots after changes achieve and cost.
type backups struct {
	Secrets  int             `json:"secrets"`
	Size     int             `json:"snapshot_bytes"`
	OnChange time.Duration   `json:"on_change_ns"`
	Delays   []time.Duration `json:"write_to_receipt_ns"`
	Rates    []backupRate    `json:"rates"`
}

// backupRate has requests per second without a schedule, and with on_change.
type backupRate struct {
	Workload string  `json:"workload"`
	Without  float64 `json:"without"`
	With     float64 `json:"with"`
}

// noTest lets s3test.New run outside a test. The caller closes the server.
type noTest struct{ testing.TB }

func (noTest) Helper()        {}
func (noTest) Cleanup(func()) {}

const schedulePath = "sys/storage/raft/snapshot-auto/config/bench"

// backupBench is one server and its bucket, which is the stand-in in this process.
type backupBench struct {
	*bench
	target   *target
	client   *api.Client
	bucket   *s3test.Server
	onChange time.Duration
}

// startBackupBench starts a server with so many secrets, and its bucket.
func (b *bench) startBackupBench(ctx context.Context, secrets int, onChange time.Duration) (backupBench, error) {
	t, err := startTarget(ctx, filepath.Join(b.dir, "backup"), setting{nodes: 1, folder: secrets}, b.log, b.review)
	if err != nil {
		return backupBench{}, err
	}
	client, err := t.Nodes[0].Client(t.Keys.Root)
	if err != nil {
		t.Stop()
		return backupBench{}, err
	}
	return backupBench{bench: b, target: t, client: client, bucket: s3test.New(noTest{}), onChange: onChange}, nil
}

func (m backupBench) stop() {
	m.bucket.Close()
	m.target.Stop()
}

func (b *bench) measureBackups(ctx context.Context) (*backups, error) {
	m, err := b.startBackupBench(ctx, b.folder, max(5*b.length, time.Second))
	if err != nil {
		return nil, err
	}
	defer m.stop()
	if err := m.setSchedule(ctx, true); err != nil {
		return nil, err
	}

	out := &backups{Secrets: b.folder, OnChange: m.onChange}
	if out.Delays, err = m.delays(ctx); err != nil {
		return nil, err
	}
	out.Size = len(m.bucket.Object(m.bucket.Keys()[0]))
	for _, w := range workloads(b.review, m.target) {
		if w.name != "KV v2 read over 10,000" && !isWrite(w) {
			continue
		}
		rate, err := m.rates(ctx, w)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.name, err)
		}
		out.Rates = append(out.Rates, rate)
	}
	return out, nil
}

// measureBackupSizes measures the delay of a backup while one server grows to a hundredth, a tenth, and all of the secrets.
func (b *bench) measureBackupSizes(ctx context.Context, most int) (table, error) {
	m, err := b.startBackupBench(ctx, 1, time.Second)
	if err != nil {
		return nil, err
	}
	defer m.stop()

	out := table{{"secrets", "snapshot", "delay beyond on_change: least", "median", "most", "CPU for a backup", "anonymous memory"}}
	body, stored := secretJSON(), 0
	for _, secrets := range []int{most / 100, most / 10, most} {
		fmt.Fprintf(b.log, "bench: growing to %d secrets\n", secrets)
		path := fmt.Sprintf("secret/data/%d/%%d", secrets)
		if err := m.target.fill(ctx, secrets-stored, path, func(int) string { return body }); err != nil {
			return nil, err
		}
		stored = secrets

		row, err := m.sizeRow(ctx, secrets)
		if err != nil {
			return nil, fmt.Errorf("%d secrets: %w", secrets, err)
		}
		out = append(out, row)
	}
	return out, nil
}

// sizeRow measures the backups at the server's present size, and leaves it without a schedule.
func (m backupBench) sizeRow(ctx context.Context, secrets int) ([]string, error) {
	if err := m.setSchedule(ctx, true); err != nil {
		return nil, err
	}

	var delays []time.Duration
	cpu, err := m.target.cpuOf(func() (err error) {
		delays, err = m.delays(ctx)
		return err
	})
	if err != nil {
		return nil, err
	}
	memory, err := resident(m.target.pids[0], "RssAnon")
	if err != nil {
		return nil, err
	}

	size := 0
	for _, key := range m.bucket.Keys() {
		size = max(size, len(m.bucket.Object(key)))
	}
	row := []string{fmt.Sprint(secrets), fmt.Sprintf("%.1f MB", float64(size)/1e6)}
	for _, delay := range slices.Sorted(slices.Values(delays)) {
		row = append(row, short(delay-m.onChange))
	}
	row = append(row, short(cpu/time.Duration(len(delays))), mebibytes(memory))
	return row, m.setSchedule(ctx, false)
}

// setSchedule deletes the schedule. If on is set, it creates a new one, which has its whole budget: the most costly case.
func (m backupBench) setSchedule(ctx context.Context, on bool) error {
	if _, err := m.client.Logical().DeleteWithContext(ctx, schedulePath); err != nil || !on {
		return err
	}
	_, err := m.client.Logical().WriteWithContext(ctx, schedulePath, map[string]any{"storage_type": "aws-s3", "interval": "24h", "on_change": m.onChange.String(),
		"aws_s3_bucket": m.bucket.Bucket, "aws_s3_endpoint": m.bucket.Endpoint, "aws_s3_region": m.bucket.Region,
		"aws_access_key_id": m.bucket.AccessKeyID, "aws_secret_access_key": m.bucket.SecretAccessKey})
	if err != nil {
		return err
	}
	return m.awaitBackup(ctx)
}

// awaitBackup waits until a snapshot with a receipt has every change. The wait is measured, so its interval is fixed.
func (m backupBench) awaitBackup(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 30*time.Minute)
	defer cancel()
	for {
		status, err := m.client.Logical().ReadWithContext(ctx, "sys/storage/raft/snapshot-auto/status/bench")
		switch {
		case err != nil:
			return err
		case status.Data["last_snapshot_error"] != "":
			return fmt.Errorf("the snapshot failed: %v", status.Data["last_snapshot_error"])
		case fmt.Sprint(status.Data["behind_seconds"]) == "0":
			return nil
		}
		if err := sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

func (m backupBench) change(ctx context.Context) error {
	_, err := m.client.Logical().WriteWithContext(ctx, "secret/data/changed", map[string]any{"data": secretData})
	return err
}

// delays measures the time from a write to its receipt, on an otherwise idle server.
func (m backupBench) delays(ctx context.Context) (all []time.Duration, err error) {
	for range 3 {
		start := time.Now()
		if err := m.change(ctx); err != nil {
			return nil, err
		}
		if err := m.awaitBackup(ctx); err != nil {
			return nil, err
		}
		all = append(all, time.Since(start))
	}
	return all, nil
}

// rates runs w in turns whose order cancels a steady drift. Each turn lasts for two snapshots and a bit.
func (m backupBench) rates(ctx context.Context, w workload) (backupRate, error) {
	fmt.Fprintf(m.log, "bench: %s\n", w.name)
	out := backupRate{Workload: w.name}
	for _, on := range []bool{false, true, true, false} {
		if err := m.setSchedule(ctx, on); err != nil {
			return out, err
		}
		rate, err := m.turn(ctx, w)
		if err != nil {
			return out, err
		}
		if on {
			out.With += rate / 2
		} else {
			out.Without += rate / 2
		}
	}
	return out, nil
}

// turn measures the rate of w while a secret changes four times a second, so that reads meet snapshots too.
func (m backupBench) turn(ctx context.Context, w workload) (float64, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	go func() {
		for sleep(ctx, 250*time.Millisecond) == nil {
			if err := m.change(ctx); err != nil {
				cancel(err)
			}
		}
	}()
	t := m.target
	f, err := load{addr: t.addr, conns: m.conns, length: 13 * m.length, requests: w.requests(t.addr, t.token),
		cpu: func() (time.Duration, error) { return cpuTime(t.pids...) }}.run(ctx)
	return f.Rate, err
}

func (r report) backups(w io.Writer) {
	b := r.Backups
	fmt.Fprintf(w, "\nWith %d secrets, a snapshot has %.1f MiB. With on_change=%v, a write has its receipt after %.1f to %.1f s.\n",
		b.Secrets, float64(b.Size)/(1<<20), b.OnChange, slices.Min(b.Delays).Seconds(), slices.Max(b.Delays).Seconds())
	fmt.Fprintf(w, "\n| request, %d connections | per second without a schedule | with on_change | ratio |\n|---|--:|--:|--:|\n", r.Connections)
	for _, rate := range b.Rates {
		fmt.Fprintf(w, "| %s | %.0f | %.0f | %.2f |\n", rate.Workload, rate.Without, rate.With, rate.With/rate.Without)
	}
}
