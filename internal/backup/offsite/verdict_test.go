package offsite

import (
	"encoding/json"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
)

// byIndex names a snapshot as earlier releases do.
func byIndex(installation string, index uint64) Obsolete {
	return Obsolete{Supersedes: map[string]uint64{installation: index}}
}

func atHour(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC) }

// last returns the newest snapshot of an installation.
func last(installation string, index uint64, hour int, r Receipt) head {
	s := Snapshot{Key: installation, WriterID: installation + "-1", Index: index, Created: atHour(hour), Receipt: &r}
	return head{s, s}
}

// TestRuleAgainstAModel in package schedule covers the receipts that have changes.
func TestReceiptsOfEarlierReleases(t *testing.T) {
	from10 := byIndex("prod", 10)
	origin := &Origin{Writer: "prod-1", Index: 10}

	lost := last("prod", 10, 1, Receipt{Revision: "prod-a"})
	busy := last("prod", 20, 3, Receipt{Revision: "prod-b"})
	reader := last("reader", 5, 4, Receipt{Obsolete: from10, Origin: origin, Revision: "prod-a", Unchanged: true})
	drill := last("drill", 5, 5, Receipt{Obsolete: from10, Origin: origin, Revision: "drill-a"})
	var drillAt4 Obsolete
	drillAt4.Record(last("drill", 5, 4, Receipt{}).Snapshot)
	discarder := last("prod", 30, 6, Receipt{Obsolete: drillAt4})
	replacement := last("new", 5, 7, Receipt{Obsolete: byIndex("prod", 30)})
	twin := last("drill", 5, 4, Receipt{})
	twin.Created = twin.Created.Add(time.Second)
	upgraded := last("new", 5, 6, Receipt{Changes: drill.Changes()})

	for name, test := range map[string]struct {
		lineage Lineage // newest first
		want    string  // with several, a restore refuses
	}{
		"one cluster":             {Lineage{lost}, "prod"},
		"a replacement":           {Lineage{drill, lost}, "drill"},
		"an idle replacement":     {Lineage{reader, lost}, "reader"},
		"the same, a wrong clock": {Lineage{lost, reader}, "reader"},
		"a changed copy":          {Lineage{drill, busy}, "prod drill"},
		"an unchanged copy":       {Lineage{reader, busy}, "prod"},
		"one of two has changed":  {Lineage{drill, reader, lost}, "drill"},
		"restored by a new one":   {Lineage{upgraded, drill, lost}, "new"},
		"resumed":                 {Lineage{last("prod", 30, 6, Receipt{Obsolete: byIndex("drill", 5)}), drill}, "prod"},
		"a rival after a resume":  {Lineage{drill, last("prod", 30, 4, Receipt{Obsolete: byIndex("drill", 4)})}, "drill prod"},
		"each claims the other":   {Lineage{last("prod", 10, 6, Receipt{Obsolete: byIndex("drill", 5)}), drill}, "prod drill"},
		"an index is used again":  {Lineage{discarder, drill}, "prod drill"},
		"again, a clock behind":   {Lineage{discarder, last("drill", 5, 1, Receipt{})}, "prod drill"},
		"again, below that one":   {Lineage{discarder, last("drill", 4, 5, Receipt{})}, "prod drill"},
		"again, after a restore":  {Lineage{replacement, discarder, drill}, "new drill"},
		"another schedule's twin": {Lineage{discarder, twin}, "prod"},
		"a year after a drill":    {Lineage{last("prod", 20, 365*24, Receipt{}), drill}, "prod drill"},
		"only the restore's time": {Lineage{last("old", 5, 4, Receipt{Origin: &Origin{Writer: "prod-1"}}), lost}, "old prod"},
		"a clone of a changed copy": {
			Lineage{last("drill", 9, 6, Receipt{Obsolete: from10, Origin: origin, Revision: "drill-a", Unchanged: true}), busy},
			"drill prod",
		},
	} {
		got := map[string]bool{}
		for _, s := range test.lineage.Contenders() {
			got[s.Installation()] = true
		}

		for want := range strings.FieldsSeq(test.want) {
			if !got[want] || len(got) != len(strings.Fields(test.want)) {
				t.Errorf("%s: the contenders are %v, want %q", name, got, test.want)
			}
		}
	}
}

// A larger receipt would fail every upload.
func TestLargestReceiptFits(t *testing.T) {
	const index = math.MaxUint32 * 100
	long := strings.Repeat("x", 256)
	r := Receipt{SHA256: long, ClusterName: long, Schedule: long, ForkedFrom: long}
	for range MaxReceiptChanges {
		r.Changes = append(r.Changes, changes.Change{Branch: changes.NewBranch().ID(), Index: index, Time: atHour(1)})
	}
	r.Uploads = slices.Repeat([][2]uint64{{index, index}}, 64)
	for range maxSuperseded {
		r.Record(Snapshot{WriterID: strings.ReplaceAll(NewWriterID(), "-", ""), Index: index, Created: atHour(1)}) // as long as the earliest IDs
	}

	if content, err := json.Marshal(r); err != nil || len(content) > maxReceiptSize {
		t.Errorf("%d bytes, %v", len(content), err)
	}
}

// Unreadable markers have no time or index, so one change would stand for all of them, even for later ones.
func TestDiscardingAnUnreadableMarkerSparesTheNext(t *testing.T) {
	marker := func(installation string) head {
		s := Snapshot{Key: installation, WriterID: installation + "-1", Move: new(Move)}
		return head{s, s}
	}
	own, superseded := Lineage{marker("first")}.All()

	verdict := Lineage{marker("second"), marker("first")}.Judge(Writer{ID: "prod-1", Obsolete: superseded}, own)
	if len(verdict.Rivals) != 1 || verdict.Rivals[0].Key != "second" {
		t.Errorf("the rivals are %v, want only the second marker", verdict.Rivals)
	}
}
