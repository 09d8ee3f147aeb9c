package schedule

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
)

func TestLedgerStaysSmallAndForgetsNothing(t *testing.T) {
	created := func(index uint64) time.Time { return monday.Add(time.Duration(index*7%100) * time.Second) }

	for perTerm, want := range map[uint64]int{1: maxSpans, 3: maxSpans, 1000: exactUploads + 1} {
		var l ledger
		for index := range uint64(1000) {
			l = l.add(offsite.Upload{Index: index, Term: index / perTerm, Created: created(index)}, "")
		}

		if len(l) != want {
			t.Errorf("%d uploads a term: %d spans, want %d", perTerm, len(l), want)
		}
		for index := range uint64(1000) {
			if !l.has(offsite.Snapshot{Index: index, Created: created(index)}) {
				t.Fatalf("%d uploads a term: index %d is missing", perTerm, index)
			}
		}
	}
}

func TestReplacedWriterMayNotUpload(t *testing.T) {
	m := newModel(t)
	err := recordUpload(t.Context(), m.production.store, offsite.Upload{Writer: offsite.Writer{ID: "replaced"}}, "")
	if err == nil {
		t.Error("the upload may begin, although it is not recorded")
	}
}
