package offsite_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/backup/offsite"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

func newDirectoryFixture(t *testing.T) (fixture, string) {
	dir := t.TempDir()
	return fixture{Catalog: offsite.OpenDirectory(dir), t: t}, dir
}

func (f fixture) check(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func TestNewerFileOfAnEarlierRelease(t *testing.T) {
	f, dir := newDirectoryFixture(t)
	stale := f.add(original(), 1, 10)

	const name = "vault-snapshot-20260301T020000.000Z.snap"
	var archive bytes.Buffer
	meta := snapshot.Meta{Version: 1, ClusterID: "old", Index: 20, Term: 1, Size: 5, Created: hour(2)}
	f.check(snapshot.Write(&archive, meta, strings.NewReader("state"), func(sums []byte) ([]byte, error) { return sums, nil }))
	f.check(os.WriteFile(filepath.Join(dir, name), archive.Bytes(), 0o600))

	f.wantRefused(offsite.Query{}, offsite.ErrAmbiguous, name, stale.URL)
	f.wantSelected(offsite.Query{At: hour(1)}, stale)
	f.wantSelected(offsite.Query{}, f.add(original(), 3, 30))
}

func newestReceipt(s offsite.Snapshot) string {
	return strings.TrimSuffix(s.Key, ".snap") + ".newest.snap.json"
}

// wantFiles compares the names in dir, in order.
func (f fixture) wantFiles(dir string, want ...string) {
	f.t.Helper()
	entries, err := os.ReadDir(dir)
	f.check(err)

	var got []string
	for _, entry := range entries {
		got = append(got, entry.Name())
	}
	if !slices.Equal(got, want) {
		f.t.Fatalf("got  %q\nwant %q", got, want)
	}
}

func TestLastFileIsASnapshot(t *testing.T) {
	f, dir := newDirectoryFixture(t)
	first := f.add(original(), 1, 10)
	second := f.add(restored("next", first), 2, 3)

	// Only the newest receipt has its initial name, and "cp *" copies them all.
	f.wantFiles(dir, first.Key, first.Key+".json", newestReceipt(second), second.Key)
	f.wantSelected(offsite.Query{}, second)
	f.wantSelected(offsite.Query{At: hour(1)}, first)

	file, err := os.Stat(filepath.Join(dir, second.Key))
	f.check(err)
	receipt, err := os.Stat(filepath.Join(dir, newestReceipt(second)))
	f.check(err)
	if !receipt.ModTime().Before(file.ModTime()) {
		t.Errorf("the receipt has the time %v, and its snapshot %v", receipt.ModTime(), file.ModTime())
	}

	f.check(f.Delete(t.Context(), first))
	f.check(f.Delete(t.Context(), second))
	f.wantFiles(dir)
}

func TestDirectoryWithOldReceiptNames(t *testing.T) {
	f, dir := newDirectoryFixture(t)
	path := func(name string) string { return filepath.Join(dir, name) }

	// The newest receipt has its final name, as in old directories. The other has its initial name, and has lost its snapshot.
	second := f.add(original(), 2, 2)
	first := f.add(original(), 1, 1)
	f.check(os.Rename(path(newestReceipt(second)), path(second.Key+".json")))
	f.check(os.Remove(path(first.Key)))
	f.wantSelected(offsite.Query{}, second)

	f.check(os.WriteFile(path("."+newestReceipt(first)+".123.tmp"), nil, 0o600))
	third := f.add(original(), 3, 3)
	f.check(f.Clean(t.Context(), original(), f.list()))
	f.wantFiles(dir, second.Key, second.Key+".json", newestReceipt(third), third.Key)
}
