package offsite_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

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
	mark := func(ownURL string) {
		t.Helper()
		if marked, err := catalog.Mark(ctx, ownURL, strings.Replace(ownURL, "_7.snap", "_50.snap", 1), move); !marked || err != nil {
			t.Fatal(marked, err)
		}
	}

	first, last := upload(7), upload(42)
	mark(strings.Replace(first.URL, "9f86d081", "2c26b46b", 1)) // a test copy
	expect(offsite.Query{}, nil, "")

	mark(first.URL)
	file := filepath.Join(dir, "00-moved_id_9f86d081-884c7d65_42.json")
	const vector = `{"time":"2026-03-01T13:00:00Z","url":"s3://new/prod","endpoint":"s3.example.com"}`
	if content, err := os.ReadFile(file); string(content) != vector {
		t.Fatalf("%s, %v", content, err)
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

	later := upload(60)
	expect(offsite.Query{}, nil, "")

	if err := errors.Join(catalog.Delete(ctx, first), catalog.Delete(ctx, last), catalog.Delete(ctx, later)); err != nil {
		t.Fatal(err)
	}
	expect(offsite.Query{}, offsite.ErrMoved, move.URL)
}
