package offsite_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func (f fixture) wantSelected(q offsite.Query, want offsite.Snapshot) {
	f.t.Helper()
	if got, err := f.Select(f.t.Context(), q); err != nil || got.URL != want.URL || got.Size != want.Size {
		f.t.Errorf("selected %s, %v\nwant %s", got.URL, err, want.URL)
	}
}

func (f fixture) wantRefused(q offsite.Query, want error, mentions ...string) {
	f.t.Helper()
	got, err := f.Select(f.t.Context(), q)
	if !errors.Is(err, want) || errors.Is(err, offsite.ErrEmpty) != (want == offsite.ErrEmpty) ||
		slices.ContainsFunc(mentions, func(text string) bool { return !strings.Contains(err.Error(), text) }) {
		f.t.Errorf("selected %q, %v\nwant %v with %q", got.URL, err, want, mentions)
	}
}

func restored(id string, from offsite.Snapshot) offsite.Writer {
	w := original()
	w.ID = id
	w.Supersedes = map[string]uint64{from.Installation(): from.Index}
	return w
}

func TestSelectByTimeAndCluster(t *testing.T) {
	f := newFixture(t)
	first, second, third := f.add(original(), 1, 9), f.add(original(), 3, 10), f.add(original(), 5, 100)
	f.server.DeleteObject(f.add(original(), 6, 101).Key + ".json")
	f.in("prod2").add(original(), 7, 102)
	f.in("prod/deeper").add(original(), 7, 102)
	f.server.SetObject("prod/zzz.snap", nil)
	if l := f.list(); !slices.Equal(keys(l.Snapshots...), keys(third, second, first)) || len(l.Unverified) != 1 {
		t.Errorf("listed %+v", l)
	}
	f.wantSelected(offsite.Query{}, third)
	f.wantSelected(offsite.Query{At: hour(3)}, second)
	f.wantSelected(offsite.Query{At: hour(3).Add(-time.Millisecond)}, first)
	f.wantRefused(offsite.Query{At: hour(0)}, offsite.ErrNoMatch, "old (3 taken between 2026-03-01T01:00:00Z and 2026-03-01T05:00:00Z)")
	f.wantRefused(offsite.Query{ClusterID: "typo"}, offsite.ErrNoMatch)

	f.add(offsite.Writer{ClusterID: "new", ID: "empty"}, 24*30, 1)
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous, "new (1 taken between", "old (3 taken between", "-cluster-id")
	f.wantSelected(offsite.Query{ClusterID: "old"}, third)
	f.wantSelected(offsite.Query{At: hour(8)}, third)
}

// A cluster may initialize itself after ErrEmpty, so nothing else may look like it.
func TestEmptyMeansNoTraceOfASnapshot(t *testing.T) {
	f := newFixture(t)
	for _, key := range []string{"prod/", "prod/strongroom-probe-X", "prod/longhorn/a.blk", "production/a.snap"} {
		f.server.SetObject(key, nil)
	}
	f.wantRefused(offsite.Query{}, offsite.ErrEmpty)
	for skip := range 2 { // the listing, and the search below it
		fault := f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.List, Skip: skip})
		f.wantRefused(offsite.Query{}, bucket.ErrPermission)
		fault.Release()
	}
	f.in("prod/missing.snap").wantRefused(offsite.Query{}, bucket.ErrNotFound)
	f.in("prod/a/b").add(original(), 1, 1)
	f.wantRefused(offsite.Query{}, offsite.ErrNoMatch, "s3://backups/prod/a/b/")
	f.in("").wantRefused(offsite.Query{}, offsite.ErrNoMatch, "s3://backups/prod/a/b/", "s3://backups/production/")
	f.in("production").wantRefused(offsite.Query{}, offsite.ErrNoMatch, "has an upload receipt, so the snapshots there may be incomplete", "production/a.snap")
	other := f.in("other")
	s := other.add(original(), 1, 1)
	receipt := f.server.Object(s.Key + ".json")
	f.server.DeleteObject(s.Key + ".json")
	other.wantRefused(offsite.Query{}, offsite.ErrNoMatch, "has an upload receipt, so the snapshots there may be incomplete", s.URL)
	f.server.DeleteObject(s.Key)
	f.server.SetObject(s.Key+".json", receipt)
	other.wantRefused(offsite.Query{}, offsite.ErrDamaged)
}

func TestDamagedNewestIsNotSkipped(t *testing.T) {
	f := newFixture(t)
	older, newest := f.add(original(), 1, 1), f.add(original(), 2, 2)
	receipt := string(f.server.Object(newest.Key + ".json"))
	for _, content := range []string{"", "null", receipt[:50], string(f.server.Object(older.Key + ".json")), strings.Replace(receipt, `"version":1`, `"version":2`, 1)} {
		f.server.SetObject(newest.Key+".json", []byte(content))
		f.wantRefused(offsite.Query{}, offsite.ErrDamaged, newest.URL, older.URL)
		f.in(newest.Key).wantSelected(offsite.Query{}, newest)
	}
	f.server.SetObject(newest.Key+".json", []byte(receipt))
	f.server.DeleteObject(newest.Key)
	f.wantRefused(offsite.Query{}, offsite.ErrDamaged, newest.URL, older.URL)
}

func TestNewerObjectWithoutAReceiptIsNamed(t *testing.T) {
	f := newFixture(t)
	valid := f.add(original(), 1, 1)
	interrupted := f.remove(f.add(original(), 2, 2))

	for _, key := range []string{interrupted.Key, "prod/vault-snapshot-20260301T020000.000Z.snap", "prod/backup.snap"} {
		f.server.SetObject(key, nil)
		got, err := f.Select(t.Context(), offsite.Query{})
		if err != nil || got.URL != valid.URL || got.Newer != f.server.URL(key) {
			t.Errorf("with %s: selected %s and named %q: %v", key, got.URL, got.Newer, err)
		}
		f.server.DeleteObject(key)
	}
}

func TestExactName(t *testing.T) {
	f := newFixture(t)
	s := f.add(original(), 1, 1)
	f.add(offsite.Writer{ClusterID: "new", ID: "empty"}, 2, 1)
	f.in(s.Key).wantSelected(offsite.Query{ClusterID: "old"}, s)
	f.in(s.Key).wantRefused(offsite.Query{ClusterID: "new"}, offsite.ErrNoMatch)
	f.server.SetObject("prod/by hand.snap", []byte("abc"))
	f.server.SetObject("prod2/a.snap", []byte("abc"))
	f.in("prod/by hand.snap").wantSelected(offsite.Query{}, offsite.Snapshot{URL: "s3://backups/prod/by hand.snap", Size: 3})
	f.in("prod/by hand.snap").wantRefused(offsite.Query{At: hour(1)}, offsite.ErrNoMatch)
	if got, err := f.Find(t.Context(), s.URL); err != nil || got.Receipt == nil || got.ClusterID != "old" {
		t.Errorf("found %+v, %v", got, err)
	}
	before := len(f.server.Requests())
	for _, url := range []string{"s3://backups/prod2/a.snap", "s3://backups/prod/../prod2/a.snap", "s3://other/prod/by hand.snap", s.URL + ".json", "file:///a.snap"} {
		if _, err := f.Find(t.Context(), url); err == nil || len(f.server.Requests()) > before {
			t.Errorf("Find(%q) returned %v", url, err)
		}
	}
	if _, err := f.in(s.Key).Probe(t.Context()); err == nil {
		t.Error("a snapshot's name is accepted as a prefix")
	}
}

// The writers' clocks and the bucket's run backwards here.
func TestIndexOrdersAnInstallation(t *testing.T) {
	f := newFixture(t)
	var want []offsite.Snapshot
	for i, id := range []string{"original", "original", "original-rollback1", "original-rollback2"} {
		w := original()
		w.ID = id
		want = slices.Insert(want, 0, f.add(w, -i*24*30, uint64(i)))
		f.server.SetModified(want[0].Key, hour(-i))
		f.wantSelected(offsite.Query{}, want[0])
	}
	if got := keys(f.list().Snapshots...); !slices.Equal(got, keys(want...)) {
		t.Errorf("listed %q", got)
	}
}

func TestSelectAfterRestores(t *testing.T) {
	f := newFixture(t)
	first, second := f.add(original(), 1, 10), f.add(original(), 2, 20)
	behind := f.add(restored("behind", second), -24*30, 3)
	f.wantSelected(offsite.Query{}, behind)
	last := f.add(restored("next", behind), 5, 3)
	f.wantSelected(offsite.Query{}, last)

	// An older snapshot was restored: by a test copy, or to undo a mistake. Only the owner knows.
	w := restored("earlier", first)
	earlier := f.add(w, 6, 3)
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous, earlier.URL, last.URL)
	lineage, err := f.Lineage(t.Context(), f.list(), w, nil)
	if rivals := lineage.Judge(w, nil).Rivals; err != nil || len(rivals) != 1 || rivals[0].URL != last.URL {
		t.Errorf("the rivals are %+v, %v", rivals, err)
	}
	_, w.Obsolete = lineage.All()
	f.wantSelected(offsite.Query{}, f.add(w, 7, 4))
}

func TestSelectRefusesConcurrentInstallations(t *testing.T) {
	f := newFixture(t)
	first := f.add(original(), 1, 10)
	drill := f.add(restored("drill", first), 3, 11)
	second := f.add(original(), 4, 20)
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous, second.URL+" (last change: unknown) or "+drill.URL)
	f.wantRefused(offsite.Query{At: hour(3)}, offsite.ErrAmbiguous)
	f.wantSelected(offsite.Query{At: hour(2)}, first)

	later := f.add(original(), 3+365*24, 40)
	f.server.SetModified(later.Key, time.Now().AddDate(1, 0, 0))
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous) // no time decides
}

func TestUnreadableReceiptOfAnObsoleteSnapshot(t *testing.T) {
	f := newFixture(t)
	lost := f.add(original(), 5, 10) // its clock was ahead, so its receipt is read first
	next := f.add(restored("next", lost), 2, 3)

	f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Get, Suffix: "_10.snap.json"})
	f.wantSelected(offsite.Query{}, next)
}
