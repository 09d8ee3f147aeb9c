package offsite_test

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/internal/storage/offsite"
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
	f.add(offsite.Writer{ClusterID: "new", ID: "empty"}, 4, 1)
	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous)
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
