package offsite_test

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/race"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

func newVersionedFixture(t *testing.T) fixture {
	t.Parallel()
	return fixture{t: t, server: s3test.New(t, s3test.Options{Versioned: true})}.in("prod")
}

func TestSnapshotsBehindDeleteMarkers(t *testing.T) {
	f := newVersionedFixture(t)
	first, second, third := f.add(original(), 1, 1), f.add(original(), 2, 2), f.add(original(), 3, 3)
	if err := f.Delete(t.Context(), first); err != nil { // as retention does
		t.Fatal(err)
	}
	for _, key := range []string{third.Key + ".json", third.Key} {
		f.server.DeleteObject(key)
		f.wantSelected(offsite.Query{}, third)
	}
	l, err := f.ListWithDeleted(t.Context())
	if current, expired := l.SplitExpired(); err != nil || !slices.Equal(keys(current...), keys(third, second)) || !slices.Equal(keys(expired...), keys(first)) {
		t.Errorf("listed %+v, %v", l, err)
	}
	if own := keys(l.Own(original())...); !slices.Equal(own, keys(second)) {
		t.Errorf("retention would count %q", own)
	}

	for _, key := range f.server.Keys() {
		f.server.DeleteObject(key)
	}
	f.wantSelected(offsite.Query{}, third)
	f.wantSelected(offsite.Query{At: hour(1)}, first)
	f.in(second.Key).wantSelected(offsite.Query{}, second)
	f.in("").wantRefused(offsite.Query{}, offsite.ErrNoMatch, "s3://backups/prod/")
	var content bytes.Buffer
	s, err := f.Find(t.Context(), second.URL)
	if err != nil || s.Receipt == nil || f.Download(t.Context(), s, &content, nil) != nil || content.String() != "snapshot" {
		t.Errorf("found %+v with %q: %v", s, &content, err)
	}

	// A new cluster does not hide the deleted one silently.
	empty := f.add(offsite.Writer{ClusterID: "new", ID: "empty"}, 4, 1)
	f.wantSkipped(empty, third)
	f.wantSelected(offsite.Query{ClusterID: "old"}, third)
}

func (f fixture) wantSkipped(selected, skipped offsite.Snapshot) {
	f.t.Helper()
	if got, err := f.Select(f.t.Context(), offsite.Query{}); err != nil || got.URL != selected.URL || got.Skipped != skipped.URL {
		f.t.Errorf("selected %s and skipped %s: %v", got.URL, got.Skipped, err)
	}
}

func (f fixture) remove(s offsite.Snapshot) offsite.Snapshot {
	f.server.DeleteObject(s.Key + ".json")
	f.server.DeleteObject(s.Key)
	return s
}

func TestDeletedCopyIsIgnored(t *testing.T) {
	f := newVersionedFixture(t)
	first := f.add(original(), 1, 1)
	f.wantSkipped(first, f.remove(f.add(restored("copy", first), 2, 2)))
	f.wantSkipped(f.add(original(), 3, 3), offsite.Snapshot{})
}

func TestVersionsThatCannotBeRead(t *testing.T) {
	f := newVersionedFixture(t)
	first := f.add(original(), 1, 1)
	second := f.remove(f.add(original(), 2, 2))
	deny := func(s offsite.Snapshot) {
		f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Get, Suffix: s.Key + ".json"})
	}
	deny(second)
	f.wantSkipped(first, second)
	deny(f.remove(first))
	f.wantRefused(offsite.Query{}, offsite.ErrNoMatch, "s3:GetObjectVersion")
	deny(f.remove(f.add(restored("copy", first), 3, 3)))
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous)
}

func TestTooManyDeletedVersions(t *testing.T) {
	f := newVersionedFixture(t)
	f.remove(f.add(original(), 1, 1))
	f.remove(f.add(original(), 2, 2))
	live := f.add(original(), 3, 3)
	f.SetLimit(4)
	f.wantSelected(offsite.Query{}, live)
	f.remove(live)
	if _, err := f.Select(t.Context(), offsite.Query{}); err == nil || errors.Is(err, offsite.ErrEmpty) {
		t.Errorf("without a live snapshot: %v", err)
	}
}

func TestVersionsThatCannotBeListed(t *testing.T) {
	f := newVersionedFixture(t)
	s := f.add(original(), 1, 1)
	for _, refusal := range []s3test.Fault{{Status: 403}, {Status: 501, Code: "NotImplemented"}, {Status: 400, Code: "InvalidRequest"}} {
		refusal.Action, refusal.Op = s3test.Refuse, s3test.ListVersions
		fault := f.server.Inject(refusal)
		f.wantSelected(offsite.Query{}, s)
		f.in("other").wantRefused(offsite.Query{}, offsite.ErrEmpty)
		fault.Release()
	}
	f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.ListVersions, Status: 500})
	f.in("other").wantRefused(offsite.Query{}, bucket.ErrUnavailable)
}

func TestStoreThatIgnoresTheVersionsParameter(t *testing.T) {
	f := newFixture(t)
	s := f.add(original(), 1, 1)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Has("versions") {
			w.Write([]byte("<ListBucketResult><Contents><Key>a</Key></Contents></ListBucketResult>"))
		} else {
			f.server.ServeHTTP(w, r)
		}
	}))
	defer proxy.Close()
	f.server.Endpoint = proxy.URL
	f.in("prod").wantSelected(offsite.Query{}, s)
}

// addHistory stores 300 deleted snapshots from before hour 0, which is more than a page of versions.
func (f fixture) addHistory(filePrefix string) {
	for i := range 300 {
		u := upload(original(), -1-i, 1)
		u.FilePrefix = filePrefix
		key := strings.TrimPrefix(f.URLFor(u), "s3://backups/")
		f.server.SetObject(key, nil)
		f.server.SetObject(key+".json", nil)
		f.remove(offsite.Snapshot{Key: key})
	}
}

func TestLongHistoryIsSkipped(t *testing.T) {
	race.SkipSlow(t)
	f := newVersionedFixture(t)
	f.addHistory("daily")
	f.addHistory("vault-snapshot")
	lostCluster := f.remove(f.add(offsite.Writer{ClusterID: "lost", ID: "lost"}, 0, 1))
	expired := f.remove(f.add(original(), 1, 2))
	live := f.add(original(), 3, 3)

	before := len(f.server.Requests())
	l, err := f.ListFor(t.Context(), offsite.Query{})
	if requests := len(f.server.Requests()) - before; err != nil || len(l.Snapshots) != 401 || requests != 4 {
		t.Errorf("listed %d snapshots with %d requests: %v", len(l.Snapshots), requests, err)
	}

	// The live snapshot does not decide these.
	f.wantSelected(offsite.Query{At: hour(2)}, expired)
	f.wantSelected(offsite.Query{ClusterID: "lost"}, lostCluster)

	// A newer deleted snapshot is found under any file prefix, even if its writer's clock was behind.
	f.SetLimit(1000) // less than the whole history
	for i, filePrefix := range []string{"vault-snapshot", "daily", "weekly"} {
		u := upload(original(), 3, live.Index+1+uint64(i))
		u.FilePrefix = filePrefix
		u.Created = live.Created.Add(-20 * time.Minute)
		newest, err := f.Upload(t.Context(), u)
		if err != nil {
			t.Fatal(err)
		}
		f.wantSelected(offsite.Query{}, f.remove(newest))
	}
}
