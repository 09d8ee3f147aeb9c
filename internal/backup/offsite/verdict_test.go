package offsite

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

type indexes = map[string]uint64

const week = 7 * 24

func atHour(hour int) time.Time { return time.Date(2026, 3, 1, hour, 0, 0, 0, time.UTC) }

// last returns the newest snapshot of an installation.
func last(installation string, index uint64, hour int, r Receipt) head {
	s := Snapshot{WriterID: installation + "-1", Index: index, Created: atHour(hour), storedAt: atHour(hour), Receipt: &r}
	return head{Snapshot: s, lastStored: s.storedAt}
}

// unchanged returns the receipt of a copy that still has the revision prod-a.
func unchanged(ancestors indexes) Receipt {
	return Receipt{Supersedes: ancestors, Copy: true, Revision: "prod-a", Unchanged: true}
}

func changed(installation string, ancestors indexes) Receipt {
	return Receipt{Supersedes: ancestors, Copy: true, Revision: installation + "-a"}
}

func TestWhatARestoreChooses(t *testing.T) {
	from10 := indexes{"prod": 10}
	lost := last("prod", 10, 1, Receipt{Revision: "prod-a"})
	idle := last("prod", 20, 3, Receipt{Revision: "prod-a"})
	busy := last("prod", 20, 3, Receipt{Revision: "prod-b"})
	reader := last("reader", 5, 4, unchanged(from10))
	drill := last("drill", 5, 5, changed("drill", from10))
	// After a clone has uploaded as "prod", the original continues as "next".
	next := last("next", 15, 2, Receipt{Supersedes: from10, Revision: "next-a", Cloned: []string{"prod-a"}})

	wrongClock := last("prod", 20, 5+week, Receipt{})
	wrongClock.lastStored = atHour(6)

	for name, test := range map[string]struct {
		lineage Lineage
		want    string // with several, a restore refuses
	}{
		"one cluster":           {Lineage{lost}, "prod"},
		"a replacement":         {Lineage{lost, drill}, "drill"},
		"an idle replacement":   {Lineage{lost, reader}, "reader"},
		"a changed copy":        {Lineage{busy, drill}, "drill prod"},
		"idle beside a drill":   {Lineage{idle, drill}, "drill prod"},
		"an unchanged copy":     {Lineage{busy, reader}, "prod"},
		"nothing has changed":   {Lineage{idle, reader}, "prod"},
		"two unchanged copies":  {Lineage{lost, reader, last("second", 5, 6, unchanged(from10))}, "second"},
		"a copy of a copy":      {Lineage{busy, reader, last("second", 5, 6, unchanged(indexes{"prod": 10, "reader": 5}))}, "prod"},
		"a later replacement":   {Lineage{busy, reader, last("new", 5, 6, changed("new", indexes{"prod": 20}))}, "new"},
		"either may be a drill": {Lineage{lost, reader, drill}, "drill reader"},
		"a drill of older data": {Lineage{lost, reader, last("drill", 5, 5, changed("drill", indexes{"prod": 4}))}, "drill reader"},
		"a copy that alone has another's changes": {
			Lineage{busy, last("reader", 5, 4, Receipt{Supersedes: indexes{"prod": 10, "gone": 3}, Revision: "gone-a", Unchanged: true})},
			"reader prod",
		},

		"an unchanged clone":        {Lineage{idle, next}, "next"},
		"a changed clone":           {Lineage{busy, next}, "prod next"},
		"a restore after a cloning": {Lineage{idle, next, last("new", 5, 6, unchanged(indexes{"prod": 10, "next": 15}))}, "new"},
		"the same, but it changed":  {Lineage{busy, next, last("new", 5, 6, unchanged(indexes{"prod": 10, "next": 15}))}, "prod next"},
		"a second unchanged clone": {
			Lineage{
				idle,
				last("next", 30, 5, Receipt{Supersedes: from10, Revision: "prod-a", Cloned: []string{"prod-a"}}),
				last("third", 25, 6, Receipt{Supersedes: indexes{"prod": 10, "next": 15}, Revision: "third-a", Cloned: []string{"prod-a"}}),
			},
			"third",
		},

		"resumed":                   {Lineage{drill, last("prod", 30, 6, Receipt{Supersedes: indexes{"drill": 5}})}, "prod"},
		"a rival after the resume":  {Lineage{drill, last("prod", 30, 4, Receipt{Supersedes: indexes{"drill": 4}})}, "drill prod"},
		"receipts form a cycle":     {Lineage{drill, last("prod", 10, 6, Receipt{Supersedes: indexes{"drill": 5}})}, "prod drill"},
		"a week after a drill":      {Lineage{drill, last("prod", 20, 5+week, Receipt{})}, "prod"},
		"a week by one clock":       {Lineage{drill, wrongClock}, "prod drill"},
		"a copy was left running":   {Lineage{busy, last("reader", 900, 4+week, unchanged(from10))}, "prod"},
		"no revisions":              {Lineage{last("prod", 20, 3, Receipt{}), last("old", 5, 4, Receipt{Supersedes: from10})}, "old prod"},
		"only the restore's time":   {Lineage{lost, last("old", 5, 4, Receipt{Origin: &Origin{Restored: atHour(2)}})}, "old"},
		"an upload after that time": {Lineage{busy, last("old", 5, 4, Receipt{Origin: &Origin{Restored: atHour(2)}})}, "old prod"},
	} {
		slices.SortFunc(test.lineage, compareNewestFirst)

		var got []string
		for _, s := range test.lineage.Judge(Self{}).Contenders {
			got = append(got, s.Installation())
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s: the contenders are %q, want %q", name, got, test.want)
		}
	}
}

// duties describes a verdict in the words of the table below.
func duties(v Verdict) string {
	var all []string
	for _, duty := range []struct {
		applies bool
		text    string
	}{
		{v.Rival != nil, "rival"},
		{v.Behind, "behind"},
		{v.RunningOriginal != nil, "pause"},
		{v.Fork == ForkOriginal, "fork as the original"},
		{v.Fork == ForkCopy, "fork as a copy"},
		{v.Fork == ForkUnknown, "fork"},
		{v.UnchangedClone, "unchanged clone"},
		{v.ObsoleteUpTo > 0, fmt.Sprint("obsolete up to ", v.ObsoleteUpTo)},
	} {
		if duty.applies {
			all = append(all, duty.text)
		}
	}
	return strings.Join(all, ", ")
}

func TestWhatAClusterMustDo(t *testing.T) {
	from10 := indexes{"prod": 10}
	production := Self{Writer: Writer{ID: "prod-1"}, Revision: "prod-a"}
	restored := Self{Writer: Writer{ID: "copy-1", Origin: &Origin{Writer: "prod-1"}, Supersedes: from10, Copy: true}, RestoredTerm: 2, Seen: 20}
	resumed := restored
	resumed.Writer.Copy = false

	own := last("copy", 5, 2, changed("copy", from10))
	idle := last("prod", 20, 3, Receipt{Term: 2, Revision: "prod-a"})

	// forked did not upload idle.
	forked := func(lastTerm uint64, uploaded bool) Self {
		return Self{Writer: production.Writer, Unrecorded: []Snapshot{idle.Snapshot}, LastTerm: lastTerm, Uploaded: uploaded}
	}

	for name, test := range map[string]struct {
		self    Self
		lineage Lineage
		want    string
	}{
		"an empty bucket":          {production, nil, ""},
		"alone":                    {production, Lineage{idle}, ""},
		"beside a changed copy":    {production, Lineage{idle, own}, "rival, obsolete up to 10"},
		"beside an unchanged copy": {production, Lineage{idle, last("copy", 5, 2, unchanged(from10))}, "obsolete up to 10"},

		"the original is lost":          {restored, Lineage{own, last("prod", 10, 1, Receipt{Term: 2})}, ""},
		"an older snapshot":             {restored, Lineage{own, idle}, "rival, behind"},
		"the original still runs":       {restored, Lineage{own, last("prod", 21, 3, Receipt{Term: 2})}, "rival, behind, pause"},
		"the original got power again":  {restored, Lineage{own, last("prod", 21, 3, Receipt{Term: 3})}, "rival, behind"},
		"the original is itself a copy": {restored, Lineage{own, last("prod", 21, 3, Receipt{Term: 2, Copy: true})}, "rival, behind"},
		"a resumed copy never pauses":   {resumed, Lineage{own, last("prod", 21, 3, Receipt{Term: 2})}, "rival"},

		"a clone has uploaded":      {forked(1, true), Lineage{idle}, "fork as the original"},
		"the other never stopped":   {forked(2, false), Lineage{idle}, "fork as a copy"},
		"both have restarted":       {forked(1, false), Lineage{idle}, "fork"},
		"both uploaded at one time": {forked(2, true), Lineage{idle}, "fork"},
		"the original has noticed": {
			production,
			Lineage{idle, last("next", 15, 4, Receipt{Supersedes: from10, Cloned: []string{"prod-a"}})},
			"rival, unchanged clone, obsolete up to 10",
		},
	} {
		slices.SortFunc(test.lineage, compareNewestFirst)

		if got := duties(test.lineage.Judge(test.self)); got != test.want {
			t.Errorf("%s: got %q, want %q", name, got, test.want)
		}
	}
}
