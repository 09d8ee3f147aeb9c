package backup

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/snapshot"
	"github.com/strongroom/strongroom/test/helpers/clitest"
)

// testSnapshot is an archive of three keys.
func testSnapshot(t *testing.T) []byte {
	t.Helper()
	state := binary.BigEndian.AppendUint64([]byte("SRSTATE\x01"), 42)
	pairs := []struct {
		key  string
		size int
	}{{"core/seal", 20}, {"mount/u1/a", 3000}, {"mount/u1/b", 1000}, {"ns/root/mounts", 5}}
	for _, p := range pairs {
		state = append(binary.AppendUvarint(append(state, 1), uint64(len(p.key))), p.key...)
		state = append(binary.AppendUvarint(state, uint64(8+p.size)), make([]byte, 8+p.size)...)
	}
	state = binary.BigEndian.AppendUint64(append(state, 0), uint64(len(pairs)))
	sum := sha256.Sum256(state)
	state = append(state, sum[:]...)
	var b bytes.Buffer
	meta := snapshot.Meta{Index: 42, Term: 3, Size: int64(len(state)), Created: time.Unix(1_700_000_000, 0).UTC(), ClusterID: "id", ClusterName: "vault-cluster-1", ServerVersion: "1.0.0"}
	if err := snapshot.Write(&b, meta, bytes.NewReader(state), func([]byte) ([]byte, error) { return []byte("sealed"), nil }); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

func TestSnapshotSave(t *testing.T) {
	good := testSnapshot(t)
	dir := t.TempDir()
	file := filepath.Join(dir, "backup.snap")
	saved := func(want string) {
		t.Helper()
		entries, err := os.ReadDir(dir)
		if err != nil || len(entries) != 1 {
			t.Fatalf("%v %v", entries, err)
		}
		got, err := os.ReadFile(file)
		info, _ := os.Stat(file)
		if err != nil || string(got) != want || info.Mode() != 0o600 {
			t.Fatalf("%d bytes, mode %v, %v", len(got), info.Mode(), err)
		}
	}
	if err := os.WriteFile(file, []byte("the last one"), 0o600); err != nil {
		t.Fatal(err)
	}
	for name, body := range map[string]string{"torn": string(good[:len(good)-9]), "none": "", "text": "hello"} {
		server := clitest.Serve(t, map[string]clitest.Response{"GET sys/storage/raft/snapshot": {Status: 200, Body: body}})
		if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "save", file); got.Code != 2 || got.Stderr == "" {
			t.Errorf("%s: %+v", name, got)
		}
		saved("the last one")
	}
	denied := clitest.Serve(t, map[string]clitest.Response{"GET sys/storage/raft/snapshot": {Status: 403, Body: `{"errors":["permission denied"]}`}})
	if got := clitest.NewTerminal(t, denied).Run("operator", "raft", "snapshot", "save", file); got.Code != 2 || !strings.Contains(got.Stderr, "permission denied") {
		t.Errorf("%+v", got)
	}
	server := clitest.Serve(t, map[string]clitest.Response{"GET sys/storage/raft/snapshot": {Status: 200, Body: string(good)}})
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "save", file); got != (clitest.Result{}) {
		t.Errorf("%+v", got)
	}
	saved(string(good))
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "save", dir); got.Code != 1 || !strings.Contains(got.Stderr, "not a regular file") {
		t.Errorf("%+v", got)
	}
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "save", "-output-curl-string", filepath.Join(dir, "other")); got.Code != 0 || !strings.HasSuffix(got.Stdout, "/v1/sys/storage/raft/snapshot\n") {
		t.Errorf("%+v", got)
	}
	saved(string(good))
}

// foreignSnapshot is an archive as Vault and OpenBao write it.
func foreignSnapshot(t *testing.T) []byte {
	t.Helper()
	meta := []byte(`{"Version":1,"ID":"bolt-snapshot","Index":140,"Term":3,"Peers":null,"Configuration":{"Servers":[]},"ConfigurationIndex":1,"Size":5}`)
	state := []byte("state")
	sums := fmt.Appendf(nil, "%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), sha256.Sum256(state))
	var b bytes.Buffer
	gz := gzip.NewWriter(&b)
	files := tar.NewWriter(gz)
	for _, f := range []struct {
		name string
		body []byte
	}{{"meta.json", meta}, {"state.bin", state}, {"SHA256SUMS", sums}, {"SHA256SUMS.sealed", []byte("sealed")}} {
		if err := files.WriteHeader(&tar.Header{Name: f.name, Mode: 0o600, Size: int64(len(f.body))}); err != nil {
			t.Fatal(err)
		}
		if _, err := files.Write(f.body); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(files.Close(), gz.Close()); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// TestSnapshotSaveElsewhere: the command saves what a Vault or an OpenBao sends, and keeps nothing that is torn.
func TestSnapshotSaveElsewhere(t *testing.T) {
	good := foreignSnapshot(t)
	file := filepath.Join(t.TempDir(), "backup.snap")
	for _, cut := range []int{9, 1, len(good) / 2} {
		torn := clitest.Serve(t, map[string]clitest.Response{"GET sys/storage/raft/snapshot": {Status: 200, Body: string(good[:len(good)-cut])}})
		if got := clitest.NewTerminal(t, torn).Run("operator", "raft", "snapshot", "save", file); got.Code != 2 || got.Stderr == "" {
			t.Errorf("without the last %d bytes: %+v", cut, got)
		}
	}
	if _, err := os.Stat(file); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("a torn snapshot was kept: %v", err)
	}
	server := clitest.Serve(t, map[string]clitest.Response{"GET sys/storage/raft/snapshot": {Status: 200, Body: string(good)}})
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "save", file); got != (clitest.Result{}) {
		t.Errorf("%+v", got)
	}
	if saved, err := os.ReadFile(file); err != nil || !bytes.Equal(saved, good) {
		t.Errorf("%d bytes: %v", len(saved), err)
	}
}

// A pipe gets a whole snapshot or nothing.
func TestSnapshotSaveToPipe(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	good := testSnapshot(t)
	for sent, want := range map[string]string{string(good): string(good), string(good[:len(good)/2]): ""} {
		reader, err := os.OpenFile(pipe, os.O_RDONLY|syscall.O_NONBLOCK, 0) // the snapshot fits into the pipe's buffer
		if err != nil {
			t.Fatal(err)
		}
		err = saveSnapshot(pipe, func(w io.Writer) error { _, err := io.WriteString(w, sent); return err })
		got, _ := io.ReadAll(reader)
		reader.Close()
		if string(got) != want || (err == nil) != (want != "") {
			t.Errorf("sent %d bytes, read %d: %v", len(sent), len(got), err)
		}
	}
}

// A file to be saved in place of a link goes where the link points.
func TestSnapshotSaveThroughLink(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "real"), filepath.Join(dir, "link")
	if err := errors.Join(os.WriteFile(file, nil, 0o600), os.Symlink(file, link)); err != nil {
		t.Fatal(err)
	}
	good := testSnapshot(t)
	if err := saveSnapshot(link, func(w io.Writer) error { _, err := w.Write(good); return err }); err != nil {
		t.Fatal(err)
	}
	if info, err := os.Lstat(link); err != nil || info.Mode()&os.ModeSymlink == 0 {
		t.Error("the link was replaced")
	}
	if got, err := os.ReadFile(file); err != nil || !bytes.Equal(got, good) {
		t.Errorf("%d bytes: %v", len(got), err)
	}
}

func TestSnapshotRestore(t *testing.T) {
	file := filepath.Join(t.TempDir(), "backup.snap")
	if err := os.WriteFile(file, testSnapshot(t), 0o600); err != nil {
		t.Fatal(err)
	}
	server := clitest.Serve(t, map[string]clitest.Response{"POST sys/storage/raft/snapshot": clitest.NoContent, "POST sys/storage/raft/snapshot-force": clitest.NoContent,
		"GET sys/seal-status": clitest.OK(`{"sealed":false}`)})
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "restore", file); got.Code != 0 || got.Stdout != "" {
		t.Errorf("%+v", got)
	}
	if seen := server.Lines(); len(seen) != 2 || !strings.HasPrefix(seen[0], "POST sys/storage/raft/snapshot \x1f\x8b") {
		t.Errorf("sent %q", seen)
	}
	server.Responses["GET sys/seal-status"] = clitest.OK(`{"sealed":true,"type":"shamir","t":3,"n":5}`)
	got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "restore", "-force", file)
	if got.Code != 0 || !strings.Contains(got.Stderr, "unseal every node") {
		t.Errorf("%+v", got)
	}
	server.Responses["POST sys/storage/raft/snapshot"] = clitest.Response{Status: 400, Body: `{"errors":["could not verify hash file"]}`}
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "restore", file); got.Code != 2 || !strings.Contains(got.Stderr, "could not verify hash file") {
		t.Errorf("%+v", got)
	}
	if got := clitest.NewTerminal(t, server).Run("operator", "raft", "snapshot", "restore", file+"x"); got.Code != 1 || !strings.Contains(got.Stderr, "no such file") {
		t.Errorf("%+v", got)
	}
}

func TestSnapshotInspect(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "backup.snap")
	if err := os.WriteFile(file, testSnapshot(t), 0o600); err != nil {
		t.Fatal(err)
	}
	const meta = `ID                3-42-1700000000000
Size              4171
Index             42
Term              3
Version           1
Created           2023-11-14T22:13:20Z
Cluster Name      vault-cluster-1
Cluster ID        id
Server Version    1.0.0
`
	term := clitest.NewTerminal(t, nil)
	for _, c := range []struct {
		args []string
		want string
	}{
		{nil, meta + `
Key Name     Count    Size
--------     -----    ----
mount/u1     2        3.9 KB
core/seal    1        20 B
ns/root      1        5 B
----         ----     ----
Total        4        3.9 KB
`},
		{[]string{"-details=false"}, meta},
		{[]string{"-depth=3", "-filter=mount/"}, meta + `
Key Name      Count    Size
--------      -----    ----
mount/u1/a    1        2.9 KB
mount/u1/b    1        1000 B
----          ----     ----
Total         2        3.9 KB
`},
		{[]string{"-format=json", "-filter=core/"}, `{
  "Meta": {
    "Version": 1,
    "ID": "3-42-1700000000000",
    "Index": 42,
    "Term": 3,
    "Size": 4171,
    "Created": "2023-11-14T22:13:20Z",
    "ClusterID": "id",
    "ClusterName": "vault-cluster-1",
    "ServerVersion": "1.0.0"
  },
  "Stats": [
    {
      "Name": "core/seal",
      "Count": 1,
      "Size": 20
    }
  ],
  "TotalCount": 1,
  "TotalSize": 20
}
`},
	} {
		got := term.Run(append(append([]string{"operator", "raft", "snapshot", "inspect"}, c.args...), file)...)
		if got.Code != 0 || got.Stderr != "" || got.Stdout != c.want {
			t.Errorf("%q: %d %s\n%s\nwant:\n%s", c.args, got.Code, got.Stderr, got.Stdout, c.want)
		}
	}
	for _, args := range [][]string{{"-format=xml", file}, {"-depth=0", file}, {file + "x"}} {
		if got := term.Run(append([]string{"operator", "raft", "snapshot", "inspect"}, args...)...); got.Code != 1 {
			t.Errorf("%q: %+v", args, got)
		}
	}
	if err := os.Truncate(file, 200); err != nil {
		t.Fatal(err)
	}
	if got := term.Run("operator", "raft", "snapshot", "inspect", file); got.Code != 1 || !strings.Contains(got.Stderr, "damaged") {
		t.Errorf("%+v", got)
	}
}

func TestInspectRecognizesVaultSnapshots(t *testing.T) {
	intact, err := os.ReadFile("../../../../test/helpers/vaultdata/atomic/vault.snap")
	if err != nil {
		t.Fatal(err)
	}

	for want, content := range map[string][]byte{"operator import -dry-run": intact, "damaged": intact[:len(intact)/2]} {
		file := filepath.Join(t.TempDir(), "vault.snap")
		if err := os.WriteFile(file, content, 0o600); err != nil {
			t.Fatal(err)
		}

		got := clitest.NewTerminal(t, nil).Run("operator", "raft", "snapshot", "inspect", file)
		if got.Code != 1 || !strings.Contains(got.Stderr, want) {
			t.Errorf("want exit code 1 and %q, got %+v", want, got)
		}
	}
}
