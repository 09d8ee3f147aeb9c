package stale

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/engine"
)

func readOf(name string) *engine.Request {
	return &engine.Request{Namespace: "root", Mount: engine.Mount{UUID: "6f1c"}, SecretRead: engine.SecretRead{Name: name, Version: 1}}
}

func TestRecorderRetriesAndReportsOnceADay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		reports, upgraded := make(chan Report, 100), time.Now().Add(time.Minute)
		r := NewRecorder(func(_ context.Context, report Report) error {
			if time.Now().Before(upgraded) {
				return errors.New("404 Not Found")
			}
			reports <- report
			return nil
		})
		go r.Run(t.Context(), hclog.NewNullLogger())
		for range 48 {
			r.Record(readOf("app/db"), time.Now())
			time.Sleep(time.Hour)
		}
		if len(reports) != 2 {
			t.Fatalf("%d reports in two days", len(reports))
		}
		const want = `{"reads":[{"namespace":"root","mount":"6f1c","name":"app/db","day":"2000-01-01"}]}` // in docs/format/vectors/cluster.txt
		if got, _ := json.Marshal(<-reports); string(got) != want {
			t.Errorf("got %s", got)
		}
	})
}

func TestOverflowRestartsTracking(t *testing.T) {
	var stored, gaps int
	failure := errors.New("no leader")
	r := NewRecorder(func(_ context.Context, report Report) error {
		if failure == nil {
			if stored += len(report.Reads); report.Gap {
				gaps++
			}
		}
		return failure
	})
	for i := range 40 {
		r.Record(readOf(fmt.Sprint(i, strings.Repeat("x", 1<<20))), time.Now())
	}
	if r.Flush(t.Context()) == nil {
		t.Error("the failure was not returned")
	}
	failure = nil
	if err := r.Flush(t.Context()); err != nil || stored != 32 || gaps != 1 {
		t.Errorf("stored %d reads and %d gaps: %v", stored, gaps, err)
	}
}

func BenchmarkRepeatedRead(b *testing.B) {
	r, req, now := NewRecorder(nil), readOf("app/db"), time.Now()
	b.ReportAllocs()
	for b.Loop() {
		r.Record(req, now)
	}
}
