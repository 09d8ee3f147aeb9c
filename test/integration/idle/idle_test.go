//go:build release

// Package idle_test counts what an idle installation writes to K3s' database, which is often on an SD card. It needs root.
//
//	IDLE_MINUTES=11 go test -tags release -timeout 0 -v ./test/integration/idle
//
// The default of 1.5 minutes covers the refreshes, token renewals and pod labels. The status updates need more than five.
// IDLE_OPERATOR_ARGS adds arguments to the operator's, like the chart's extraArgs.
package idle_test

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/strongroom/strongroom/test/helpers/kubetest"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/stage"
)

// The shortest intervals between two writes to one of our keys. A busy machine can only make them longer.
const (
	leaseInterval  = 3750 * time.Millisecond
	statusInterval = 5 * time.Minute
)

// writes are the rows that Kine added for one key. Each row has the key, the new object and the previous one.
type writes struct {
	Key         string
	Rows, Bytes int
}

func TestIdleWrites(t *testing.T) {
	length, err := time.ParseDuration(cmp.Or(os.Getenv("IDLE_MINUTES"), "1.5") + "m")
	if err != nil {
		t.Fatalf("IDLE_MINUTES: %v", err)
	}

	t.Setenv(kubetest.KineVariable, "1")
	t.Setenv(kubetest.CompactionVariable, "0") // it would delete rows before they are counted
	s := install(t)
	awaitRefreshes(t, s) // by then, the first statuses and events are written

	began := time.Now()
	revision := lastRevision(t, s)
	diskBefore := diskWrites(t, s)
	for time.Since(began) < length {
		awaitRefreshes(t, s)
	}
	all := writesAfter(t, s, revision)
	disk := diskWrites(t, s) - diskBefore
	elapsed := time.Since(began)

	report(t, all, disk, elapsed)

	renewed := false
	for _, w := range all {
		if w.Key == leaseKey {
			renewed = true
		}
		if limit := maxRows(w.Key, elapsed); isOurs(w.Key) && w.Rows > limit {
			t.Errorf("%s was written %d times in %v, want at most %d", w.Key, w.Rows, elapsed.Round(time.Second), limit)
		}
	}
	if !renewed {
		t.Errorf("%s was never written: the operator runs without leader election, or the count is wrong", leaseKey)
	}
}

// isOurs counts every key as ours that is not known to be the API server's.
func isOurs(key string) bool {
	return !strings.HasPrefix(key, "/registry/leases/kube-system/apiserver-")
}

// maxRows returns how often we may write a key. Secrets, events and pods must not be written at all.
func maxRows(key string, elapsed time.Duration) int {
	switch {
	case key == leaseKey:
		return int(elapsed/leaseInterval) + 1
	case strings.Contains(key, "/"+namespace+"/polled-") && strings.Contains(key, "/vaultstaticsecrets/"):
		return int(elapsed/statusInterval) + 1
	case strings.Contains(key, "/vaultsecrets/"):
		return int(elapsed / (54 * time.Minute)) // the hourly refresh, less its jitter
	}
	return 0
}

// awaitRefreshes waits until the operator has read as many sources as there are polled resources.
func awaitRefreshes(t *testing.T, s *stage.Stage) {
	t.Helper()
	refreshes := func() float64 {
		n, err := s.Metric(t.Context(), "strongroom_operator_syncs_total", `kind="VaultStaticSecret",reason="Valid"`)
		if err != nil {
			t.Fatal(err)
		}
		return n
	}

	want := refreshes() + perKind
	poll.Until(t, "refreshes", func() bool { return refreshes() >= want })
}

func lastRevision(t *testing.T, s *stage.Stage) int {
	t.Helper()
	var rows []struct{ Revision int }
	if err := s.Plane.QueryKine(t.Context(), "SELECT max(id) AS Revision FROM kine", &rows); err != nil {
		t.Fatal(err)
	}
	return rows[0].Revision
}

func writesAfter(t *testing.T, s *stage.Stage, revision int) (all []writes) {
	t.Helper()
	query := fmt.Sprintf(`
		SELECT name AS "Key", count(*) AS "Rows", sum(length(name) + ifnull(length(value), 0) + ifnull(length(old_value), 0)) AS Bytes
		FROM kine WHERE id > %d GROUP BY name ORDER BY name`, revision)
	if err := s.Plane.QueryKine(t.Context(), query, &all); err != nil {
		t.Fatal(err)
	}
	return all
}

func diskWrites(t *testing.T, s *stage.Stage) int {
	t.Helper()
	bytes, err := s.Plane.KineDiskWrites()
	if err != nil {
		t.Fatal(err)
	}
	return bytes
}

// report prints the writes, scaled to an hour.
func report(t *testing.T, all []writes, disk int, elapsed time.Duration) {
	hourly := func(n int) float64 { return float64(n) / elapsed.Hours() }
	table := tabwriter.NewWriter(t.Output(), 0, 0, 2, ' ', 0)
	defer table.Flush()
	printRow := func(w writes) { fmt.Fprintf(table, "%s\t%.0f\t%.0f\n", w.Key, hourly(w.Rows), hourly(w.Bytes)/1000) }

	fmt.Fprintf(table, "key, measured for %v\trows/h\tkB/h\n", elapsed.Round(time.Second))
	ours := writes{Key: "total: ours"}
	others := writes{Key: "total: the API server's"}
	for _, w := range all {
		printRow(w)

		total := &others
		if isOurs(w.Key) {
			total = &ours
		}
		total.Rows += w.Rows
		total.Bytes += w.Bytes
	}

	printRow(ours)
	printRow(others)
	printRow(writes{Key: "total on disk, in whole pages with indexes and WAL", Rows: ours.Rows + others.Rows, Bytes: disk})
}
