package offsite_test

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/offsite"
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
