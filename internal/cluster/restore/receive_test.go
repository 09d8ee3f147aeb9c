package restore

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/member"
	"github.com/strongroom/strongroom/internal/storage/snapshot"
)

// head returns the start of an archive that announces a state of size bytes.
func head(size int64) []byte {
	var out bytes.Buffer
	gz := gzip.NewWriter(&out)
	files := tar.NewWriter(gz)
	meta := fmt.Sprintf(`{"Version":1,"Size":%d,"ServerVersion":"1"}`, size)
	files.WriteHeader(&tar.Header{Name: "meta.json", Size: int64(len(meta))})
	io.WriteString(files, meta)
	files.WriteHeader(&tar.Header{Name: "state.bin", Size: size})
	gz.Flush()
	return out.Bytes()
}

func TestUploadCannotFillTheDisk(t *testing.T) {
	emptyBlocks := bytes.Repeat([]byte{0, 0, 0, 0xff, 0xff}, 2<<20) // valid deflate that yields nothing
	for _, c := range []struct {
		start []byte
		want  string
	}{
		{head(1 << 60), "Use a larger volume"},
		{head(100), "longer than its header specifies"},
		{head(100)[:10], "longer than its header specifies"},
	} {
		dir, rest := t.TempDir(), bytes.NewReader(emptyBlocks)
		_, err := receiveSnapshot(t.Context(), dir, io.MultiReader(bytes.NewReader(c.start), rest))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %s", err, c.want)
		}
		if files, _ := os.ReadDir(dir); len(files) > 0 || len(emptyBlocks)-rest.Len() > 3*headLimit {
			t.Errorf("%s: read %d bytes and left %v", c.want, len(emptyBlocks)-rest.Len(), files)
		}
	}
}

func TestSecondServerLeavesARunningRestoreAlone(t *testing.T) {
	files := member.Files{Dir: t.TempDir()}
	unlock, err := NewPending(files, nil, hclog.NewNullLogger()).begin(new(record))
	if err = errors.Join(err, os.Mkdir(files.RaftDir(), 0o700)); err != nil {
		t.Fatal(err)
	}
	second := NewPending(files, nil, hclog.NewNullLogger())
	if err := second.resume(); err == nil || !exists(files.RaftDir()) {
		t.Errorf("during the restore: %v", err)
	}
	unlock()
	if err := second.resume(); err != nil || exists(files.RaftDir()) {
		t.Errorf("after the restore was interrupted: %v", err)
	}
}

func TestRecordMatchesTheDocs(t *testing.T) {
	meta := snapshot.Meta{ID: "3-42-1700000000000", Created: time.Unix(1700000000, 0), ClusterID: "id", ClusterName: "name"}
	form, err1 := json.Marshal(newRecord(&snapshot.Checked{Meta: meta, Sums: []byte("sums"), Sealed: []byte("sealed")}, fromUpload))
	docs, err2 := os.ReadFile("../../../docs/format/vectors/snapshot.txt")
	if err := errors.Join(err1, err2); err != nil || !bytes.Contains(docs, form) {
		t.Errorf("docs/format/vectors/snapshot.txt lacks %s: %v", form, err)
	}
}
