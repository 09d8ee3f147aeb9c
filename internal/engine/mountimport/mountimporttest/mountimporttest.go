// Package mountimporttest runs an engine's import on records that a test supplies.
package mountimporttest

import (
	"context"
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/engine/mountimport"
)

// Import imports the given records (storage keys and their values) into m's engine. It returns what was not imported, as
// sorted "path: reason" lines.
func Import(t testing.TB, m *enginetest.Mounted, records map[string]string) []string {
	t.Helper()
	var lost []string
	for _, l := range Report(t, m, records).Lost {
		lost = append(lost, l.Path+": "+l.Reason)
	}
	slices.Sort(lost)
	return lost
}

// Report is like Import, but returns the whole report. If the engine returns a WithholdMount error, Report records it as an alert
// with an empty path.
func Report(t testing.TB, m *enginetest.Mounted, records map[string]string) *mountimport.Report {
	t.Helper()
	router, err := engine.NewRouter(m.Engine.Routes())
	if err != nil {
		t.Fatal(err)
	}

	from := fakeSource{records: maps.Clone(records), read: map[string]bool{}}
	into := &fakeTarget{Report: mountimport.NewReport(false), m: m, router: router}
	err = m.Engine.(mountimport.Importer).Import(t.Context(), from, into)
	if withheld, ok := errors.AsType[*mountimport.Withheld](err); ok {
		into.Alert("", withheld.Reason)
		return into.Report
	}
	if err != nil {
		t.Fatal(err)
	}

	for _, key := range slices.Sorted(maps.Keys(records)) {
		if !from.read[key] {
			into.ReportLoss(key, "not read")
		}
	}
	return into.Report
}

type fakeSource struct {
	records map[string]string
	read    map[string]bool
}

func (f fakeSource) Keys(prefix string) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		for _, key := range slices.Sorted(maps.Keys(f.records)) {
			if strings.HasPrefix(key, prefix) && !yield(key, nil) {
				return
			}
		}
	}
}

func (f fakeSource) Get(key string) ([]byte, error) {
	f.read[key] = true
	value, ok := f.records[key]
	if !ok {
		return nil, nil
	}
	return []byte(value), nil
}

func (f fakeSource) Skip(prefix string) error {
	for key := range f.Keys(prefix) {
		f.read[key] = true
	}
	return nil
}

func (f fakeSource) MarkUnread(key string) error {
	f.read[key] = false
	return nil
}

func (f fakeSource) BackendUUID() string { return "" }

type fakeTarget struct {
	*mountimport.Report
	m      *enginetest.Mounted
	router *engine.Router
}

func (t *fakeTarget) Do(ctx context.Context, do func(ctx context.Context, req *engine.Request) error) error {
	return t.m.Committer().Commit(ctx, do)
}

func (t *fakeTarget) ReportLoss(path, reason string) { t.AddLoss(path, reason) }

func (t *fakeTarget) Write(ctx context.Context, path string, r mountimport.Record) error {
	_, err := t.TryWrite(ctx, path, r)
	return err
}

func (t *fakeTarget) TryWrite(_ context.Context, path string, r mountimport.Record) (bool, error) {
	route, _, ok := t.router.Match(engine.Update, path)
	if !ok {
		t.ReportLoss(path, "no such path")
		return false, nil
	}

	body, unknown := r.RequestBody(route.Fields)
	for _, name := range unknown {
		t.Alert(path, "no parameter "+name)
	}
	if len(unknown) > 0 {
		return false, nil
	}

	if _, err := t.m.Do(engine.Update, path, json.RawMessage(body)); err != nil {
		t.ReportLoss(path, err.Error())
		return false, nil
	}
	return true, nil
}
