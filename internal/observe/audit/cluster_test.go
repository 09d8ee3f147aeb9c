package audit

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/storage"
)

// testCluster has the nodes "0", "1" and so on, which share a store. Node "0" serves the searches.
type testCluster struct {
	store    storage.Store
	journals map[string]*Journal
	files    []string
	onScan   func(*ScanRequest)
}

func newTestCluster(t *testing.T, files ...string) *testCluster {
	c, dir := &testCluster{journals: map[string]*Journal{}}, t.TempDir()
	for i, name := range files {
		id, path := fmt.Sprint(i), filepath.Join(dir, name)
		c.journals[id], c.store = journal(t, Options{Node: id}, Spec{Path: "main", Type: "file", Options: map[string]string{"file_path": path}})
		c.files = append(c.files, path)
	}
	c.journals["0"].Peers = c
	return c
}

func (c *testCluster) PeerIDs() (ids []string) {
	for i := range c.files[1:] {
		ids = append(ids, fmt.Sprint(i+1))
	}
	return ids
}

func (c *testCluster) ScanAudit(ctx context.Context, id string, r ScanRequest) Scan {
	if c.onScan != nil {
		c.onScan(&r)
	}
	s, err := c.journals[id].Scan(ctx, storage.Begin(c.store), r)
	if err != nil {
		return Scan{Failure: NotReady}
	}
	return s
}

func (c *testCluster) add(t *testing.T, node, second int, id, path string) {
	f, err := os.OpenFile(c.files[node], os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	fmt.Fprintf(f, `{"time":%q,"type":"request","request":{"id":%q,"path":%q}}`+"\n", time.Unix(int64(second), 0).Format(time.RFC3339), id, path)
}

func (c *testCluster) page(t *testing.T, q Query) *Page {
	return search(t, c.journals["0"], c.store, q)
}

// all pages through a search while every log grows.
func (c *testCluster) all(t *testing.T, q Query) (found []string, last *Page) {
	for range 1000 {
		last = c.page(t, q)
		found = append(found, ids(t, last)...)
		if q.Cursor = last.Next; q.Cursor == "" {
			return found, last
		}
		for node := range c.files {
			c.add(t, node, 1e6, "late", q.PathPrefix)
		}
	}
	t.Fatal("the search has no last page")
	return nil, nil
}

func TestClusterSearchReturnsEachRecordOnce(t *testing.T) {
	for name, clock := range map[string]func(int) int{
		"ordered": func(i int) int { return i }, "ties": func(i int) int { return i / 20 }, "clock jumps": func(i int) int { return i * 37 % 101 },
	} {
		for _, limit := range []int{1, 7, 1000} {
			c, random := newTestCluster(t, "a", "shared", "shared", "b", "empty"), rand.New(rand.NewPCG(1, uint64(limit)))
			var want []string
			for i := range 100 {
				want = append(want, fmt.Sprintf("%03d", i))
				c.add(t, random.IntN(4), clock(i), want[i], "")
			}
			got, last := c.all(t, Query{Limit: limit})
			if slices.Reverse(got); name != "ordered" {
				slices.Sort(got)
			}
			if !slices.Equal(got, want) || len(last.Searched) != 5 {
				t.Errorf("%s, limit %d: %v from %v", name, limit, got, last.Searched)
			}
		}
	}
}

func TestClusterSearchWaitsForABusyNode(t *testing.T) {
	c := newTestCluster(t, "idle", "busy")
	c.add(t, 0, 1, "older", "wanted")
	c.add(t, 1, 2, "newer", "wanted")
	for range 9 {
		c.add(t, 1, 3, "", strings.Repeat("x", maxScan/8))
	}
	if got, _ := c.all(t, Query{PathPrefix: "wanted"}); !slices.Equal(got, []string{"newer", "older"}) {
		t.Error(got)
	}
}

func TestClusterSearchNamesBrokenFiles(t *testing.T) {
	for name, tc := range map[string]struct {
		want   Reason
		create func(path string) error
	}{
		"moved":        {rotated, func(string) error { return nil }},
		"copytruncate": {rotated, func(path string) error { return os.Link(path+".1", path) }},
		"link loop":    {unreadable, func(path string) error { return os.Symlink(path, path) }},
		"named pipe":   {unreadable, func(path string) error { return syscall.Mkfifo(path, 0o600) }},
	} {
		for node := range 2 {
			c := newTestCluster(t, "a", "b")
			for i := range 10 {
				c.add(t, i%2, i, "", "")
			}
			p, path := c.page(t, Query{Limit: 1}), c.files[node]
			for _, err := range []error{os.WriteFile(path, make([]byte, 9000), 0o600), os.Rename(path, path+".1"), tc.create(path)} {
				if err != nil {
					t.Fatal(err)
				}
			}
			for range 2 {
				p = c.page(t, Query{Limit: 1, Cursor: p.Next})
				if len(p.Records) != 1 || len(p.Missing) != 1 || p.Missing[0].ID != fmt.Sprint(node) || p.Missing[0].Reason != tc.want {
					t.Errorf("%s on node %d: %d records, missing %v", name, node, len(p.Records), p.Missing)
				}
			}
		}
	}
}

func TestScanNeedsProof(t *testing.T) {
	c := newTestCluster(t, "a", "b")
	if s := c.ScanAudit(t.Context(), "1", ScanRequest{}); s.Failure != Unreachable {
		t.Errorf("without proof: %+v", s)
	}
	c.journals["1"] = c.journals["0"]
	if p := c.page(t, Query{}); len(p.Missing) != 1 {
		t.Errorf("another node responded for node 1: %+v", p)
	}
}

func TestInterruptedScanCanBeResumed(t *testing.T) {
	c := newTestCluster(t, "a")
	c.add(t, 0, 1, "", "")
	devices, err := c.journals["0"].Devices(t.Context(), storage.Begin(c.store))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if s, err := devices.scan(ctx, Query{Limit: 1}); err != nil || !s.More || s.End.Offset != s.Start {
		t.Errorf("%+v: %v", s, err)
	}
}

func TestCursorVector(t *testing.T) {
	if at, nanos, ok := parseDeferred("1f-200@ff"); !ok || at != (position{31, 512}) || nanos != 255 {
		t.Error(at, nanos, ok)
	}
	if got := (cursor{"a": "1f-200", "b": string(Sealed)}).String(); got != "eyJhIjoiMWYtMjAwIiwiYiI6InNlYWxlZCJ9" {
		t.Error(got)
	}
}

// The files are sparse, so they take no disk space.
func TestClusterSearchMemoryIsBounded(t *testing.T) {
	c := newTestCluster(t, "a", "b", "c")
	for node, path := range c.files {
		c.add(t, node, node, "", "")
		if err := os.Truncate(path, 1<<30); err != nil {
			t.Fatal(err)
		}
	}
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	p := c.page(t, Query{Limit: maxFound})
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 200<<20 || p.Scanned > 3*(maxScan+maxRecord) || p.Next == "" {
		t.Errorf("allocated %d bytes in total, and read %d; next is %q", allocated, p.Scanned, p.Next)
	}
}

func TestQuietNodeIsNotRescanned(t *testing.T) {
	c, scans := newTestCluster(t, "busy", "quiet"), 0
	c.onScan = func(*ScanRequest) { scans++ }
	c.add(t, 1, 1, "oldest", "")
	for i := range 20 {
		c.add(t, 0, 2+i, "", "")
	}
	if got, _ := c.all(t, Query{Limit: 2}); slices.Index(got, "oldest") != 20 || scans != 2 {
		t.Errorf("%q after %d scans", got, scans)
	}
}

func TestSearchSaysWhereLogsBegin(t *testing.T) {
	c := newTestCluster(t, "complete", "rotated", "empty", "absent")
	c.add(t, 0, 100, "", "")
	c.add(t, 1, 180, "", "")
	if err := os.Remove(c.files[3]); err != nil {
		t.Fatal(err)
	}
	p := c.page(t, Query{From: time.Unix(120, 0)})
	if len(p.Missing) != 0 || len(p.Starts) != 3 || !strings.Contains(p.Starts[0].Message, "00:03:00Z") || !strings.Contains(p.Starts[2].Message, "empty") {
		t.Errorf("%+v", p)
	}
}

func TestReadErrorsAreLoggedAndHiddenFromTenants(t *testing.T) {
	c := newTestCluster(t, "a", "b")
	for i, path := range c.files {
		var log strings.Builder
		id := fmt.Sprint(i)
		c.journals[id].log.options.Logger = hclog.New(&hclog.LoggerOptions{Output: &log})
		if os.Remove(path) != nil || os.Symlink(path, path) != nil {
			t.Fatal("cannot replace", path)
		}
		if p := c.page(t, Query{Node: id, Scope: &Scope{}}); len(p.Missing) != 1 || strings.Contains(fmt.Sprint(p), path) || !strings.Contains(log.String(), path) {
			t.Errorf("%+v, log %q", p, &log)
		}
	}
}

func TestTenantLearnsOfSkippedLines(t *testing.T) {
	c := newTestCluster(t, "a")
	if err := os.WriteFile(c.files[0], []byte(strings.Repeat("x", maxRecord+1)+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if p := c.page(t, Query{Scope: &Scope{}}); p.Skipped == 0 {
		t.Errorf("%+v", p)
	}
}
