package offsite_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/backup/changes"
	"github.com/strongroom/strongroom/internal/backup/offsite"
)

func TestMarker(t *testing.T) {
	ctx, dir := t.Context(), t.TempDir()
	catalog := offsite.OpenDirectory(dir)
	taken := time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	move := offsite.Move{Time: taken.Add(time.Hour), URL: "s3://new/prod", Endpoint: "s3.example.com"}

	upload := func(index uint64) offsite.Snapshot {
		t.Helper()
		writer := offsite.Writer{ClusterID: "id", ID: "9f86d081-884c7d65"}
		s, err := catalog.Upload(ctx, offsite.Upload{File: strings.NewReader(""), Writer: writer, FilePrefix: "p", Created: taken, Index: index})
		if err != nil {
			t.Fatal(err)
		}
		return s
	}
	expect := func(q offsite.Query, want error, text string) {
		t.Helper()
		if _, err := catalog.Select(ctx, q); !errors.Is(err, want) || (err != nil && !strings.Contains(err.Error(), text)) {
			t.Fatalf("%+v: got %v, want %v with %q", q, err, want, text)
		}
	}

	first, last := upload(7), upload(42)
	newChange := func() (changes.Set, error) {
		return changes.Set{{Branch: "5d41402abc4b2a76", Index: 51, Time: move.Time}}, nil
	}
	if marked, err := catalog.Mark(ctx, last.URL, move, newChange); marked || err != nil {
		t.Fatalf("the same directory under another name: marked: %t, %v", marked, err)
	}
	if marked, err := catalog.Mark(ctx, strings.Replace(first.URL, "_7.snap", "_50.snap", 1), move, newChange); !marked || err != nil {
		t.Fatal(marked, err)
	}

	files, _ := filepath.Glob(filepath.Join(dir, "00-moved_id_????????.json"))
	file := files[0]
	page, _ := os.ReadFile("../../../docs/format/bucket.md")
	if content, err := os.ReadFile(file); err != nil || !strings.Contains(string(page), "\n"+string(content)+"\n") {
		t.Fatalf("the page lacks %s: %v", content, err)
	}
	expect(offsite.Query{}, offsite.ErrMoved, move.URL)
	expect(offsite.Query{At: move.Time.Add(time.Second)}, offsite.ErrMoved, last.URL)
	expect(offsite.Query{At: move.Time}, nil, "")
	if _, err := catalog.Find(ctx, last.URL); err != nil {
		t.Errorf("by name: %v", err)
	}

	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	expect(offsite.Query{}, offsite.ErrMoved, last.URL)

	if err := errors.Join(catalog.Delete(ctx, first), catalog.Delete(ctx, last)); err != nil {
		t.Fatal(err)
	}
	expect(offsite.Query{}, offsite.ErrMoved, "another location")
}
