package vaultstorage

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/storage/seal"
	"github.com/strongroom/strongroom/internal/storage/secret"
)

// transitKey returns an Unwrapper that decrypts locally, using a backup of a transit key. The tests in test/integration/clients use a transit server instead.
func transitKey(t testing.TB, name string) Unwrapper {
	var backup struct {
		Policy struct {
			Keys map[string]struct{ Key []byte }
		}
	}
	check(t, json.Unmarshal(loadRecording(t, "transit-key-"+name).Backup, &backup))
	return func(_ context.Context, w WrappedValue) (secret.Bytes, error) {
		box, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(string(w.Sealed()), "vault:v1:"))
		check(t, err)
		return decryptGCM(backup.Policy.Keys["1"].Key, box, nil)
	}
}

func recordedSnapshot(t testing.TB, name string) *Snapshot {
	s, err := Open(bytes.NewReader(fileBytes(t, "testdata/"+name+".snap")), t.TempDir())
	check(t, err)
	t.Cleanup(func() { s.Close() })
	return s
}

func TestTransitSealAndRecoveryKeys(t *testing.T) {
	for name, c := range map[string]struct {
		s      *Snapshot
		key    string
		shares int
	}{
		"transit":       {recordedSnapshot(t, "transit"), "first", 4}, // this cluster was migrated from a Shamir seal, and rekeyed
		"transit-again": {recordedSnapshot(t, "transit-again"), "second", 4},
		"1.1.3-transit": {openDir(t, recordedDir(t, "1.1.3-transit")), "first", 3},
	} {
		unwrap, shares := transitKey(t, c.key), loadRecording(t, name).Keys
		if err := c.s.Unseal(shares); !errors.Is(err, ErrSeal) || !strings.Contains(err.Error(), "recovery keys cannot decrypt") {
			t.Errorf("%s with recovery keys: %v", name, err)
		}
		check(t, c.s.UnsealAuto(t.Context(), unwrap))
		if readSecrets(t, c.s)["a"] == "" || c.s.UnsealKey() != nil {
			t.Errorf("%s: no secret, or an unseal key", name)
		}
		if recovery, err := c.s.Recovery(); err != nil || recovery.Shares != c.shares || recovery.Threshold != 2 {
			t.Errorf("%s: %+v (%v)", name, recovery, err)
		}
		if key, err := c.s.VerifyRecovery(t.Context(), unwrap, shares); err != nil || len(key) != 32 {
			t.Errorf("%s: the recovery keys are refused: %v", name, err)
		}
		for _, wrong := range [][][]byte{nil, shares[:1], loadRecording(t, "raft").Keys} {
			if _, err := c.s.VerifyRecovery(t.Context(), unwrap, wrong); !errors.Is(err, ErrKeys) {
				t.Errorf("%s with %d wrong keys: %v", name, len(wrong), err)
			}
		}
	}
	back := recordedSnapshot(t, "shamir-again")
	if err := back.UnsealAuto(t.Context(), transitKey(t, "second")); !errors.Is(err, ErrSeal) || !strings.Contains(err.Error(), "unseal keys") {
		t.Errorf("the former seal: %v", err)
	}
	check(t, back.Unseal(loadRecording(t, "shamir-again").Keys))
}

// patchedSnapshot returns the snapshot testdata/<name>.snap with some records replaced.
func patchedSnapshot(t testing.TB, name string, replaced map[string][]byte) []byte {
	all := map[string][]byte{}
	for r, err := range recordedSnapshot(t, name).recordsFrom("") {
		check(t, err)
		all[r.key] = r.value
	}
	maps.Copy(all, replaced)
	var state []byte
	for _, key := range slices.Sorted(maps.Keys(all)) {
		state = append(state, encodeRecord(key, all[key])...)
	}
	return buildArchive(t, state)
}

// During a seal migration, Vault first encrypts the root key with the new seal, and then writes the seal configuration.
func TestInterruptedSealMigration(t *testing.T) {
	for _, names := range [][2]string{{"shamir-again", "transit"}, {"transit", "shamir-again"}} {
		root, _, err := recordedSnapshot(t, names[1]).getRaw(storedKeysPath)
		check(t, err)
		file := patchedSnapshot(t, names[0], map[string][]byte{storedKeysPath: root.value})
		s, err := Open(bytes.NewReader(file), t.TempDir())
		check(t, err)
		if _, err = ReadSeal(bytes.NewReader(file)); err == nil {
			err = s.Unseal(loadRecording(t, names[0]).Keys)
		}
		if !errors.Is(err, errInterruptedMigration) {
			t.Errorf("from %s: %v", names[0], err)
		}
		s.Close()
	}
}

// These Protocol Buffers messages were not recorded from a real server. They are built from the message definitions in go-kms-wrapping.
func TestStaticAndCloudSeals(t *testing.T) {
	sealing, err := ReadSeal(bytes.NewReader(fileBytes(t, "testdata/transit.snap")))
	check(t, err)
	plain, err := transitKey(t, "first")(t.Context(), sealing.Root)
	check(t, err)
	key, other, iv := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32), make([]byte, 12)
	gcm, err := newCipher(key)
	check(t, err)
	blob := bytesField(bytesField(nil, 1, gcm.Seal(nil, iv, plain, nil)), 2, iv)
	static := func(id string, key []byte) Unwrapper {
		auto, err := seal.NewStatic(seal.StaticKey{ID: "new", Key: other}, &seal.StaticKey{ID: id, Key: key})
		check(t, err)
		return WithSeal(auto)
	}
	for sealType, c := range map[string]struct {
		stored []byte
		right  Unwrapper
		wrong  []Unwrapper
	}{
		"static": {bytesField(slices.Clip(blob), 5, bytesField(nil, 3, []byte("k1"))), static("k1", key), []Unwrapper{static("k1", other), static("k2", key)}},
		"awskms": {bytesField(slices.Clip(blob), 5, bytesField(nil, 5, []byte("wrapped"))), WithKey(key), []Unwrapper{WithKey(other), WithKey(key[:7]), static("k1", key)}},
		"gcpckms": { // unlike the awskms blob, this blob has no wrapped data key
			bytesField(bytesField(nil, 1, []byte("wrapped")), 5, bytesField(nil, 3, []byte("k1"))), WithKey(plain),
			[]Unwrapper{WithKey(key), WithKey([]byte(`["` + base64.StdEncoding.EncodeToString(key) + `"]`))},
		},
	} {
		s, err := Open(bytes.NewReader(patchedSnapshot(t, "transit", map[string][]byte{storedKeysPath: c.stored, sealPath: []byte(`{"type":"` + sealType + `"}`)})), t.TempDir())
		check(t, err)
		for n, wrong := range c.wrong {
			if err := s.UnsealAuto(t.Context(), wrong); !errors.Is(err, ErrSeal) {
				t.Errorf("%s, wrong key %d: %v", sealType, n, err)
			}
		}
		check(t, s.UnsealAuto(t.Context(), c.right))
		if readSecrets(t, s)["a"] != "2" {
			t.Errorf("%s: the secret is missing", sealType)
		}
		s.Close()
	}
}

func TestAutoSealShowsWithoutKeys(t *testing.T) {
	dir := recordedDir(t, "1.1.3-transit")
	d, err := ReadDir(dir)
	check(t, err)
	defer d.Close()
	if sealing, err := d.SealInfo(); err != nil || sealing.Type != "transit" || !bytes.HasPrefix(sealing.Root.Sealed(), []byte("vault:v1:")) || d.Recovery.Threshold != 2 {
		t.Errorf("%+v, %+v (%v)", sealing, d.Recovery, err)
	}
	check(t, os.Remove(filepath.Join(dir, "core/hsm/_barrier-unseal-keys")))
	if _, err := d.SealInfo(); !errors.Is(err, ErrDamaged) {
		t.Errorf("without its root key: %v", err)
	}
}

func FuzzWrapped(f *testing.F) {
	f.Add(bytesField(bytesField(bytesField(nil, 1, make([]byte, 40)), 2, make([]byte, 12)), 5, bytesField(nil, 5, []byte("k"))))
	f.Fuzz(func(t *testing.T, stored []byte) {
		sealing, err := newSealInfo(Seal{Type: "awskms"}, stored)
		if err == nil && (len(sealing.Root.Sealed()) == 0 || sealing.Root.Accepts(make([]byte, 32))) {
			t.Error("nothing to unwrap, or a key of zeros opens it")
		}
	})
}
