package vaultstorage

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"
)

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func fileBytes(t testing.TB, name string) []byte {
	t.Helper()
	b, err := os.ReadFile(name)
	check(t, err)
	return b
}

// recording is an entry of testdata/keys.json. The script testdata/record.sh writes that file.
type recording struct {
	Keys   [][]byte
	Backup []byte // backup of a transit key
}

func loadRecording(t testing.TB, name string) recording {
	t.Helper()
	var all map[string]recording
	check(t, json.Unmarshal(fileBytes(t, "testdata/keys.json"), &all))
	return all[name]
}

// recordedDir unpacks a data directory of a real Vault.
func recordedDir(t testing.TB, name string) string {
	t.Helper()
	dir := t.TempDir()
	check(t, unpack(bytes.NewReader(fileBytes(t, "testdata/"+name+".tgz")), dir))
	return dir
}

func openDir(t testing.TB, dir string) *Snapshot {
	t.Helper()
	s, err := snapshotOfDir(dir, t.TempDir())
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

// storedRecords returns the records in the data directory dir, without decrypting them.
func storedRecords(t testing.TB, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	for r, err := range openDir(t, dir).recordsFrom("") {
		check(t, err)
		all[r.key] = string(r.value)
	}
	return all
}

// readSecrets decrypts every record outside core/, and returns the values that record.sh wrote to kv/.
func readSecrets(t testing.TB, s *Snapshot) map[string]string {
	t.Helper()
	found := map[string]string{}
	for key, err := range s.ListKeys("") {
		check(t, err)
		if strings.HasPrefix(key, "core/") {
			continue
		}
		plain, err := s.Get(key)
		check(t, err)
		var value struct{ V string }
		if json.Unmarshal(plain, &value) == nil && value.V != "" {
			found[strings.SplitN(key, "/", 3)[2]] = value.V
		}
	}
	return found
}

// listFiles describes every file below dir, with its content and modification time.
func listFiles(t testing.TB, dir string) (lines []string) {
	t.Helper()
	check(t, filepath.Walk(dir, func(path string, stat fs.FileInfo, err error) error {
		check(t, err)
		content, _ := os.ReadFile(path) // ignore the error, because path may be a directory
		lines = append(lines, fmt.Sprint(path, stat.Mode(), stat.ModTime(), sha256.Sum256(content)))
		return nil
	}))
	return lines
}

func TestDataDirectoriesAreReadUnchanged(t *testing.T) {
	files := map[string]string{}
	for _, name := range []string{"a", "a/b", "a-b", "a0", "_u", "_d/e", "Z", "x", "x1", "x.temp", "sp ace%2f", "ü"} {
		files[name] = "1"
	}
	for name, want := range map[string]struct {
		kind    Kind
		shares  int
		secrets map[string]string
	}{
		"raft":               {Raft, 3, map[string]string{"a": "2", "z": "3"}},
		"behind":             {Raft, 3, map[string]string{"a": "2", "z": "3"}},
		"file":               {File, 3, files},
		"1.1.3":              {File, 3, map[string]string{"a": "1"}},
		"1.1.3-upgraded":     {File, 4, map[string]string{"a": "1"}},
		"1.1.3-shamir-again": {File, 3, map[string]string{"a": "1"}},
	} {
		t.Run(name, func(t *testing.T) {
			dir := recordedDir(t, name)
			before := listFiles(t, dir)
			info, err := Inspect(dir)
			check(t, err)
			if Detect(dir) != want.kind || info.Kind != want.kind || !info.Initialized || info.Seal != (Seal{"shamir", want.shares, 2}) || info.Fingerprint == "" {
				t.Errorf("%+v", info)
			}
			s, keys := openDir(t, dir), loadRecording(t, name).Keys
			check(t, s.Unseal(keys))
			if got := readSecrets(t, s); !maps.Equal(got, want.secrets) {
				t.Errorf("secrets: %v", got)
			}
			if key, err := info.Seal.combine(keys[1:]); err != nil || !bytes.Equal(key, s.UnsealKey()) {
				t.Errorf("other shares combine to another key than UnsealKey (%v)", err)
			}
			if !slices.Equal(before, listFiles(t, dir)) {
				t.Error("the directory has changed")
			}
		})
	}
}

func TestDirectoryInUseIsRefused(t *testing.T) {
	for _, name := range []string{stateFile, logFile} {
		dir := recordedDir(t, "raft")
		db, err := bbolt.Open(filepath.Join(dir, name), 0o600, nil)
		check(t, err)
		if _, err := Inspect(dir); !errors.Is(err, ErrInUse) {
			t.Errorf("%s is open: %v", name, err)
		}
		check(t, db.Close())
	}
}

// The file backend has no lock, so a running server can only be detected by its writes.
func TestChangingFilesAreRefused(t *testing.T) {
	for name, change := range map[string]func(file string) error{
		"deleted":   os.Remove,
		"added":     func(file string) error { return os.WriteFile(file+"2", []byte(`{"Value":"AAAA"}`), 0o600) },
		"rewritten": func(file string) error { return os.WriteFile(file, []byte(`{"Value":"BBBB"}`), 0o600) },
	} {
		dir := recordedDir(t, "file")
		file := filepath.Join(dir, "sys/_x")
		check(t, os.WriteFile(file, []byte(`{"Value":"AAAA"}`), 0o600))
		d, err := ReadDir(dir)
		check(t, err)
		size, sum, err := d.writeState(io.Discard)
		check(t, errors.Join(err, change(file)))
		var sent bytes.Buffer
		if err := d.writeSnapshot(&sent, size, sum); !errors.Is(err, ErrInUse) {
			t.Errorf("%s: %v", name, err)
		}
		if _, err := Open(&sent, t.TempDir()); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: what was sent opens: %v", name, err)
		}
	}
}

func TestLeftoverFilesAreNotRecords(t *testing.T) {
	dir, keys := recordedDir(t, "file"), loadRecording(t, "file").Keys
	names := func() (all []string) {
		s := openDir(t, dir)
		check(t, s.Unseal(keys))
		for key, err := range s.ListKeys("") {
			check(t, err)
			all = append(all, key)
		}
		return all
	}
	want := names()
	for _, key := range want {
		file := filepath.Join(dir, filepath.Dir(key), "_"+filepath.Base(key))
		for _, suffix := range []string{"1857039591", "77"} {
			check(t, os.WriteFile(file+suffix, fileBytes(t, file), 0o600))
		}
		check(t, os.WriteFile(file+"123", nil, 0o600))
	}
	check(t, os.WriteFile(dir+"/core/_mounts.temp", fileBytes(t, dir+"/core/_mounts"), 0o600))
	check(t, os.CopyFS(dir+"/.snapshot/core", os.DirFS(dir+"/core")))
	check(t, os.WriteFile(dir+"/core/._mounts", []byte("of macOS"), 0o600))
	if got := names(); !slices.Equal(got, want) {
		t.Errorf("records:\n%q\nwant:\n%q", got, want)
	}
}

func TestUnreadableDirectories(t *testing.T) {
	write := func(name, text string) func(string) error {
		return func(dir string) error { return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600) }
	}
	remove := func(name string) func(string) error {
		return func(dir string) error { return os.Remove(filepath.Join(dir, name)) }
	}
	for _, c := range []struct {
		data, want string
		damage     func(dir string) error
	}{
		{"raft", "vault.db is not a bbolt database", write(stateFile, "x\n")},
		{"raft", "raft.db is not a bbolt database", write(logFile, "")},
		{"raft", "vault.db is missing", remove(stateFile)},
		{"raft", "vault.db is truncated", func(dir string) error { return os.Truncate(dir+"/vault.db", 9000) }},
		{"raft", "both the raft and the file backend", func(dir string) error { return os.CopyFS(dir, os.DirFS(recordedDir(t, "file"))) }},
		{"file", `_mounts" is malformed`, write("core/_mounts", `{"Value":"AA`)},
		{"file", "seal configuration", remove("core/_seal-config")},
		{"file", "never initialized", remove("core/_keyring")},
		{"file", "not a regular file", func(dir string) error { return syscall.Mkfifo(dir+"/sys/_pipe", 0o600) }},
		{"file", "no such file", func(dir string) error { return os.Symlink("gone", dir+"/sys/link") }},
		{"file", "symbolic links", func(dir string) error { return os.Symlink(".", dir+"/sys/loop") }},
	} {
		dir := recordedDir(t, c.data)
		check(t, c.damage(dir))
		if _, err := snapshotOfDir(dir, t.TempDir()); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), c.want) || Detect(dir) == "" {
			t.Errorf("want %q: %v", c.want, err)
		}
	}
	if _, err := Inspect(t.TempDir()); !errors.Is(err, ErrDamaged) || Detect(t.TempDir()) != "" {
		t.Errorf("an empty directory: %v", err)
	}
}

// 'operator migrate' can leave the data of both the Raft and the file backend in one directory.
func TestPathSelectsTheBackend(t *testing.T) {
	dir := recordedDir(t, "raft")
	check(t, os.CopyFS(dir, os.DirFS(recordedDir(t, "file"))))
	for name, want := range map[string]Kind{stateFile: Raft, coreDir: File} {
		if info, err := Inspect(filepath.Join(dir, name)); err != nil || info.Kind != want {
			t.Errorf("%s: %v (%v)", name, info.Kind, err)
		}
	}
}

func tarOf(t testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		check(t, w.WriteHeader(&h))
	}
	check(t, w.Close())
	return b.Bytes()
}

func TestArchivesStayInTheirTemporaryDirectory(t *testing.T) {
	temp, whole := t.TempDir(), fileBytes(t, "testdata/file.tgz")
	for want, packed := range map[string][]byte{
		"escapes":            tarOf(t, tar.Header{Name: "../core/_keyring"}),
		"not a regular file": tarOf(t, tar.Header{Name: "core", Typeflag: tar.TypeSymlink, Linkname: temp}),
		"it contains 2":      tarOf(t, tar.Header{Name: "a/vault.db"}, tar.Header{Name: "b/vault.db"}),
		"it contains 0":      tarOf(t, tar.Header{Name: "README"}),
		"unexpected EOF":     whole[:len(whole)-4],
	} {
		if _, err := ReadDirArchive(bytes.NewReader(packed), temp); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
	d, err := ReadDirArchive(bytes.NewReader(whole), temp)
	check(t, err)
	check(t, d.Close())
	if left := listFiles(t, temp); len(left) != 1 {
		t.Errorf("left behind: %q", left)
	}
	if !IsDirArchive(bytes.NewReader(whole)) || IsDirArchive(bytes.NewReader(fileBytes(t, "testdata/transit.snap"))) || IsDirArchive(strings.NewReader("{}")) {
		t.Error("IsPacked confuses an archive with a snapshot or an export")
	}
}

// snapshotOfDir copies the records of a data directory into an unnamed file in tempDir, as Open does with a snapshot.
func snapshotOfDir(dir, tempDir string) (*Snapshot, error) {
	d, err := ReadDir(dir)
	if err != nil {
		return nil, err
	}
	defer d.Close()

	stream, err := d.Stream()
	if err != nil {
		return nil, err
	}
	defer stream.Close()
	return Open(stream, tempDir)
}
