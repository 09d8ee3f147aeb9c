package offsite_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/bucket"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

// fixture is a catalog at the prefix "prod" of a stand-in.
type fixture struct {
	*offsite.Catalog
	t      *testing.T
	server *s3test.Server
}

func newFixture(t *testing.T) fixture {
	t.Parallel()
	return fixture{t: t, server: s3test.New(t, s3test.Options{PageSize: 3})}.in("prod")
}

func (f fixture) in(prefix string) fixture {
	var err error
	if f.Catalog, err = offsite.Open(f.server.Config(prefix)); err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(f.Close)
	return f
}

func hour(n int) time.Time { return time.Date(2026, 3, 1, n, 0, 0, 0, time.UTC) }

func original() offsite.Writer {
	return offsite.Writer{ClusterID: "old", ID: "original", Schedule: "offsite"}
}

func upload(w offsite.Writer, atHour int, index uint64) offsite.Upload {
	return offsite.Upload{File: strings.NewReader("snapshot"), Size: 8, Writer: w, FilePrefix: "vault-snapshot", Created: hour(atHour), Index: index}
}

func (f fixture) add(w offsite.Writer, atHour int, index uint64) offsite.Snapshot {
	f.t.Helper()
	s, err := f.Upload(f.t.Context(), upload(w, atHour, index))
	if err != nil {
		f.t.Fatal(err)
	}
	return s
}

func (f fixture) list() offsite.Listing {
	f.t.Helper()
	l, err := f.List(f.t.Context())
	if err != nil {
		f.t.Fatal(err)
	}
	return l
}

func keys(snapshots ...offsite.Snapshot) (keys []string) {
	for _, s := range snapshots {
		keys = append(keys, s.Key)
	}
	return keys
}

func TestVector(t *testing.T) {
	f := newFixture(t)
	u := upload(offsite.Writer{
		ClusterID: "0b1f6c1e-5d0a-4c57-9a3e-7f2d8c4b6a90", ID: "9f86d081-884c7d65", Schedule: "offsite",
		Supersedes:      map[string]uint64{"2c26b46b": 7},
		SupersededTimes: map[string]int64{"2c26b46b": 1772355600000},
	}, 12, 42)
	u.Term = 3
	u.Branch = "5d41402abc4b2a76"
	u.Uploads = [][2]uint64{{12, 30}}
	u.Changes = changes.Set{{Branch: "7d793037a0760186", Index: 6, Time: hour(8)}, {Branch: u.Branch, Index: 40, Time: hour(11)}}
	u.ClusterName, u.ServerVersion, u.Created = "prod", "1.0.0", u.Created.In(time.FixedZone("", 3600))
	s, err := f.Upload(t.Context(), u)
	page, pageErr := os.ReadFile("../../../docs/format/bucket.md")
	if err != nil || pageErr != nil || s.URL != f.URLFor(u) || string(f.server.Object(s.Key)) != "snapshot" {
		t.Fatal(s.URL, err, pageErr)
	}
	for _, block := range []string{"```\n" + s.Key + "\n```", "```json\n" + string(f.server.Object(s.Key+".json")) + "```"} {
		if !bytes.Contains(page, []byte(block)) {
			t.Errorf("the page lacks\n%s", block)
		}
	}
}

func TestFailedUploadIsNeverValid(t *testing.T) {
	for name, test := range map[string]struct {
		fault s3test.Fault
		want  error
		left  int // objects that stay until Clean
	}{
		"cut":               {s3test.Fault{Action: s3test.Cut, Op: s3test.Put}, bucket.ErrUnavailable, 0},
		"refused":           {s3test.Fault{Action: s3test.Refuse, Op: s3test.Put}, bucket.ErrPermission, 0},
		"response lost":     {s3test.Fault{Action: s3test.DropResponse, Op: s3test.Put}, bucket.ErrUnavailable, 0},
		"corrupt on write":  {s3test.Fault{Action: s3test.Corrupt, Op: s3test.Put, Suffix: ".snap"}, offsite.ErrDamaged, 0},
		"corrupt on read":   {s3test.Fault{Action: s3test.Corrupt, Op: s3test.Get, Suffix: ".snap"}, offsite.ErrDamaged, 0},
		"lost":              {s3test.Fault{Action: s3test.Lose, Op: s3test.Put, Suffix: ".snap"}, offsite.ErrDamaged, 0},
		"read-back refused": {s3test.Fault{Action: s3test.Refuse, Op: s3test.Get}, bucket.ErrPermission, 0},
		"receipt refused":   {s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Suffix: ".json"}, bucket.ErrPermission, 0},
		"receipt corrupt":   {s3test.Fault{Action: s3test.Corrupt, Op: s3test.Put, Suffix: ".json"}, offsite.ErrDamaged, 0},
		"receipt lost":      {s3test.Fault{Action: s3test.Lose, Op: s3test.Put, Suffix: ".json"}, offsite.ErrDamaged, 0},
		"receipt cut":       {s3test.Fault{Action: s3test.Cut, Op: s3test.Put, Suffix: ".json"}, bucket.ErrUnavailable, 1},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			older := f.add(original(), 1, 1)
			fault := f.server.Inject(test.fault)
			if _, err := f.Upload(t.Context(), upload(original(), 2, 2)); !errors.Is(err, test.want) {
				t.Errorf("got %v, want %v", err, test.want)
			}
			fault.Release()
			f.wantSelected(offsite.Query{}, older)
			if got := f.server.Keys(); len(got) != 2+test.left {
				t.Errorf("the bucket has %q", got)
			}
		})
	}
}

func TestCheckSeesTheStoredObjectBeforeTheReceipt(t *testing.T) {
	f := newFixture(t)
	u, refused := upload(original(), 1, 1), errors.New("not a snapshot")
	u.Check = func(r io.Reader) error {
		if content, err := io.ReadAll(r); err != nil || string(content) != "snapshot" || len(f.server.Keys()) != 1 {
			t.Errorf("the check read %q, %v, with %q stored", content, err, f.server.Keys())
		}
		return refused
	}
	if _, err := f.Upload(t.Context(), u); !errors.Is(err, refused) || len(f.server.Keys()) > 0 {
		t.Errorf("got %v, and %q stays", err, f.server.Keys())
	}
	u.Check = func(io.Reader) error { return nil }
	f.server.Inject(s3test.Fault{Action: s3test.Corrupt, Op: s3test.Put, Suffix: ".snap"})
	if _, err := f.Upload(t.Context(), u); !errors.Is(err, offsite.ErrDamaged) {
		t.Errorf("with a check that reads nothing: %v", err)
	}
}

func TestUploadRefusesNamesThatItCouldNotList(t *testing.T) {
	f := newFixture(t)
	for _, change := range []func(*offsite.Upload){
		func(u *offsite.Upload) { u.FilePrefix = "a/b" },
		func(u *offsite.Upload) { u.Writer.ID = "" },
		func(u *offsite.Upload) { u.Writer.ClusterID = "a_b" },
		func(u *offsite.Upload) { u.Size++ },
	} {
		u := upload(original(), 1, 1)
		change(&u)
		if _, err := f.Upload(t.Context(), u); err == nil || len(f.server.Requests()) > 0 {
			t.Errorf("%+v: %v", u, err)
		}
	}
}

// A leader that steps down cancels its upload. A receipt that is already in flight must not arrive without its snapshot.
func TestCanceledUpload(t *testing.T) {
	for op, suffix := range map[s3test.Op]string{s3test.Get: ".snap", s3test.Put: ".json"} {
		t.Run(string(op), func(t *testing.T) {
			f := newFixture(t)
			blocked := f.server.Inject(s3test.Fault{Action: s3test.Block, Op: op, Suffix: suffix})
			ctx, cancel := context.WithCancel(t.Context())
			go func() {
				<-blocked.Reached()
				cancel()
			}()
			if _, err := f.Upload(ctx, upload(original(), 1, 1)); !errors.Is(err, context.Canceled) {
				t.Errorf("got %v", err)
			}
			if kept := len(f.server.Keys()) == 1; kept != (suffix == ".json") {
				t.Errorf("the bucket has %q", f.server.Keys())
			}
		})
	}
}

func TestDeleteRemovesTheReceiptFirst(t *testing.T) {
	for _, suffix := range []string{".snap", ".json"} {
		t.Run(suffix, func(t *testing.T) {
			f := newFixture(t)
			s := f.add(original(), 1, 1)
			f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Delete, Suffix: suffix})
			if err := f.Delete(t.Context(), s); !errors.Is(err, bucket.ErrPermission) || f.server.Object(s.Key) == nil || len(f.list().Lost) > 0 {
				t.Errorf("got %v, and %q stays", err, f.server.Keys())
			}
		})
	}
}

func TestCleanRemovesOnlyOwnOlderLeftovers(t *testing.T) {
	f := newFixture(t)
	w, otherWriter, otherSchedule, otherCluster := original(), original(), original(), original()
	otherWriter.ID, otherSchedule.Schedule, otherCluster.ClusterID = "other", "other", "other"
	leftover := func(w offsite.Writer, atHour int, index uint64) string {
		key := f.add(w, atHour, index).Key
		f.server.DeleteObject(key + ".json")
		return key
	}
	want := []string{leftover(otherWriter, 1, 1), leftover(otherSchedule, 1, 1), leftover(otherCluster, 1, 1), leftover(w, 9, 9), "prod/notes.snap"}
	f.server.SetObject("prod/notes.snap", nil)
	leftover(w, 1, 1)
	f.server.DeleteObject(f.add(w, 2, 2).Key)
	before := f.server.Keys()
	if err := f.Clean(t.Context(), w, f.list()); err != nil || !slices.Equal(f.server.Keys(), before) {
		t.Errorf("without a valid snapshot: %v, %q", err, f.server.Keys())
	}
	valid := f.add(w, 5, 5)
	// These leftovers may be in flight: on a node whose clock is behind, and after a volume was rolled back.
	want = append(want, valid.Key, valid.Key+".json", leftover(w, 4, 6), leftover(w, 6, 4))
	slices.Sort(want)
	if err := f.Clean(t.Context(), w, f.list()); err != nil || !slices.Equal(f.server.Keys(), want) {
		t.Errorf("%v\ngot  %q\nwant %q", err, f.server.Keys(), want)
	}
	if own := f.list().Own(otherSchedule); len(own) > 0 {
		t.Errorf("another schedule owns %q", keys(own...))
	}
}

func TestCleanAbortsOwnMultipartUploads(t *testing.T) {
	f := newFixture(t)
	w, other, content := original(), original(), make([]byte, bucket.PartSize+1)
	other.ID = "other"
	large := func(w offsite.Writer, atHour int) error {
		u := upload(w, atHour, uint64(atHour))
		u.File, u.Size = bytes.NewReader(content), int64(len(content))
		_, err := f.Upload(t.Context(), u)
		return err
	}
	f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Put, Times: 2})
	f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.Abort, Times: 2})
	if large(w, 1) == nil || large(other, 1) == nil || large(w, 2) != nil || len(f.server.Uploads()) != 2 {
		t.Fatalf("unfinished: %q", f.server.Uploads())
	}
	f.server.Inject(s3test.Fault{Action: s3test.Refuse, Op: s3test.ListUploads, Times: 1})
	for _, want := range []int{2, 1} {
		if err := f.Clean(t.Context(), w, f.list()); err != nil || len(f.server.Uploads()) != want || !strings.Contains(f.server.Uploads()[want-1], "_other_") {
			t.Errorf("%v; unfinished: %q", err, f.server.Uploads())
		}
	}
}

func TestDownload(t *testing.T) {
	f := newFixture(t)
	older, _ := f.add(original(), 1, 1), f.add(original(), 2, 2)
	s, err := f.Select(t.Context(), offsite.Query{})
	if err != nil {
		t.Fatal(err)
	}
	f.server.Inject(s3test.Fault{Action: s3test.Cut, Op: s3test.Get, Times: 2})
	var got bytes.Buffer
	var progress [][2]int64
	err = f.Download(t.Context(), s, &got, func(done, total int64) { progress = append(progress, [2]int64{done, total}) })
	if err != nil || got.String() != "snapshot" || !slices.Equal(progress, [][2]int64{{4, 8}, {6, 8}, {8, 8}}) {
		t.Errorf("got %q, %v, progress %v", &got, err, progress)
	}
	for _, content := range []string{"snapshoT", "snap", "snapshots", ""} {
		if f.server.SetObject(s.Key, []byte(content)); content == "" {
			f.server.DeleteObject(s.Key)
		}
		if err := f.Download(t.Context(), s, io.Discard, nil); !errors.Is(err, offsite.ErrDamaged) || !strings.HasSuffix(err.Error(), older.URL) {
			t.Errorf("%q: %v", content, err)
		}
	}
	f.server.SetObject(older.Key, []byte("snapshoT"))
	if err := f.Download(t.Context(), f.list().Snapshots[0], io.Discard, nil); !errors.Is(err, offsite.ErrDamaged) {
		t.Errorf("a snapshot from a listing: %v", err)
	}
}
