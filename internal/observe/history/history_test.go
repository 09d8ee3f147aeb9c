package history

import (
	"context"
	"encoding/json"
	"math"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// settled is how long after the end of an interval a report contains it.
const settled = 2 * time.Second

func noGauges(context.Context) Gauges { return Gauges{} }

// start runs a Recorder in a synctest bubble, whose clock starts at a multiple of Interval.
func start(t *testing.T, read func(context.Context) Gauges) *Recorder {
	r := NewRecorder(Interval)
	go r.Run(t.Context(), read)
	return r
}

func nodeOf(id string, r *Recorder) Node {
	return Node{ID: id, State: Standby, Series: r.Series(), Received: time.Now()}
}

func toJSON(t *testing.T, v any) string {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// wantTail compares the newest values with a JSON list.
func wantTail[T any](t *testing.T, name string, values []*T, want string) {
	t.Helper()
	if got := toJSON(t, values[points-1-strings.Count(want, ","):]); got != want {
		t.Errorf("%s ends with %s, want %s", name, got, want)
	}
}

func TestRequestsAreCountedByIntervalAndStatus(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, noGauges)
		for _, status := range []int{200, 204, 307, 400, 403, 403, 404, 429, 500, 502, 503, 503} {
			r.Observe(status, time.Millisecond)
		}
		time.Sleep(2*Interval + settled)
		r.Observe(500, time.Millisecond) // its interval has not ended
		got := r.Merge([]Node{nodeOf("a", r)})
		wantTail(t, "requests", got.Requests, "[null,12,0]")
		wantTail(t, "denied", got.Denied, "[null,2,0]")
		wantTail(t, "client errors", got.ClientErrors, "[null,3,0]")
		wantTail(t, "server errors", got.ServerErrors, "[null,4,0]")
		wantTail(t, "p50", got.P50, "[null,0.983,null]")
		if end, want := got.Start+(points-1)*got.Interval, time.Now().Add(-settled).Unix(); end != want {
			t.Errorf("the report ends at %d, want %d", end, want)
		}
	})
}

func TestRecorderKeepsOneHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reads := 0
		r := start(t, func(context.Context) Gauges { reads++; return Gauges{Leases: &Leases{Total: reads}} })
		time.Sleep(3*time.Hour + time.Second) // the newest sample is stored, but not yet reported
		if n := len(r.Series().Samples); n != capacity {
			t.Errorf("%d samples, want %d", n, capacity)
		}
		for i, leases := range r.Merge([]Node{nodeOf("a", r)}).Leases {
			if leases == nil || *leases != 2*points+i {
				t.Fatalf("interval %d has sample %s, want %d", i, toJSON(t, leases), 2*points+i)
			}
		}
	})
}

func TestReportWaitsForSlowGauges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fast, slow := start(t, noGauges), start(t, func(ctx context.Context) Gauges { <-ctx.Done(); return Gauges{} })
		time.Sleep(2 * Interval)
		for range 40 {
			time.Sleep(Interval / 40)
			wantTail(t, "the slow node", fast.Merge([]Node{nodeOf("a", fast), nodeOf("b", slow)}).Nodes[1].Requests, "[0]")
		}
	})
}

func TestPercentilesCoverTheRequestsOfAllNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy, slow := start(t, noGauges), start(t, noGauges)
		for range 98 {
			busy.Observe(200, 2*time.Millisecond)
		}
		slow.Observe(200, time.Second)
		slow.Observe(200, time.Second)
		time.Sleep(Interval + settled)
		got := busy.Merge([]Node{nodeOf("slow", slow), nodeOf("busy", busy)})
		if p50, p99 := *got.P50[points-1], *got.P99[points-1]; math.Abs(p50/2-1) > 0.125 || math.Abs(p99/1000-1) > 0.125 {
			t.Errorf("p50 %v ms and p99 %v ms, want about 2 and 1000", p50, p99)
		}
		wantTail(t, "requests", got.Requests, "[100]")
		wantTail(t, "requests of the first node by ID", got.Nodes[0].Requests, "[98]")
	})
}

func TestSealedNodeLeavesAGapUnlessItRefusesRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := start(t, func(context.Context) Gauges { return Gauges{Sealed: true} })
		time.Sleep(Interval + settled)
		r.Observe(503, time.Millisecond)
		time.Sleep(2 * Interval)
		got := r.Merge([]Node{nodeOf("a", r), {ID: "b", State: Unreachable}})
		wantTail(t, "server errors", got.ServerErrors, "[null,1,null]")
		wantTail(t, "the unreachable node", got.Nodes[1].Requests, "[null,null,null]")
	})
}

func TestGaugesFollowTheActiveNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b, now := NewRecorder(Interval), NewRecorder(Interval), time.Now().Unix()
		a.add(Sample{Time: now - 20, Leases: &Leases{5, 1}, Lag: map[string]uint64{"b": 7, "removed": 1}})
		b.add(Sample{Time: now, Leases: &Leases{6, 2}, Lag: map[string]uint64{"a": 0}})
		time.Sleep(settled)
		got := a.Merge([]Node{nodeOf("a", a), nodeOf("b", b)})
		wantTail(t, "leases", got.Leases, "[5,null,6]")
		wantTail(t, "tokens", got.Tokens, "[1,null,2]")
		wantTail(t, "lag of a", got.Nodes[0].Lag, "[null,null,0]")
		wantTail(t, "lag of b", got.Nodes[1].Lag, "[7,null,null]")
	})
}

func TestClockSkewIsCorrected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ahead := time.Now().Add(5 * time.Minute)
		series := Series{Now: ahead.UnixMilli(), Samples: []Sample{{Time: 1}, {Time: ahead.Unix(), Latency: metrics.Histogram{-1: 1, 999: 2}}, {Time: ahead.Unix() + 3600}}}
		node := Node{ID: "a", Series: series, Received: time.Now()}
		time.Sleep(settled)
		wantTail(t, "requests", NewRecorder(Interval).Merge([]Node{node}).Requests, "[null,3]")
	})
}

func TestClockThatIsSetBackCountsNoIntervalTwice(t *testing.T) {
	r := NewRecorder(Interval)
	for _, end := range []int64{10, 20, 30, 20} {
		r.add(Sample{Time: end})
	}
	if got := toJSON(t, r.Series().Samples); got != `[{"time":10},{"time":20}]` {
		t.Error(got)
	}
}

func TestCopiesAreBoundedAndCountEachIntervalOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source := start(t, noGauges)
		var copies Peers
		time.Sleep(settled)
		for range 2 * points {
			source.Observe(200, time.Millisecond)
			time.Sleep(Interval)
			copies.Add("a", source.Series()) // like an earlier release, it always sends everything
		}
		if toJSON(t, copies.Series("a")) != toJSON(t, source.Series()) {
			t.Errorf("the copy differs, and has %d samples", len(copies.Series("a").Samples))
		}
		if copies.Retain([]string{"b"}); len(copies.byID) != 0 {
			t.Error("the copy of a removed member was kept")
		}
	})
}

func TestCopiesFollowTheClockOfTheirMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var first, second Peers
		first.Add("a", Series{Now: 30_000, Samples: []Sample{{Time: 10}, {Time: 20}, {Time: 30}}, LastIndex: 7})
		first.Add("a", Series{Now: 21_000}) // its clock was set back
		time.Sleep(time.Minute)
		second.Restore("a", first.Series("a"))
		second.Restore("a", new(Peers).Series("a")) // from a node that never saw it
		if got := toJSON(t, second.Series("a")); got != `{"now":81000,"samples":[{"time":10},{"time":20}],"last_index":7}` {
			t.Error(got)
		}
	})
}

func TestObserveDoesNotAllocate(t *testing.T) {
	r := NewRecorder(Interval)
	if n := testing.AllocsPerRun(100, func() { r.Observe(500, time.Millisecond) }); n != 0 {
		t.Errorf("%v allocations", n)
	}
}

func TestSampleMatchesItsVector(t *testing.T) {
	r := NewRecorder(Interval)
	for _, status := range []int{200, 403, 404} {
		r.Observe(status, time.Millisecond)
	}
	r.Observe(500, time.Second)
	got := toJSON(t, r.sample(t.Context(), 1767323040, func(context.Context) Gauges {
		return Gauges{Leases: &Leases{Total: 12, Tokens: 5}, Lag: map[string]uint64{"vault-1": 2}}
	}))
	page, err := os.ReadFile("../../../docs/format/vectors/cluster.txt")
	if err != nil || !strings.Contains(string(page), got) {
		t.Errorf("docs/format/vectors/cluster.txt lacks %s (%v)", got, err)
	}
}

func BenchmarkObserve(b *testing.B) {
	r := NewRecorder(Interval)
	for b.Loop() {
		r.Observe(200, time.Millisecond)
	}
}
