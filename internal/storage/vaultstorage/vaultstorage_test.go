package vaultstorage

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

const testdataDir = "../../request/storageimport/testdata/openbao-2.6.2/"

// loadSnapshot returns an OpenBao snapshot and its unseal key shares.
func loadSnapshot(t testing.TB) (file []byte, shares [][]byte) {
	t.Helper()
	file, err := os.ReadFile(testdataDir + "old.snap")
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(testdataDir + "init.json")
	if err != nil {
		t.Fatal(err)
	}
	var response struct {
		Keys []string `json:"unseal_keys_b64"`
	}
	if err := json.Unmarshal(text, &response); err != nil {
		t.Fatal(err)
	}
	for _, key := range response.Keys {
		share, err := base64.StdEncoding.DecodeString(key)
		if err != nil {
			t.Fatal(err)
		}
		shares = append(shares, share)
	}
	return file, shares
}

func TestReadsARealSnapshot(t *testing.T) {
	file, shares := loadSnapshot(t)
	if seal, err := ReadSeal(bytes.NewReader(file)); err != nil || seal.Seal != (Seal{"shamir", 5, 3}) {
		t.Errorf("the seal is %v (%v)", seal, err)
	}
	s, err := Open(bytes.NewReader(file), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Unseal(shares[:2]); !errors.Is(err, ErrKeys) {
		t.Errorf("two of three keys: %v", err)
	}
	wrong := append(slices.Clone(shares[:2]), bytes.Repeat([]byte{7}, len(shares[0])))
	if err := s.Unseal(wrong); !errors.Is(err, ErrKeys) {
		t.Errorf("a wrong key: %v", err)
	}
	if err := s.Unseal(shares[2:]); err != nil {
		t.Fatal(err)
	}
	names := 0
	for _, err := range s.ListKeys("sys/policy/") {
		if err != nil {
			t.Fatal(err)
		}
		names++
	}
	value, err := s.Get("sys/policy/reader")
	if err != nil || names != 3 || !strings.Contains(string(value), "secret/data/app/*") {
		t.Errorf("%d policies, and reader is %q (%v)", names, value, err)
	}
	for key, err := range s.Unread("sys/policy/r") {
		if err != nil || key != "sys/policy/response-wrapping" {
			t.Errorf("%q is unread (%v)", key, err)
		}
	}
	if value, err := s.Get("sys/policy/none"); value != nil || err != nil {
		t.Errorf("a policy that is not there: %q (%v)", value, err)
	}
}

// buildArchive packs state into a snapshot archive, as Vault does.
func buildArchive(t testing.TB, state []byte) []byte {
	t.Helper()
	meta := []byte(`{"Version":1}`)
	sums := fmt.Sprintf("%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), sha256.Sum256(state))
	var out bytes.Buffer
	gz := gzip.NewWriter(&out)
	files := tar.NewWriter(gz)
	for _, f := range []struct {
		name string
		body []byte
	}{{"meta.json", meta}, {"state.bin", state}, {"SHA256SUMS", []byte(sums)}} {
		if err := files.WriteHeader(&tar.Header{Name: f.name, Mode: 0o600, Size: int64(len(f.body)), ModTime: time.Unix(0, 0)}); err != nil {
			t.Fatal(err)
		}
		if _, err := files.Write(f.body); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(files.Close(), gz.Close()); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// encodeRecord encodes one record of state.bin.
func encodeRecord(key string, value []byte) []byte {
	m := protowire.AppendBytes(protowire.AppendTag(nil, 1, protowire.BytesType), []byte(key))
	m = protowire.AppendBytes(protowire.AppendTag(m, 2, protowire.BytesType), value)
	return append(binary.AppendUvarint(nil, uint64(len(m))), m...)
}

// A record of any size can be found by its key.
func TestIndex(t *testing.T) {
	var state []byte
	sizes := map[string]int{}
	for n := range 500 {
		key := fmt.Sprintf("k/%04d", 2*n)
		sizes[key] = n*n%9001 + 1
		state = append(state, encodeRecord(key, bytes.Repeat([]byte{byte(n)}, sizes[key]))...)
	}
	s, err := Open(bytes.NewReader(buildArchive(t, state)), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for key, size := range sizes {
		if r, found, err := s.getRaw(key); err != nil || !found || len(r.value) != size {
			t.Fatalf("%s: %d bytes instead of %d (%v)", key, len(r.value), size, err)
		}
	}
	for _, key := range []string{"a", "k/0001", "k/0999", "z"} {
		if _, found, err := s.getRaw(key); found || err != nil {
			t.Errorf("%s was found (%v)", key, err)
		}
	}
}

// An invalid snapshot is rejected with an error that gives the reason.
func TestRefusals(t *testing.T) {
	file, _ := loadSnapshot(t)
	altered := slices.Clone(file)
	altered[len(altered)/2] ^= 1
	for name, test := range map[string]struct {
		file []byte
		want string
	}{
		"nothing":         {nil, "truncated"},
		"text":            {[]byte("hello"), "not a complete Vault or OpenBao snapshot"},
		"a part":          {file[:len(file)/2], "not a complete Vault or OpenBao snapshot"},
		"an altered file": {altered, "not a complete Vault or OpenBao snapshot"},
		"ours":            {buildArchive(t, []byte("SRSTATE\x01")), "vault operator raft snapshot restore"},
		"no order":        {buildArchive(t, append(encodeRecord("b", nil), encodeRecord("a", nil)...)), "not in order"},
		"a huge record":   {buildArchive(t, binary.AppendUvarint(nil, 1<<40)), "at most"},
		"a short record":  {buildArchive(t, append(binary.AppendUvarint(nil, 1<<20), 1)), "truncated"},
	} {
		s, err := Open(bytes.NewReader(test.file), t.TempDir())
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
		if s != nil {
			t.Errorf("%s: there is a snapshot all the same", name)
		}
	}
}

// Whatever state.bin contains, the snapshot either opens or fails with ErrDamaged.
func FuzzState(f *testing.F) {
	f.Add([]byte{})
	f.Add(append(encodeRecord("a", []byte("1")), encodeRecord("core/seal-config", []byte(`{"secret_threshold":1}`))...))
	f.Add(append(encodeRecord("core/hsm/barrier-unseal-keys", []byte{10, 2, 1, 2}), encodeRecord("core/seal-config", []byte(`{"secret_threshold":1}`))...))
	f.Add(append(encodeRecord("core/keyring", make([]byte, 40)), encodeRecord("core/seal-config", []byte(`{"type":"shamir","secret_threshold":2}`))...))
	f.Fuzz(func(t *testing.T, state []byte) {
		s, err := Open(bytes.NewReader(buildArchive(t, state)), t.TempDir())
		if err != nil {
			if !errors.Is(err, ErrDamaged) {
				t.Fatal(err)
			}
			return
		}
		defer s.Close()
		if err := s.Unseal([][]byte{make([]byte, 33), append(make([]byte, 32), 1)}); err == nil {
			t.Error("keys of zeros opened it")
		}
		for key, err := range s.ListKeys("") {
			if err != nil {
				t.Fatal(err)
			}
			if _, found, err := s.getRaw(key); !found || err != nil {
				t.Errorf("%q is not found (%v)", key, err)
			}
		}
	})
}
