package main

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// The snapshot has the form that docs/format/vault-storage.md describes, with one mount.
const (
	versions = 10
	mount    = "6c2ba10a-7d3f-4a44-9d3c-1b2e3f405162"
	backend  = "0f1e2d3c-4b5a-4978-8695-a4b3c2d1e0f0"
	below    = "logical/" + mount + "/" + backend + "/"
	salt     = "5a4b3c2d"
	created  = 1_750_000_000 // Unix seconds
)

func pathOf(secret int) string { return fmt.Sprintf("team-%d/app-%d", secret%1000, secret) }

// sealer encrypts as the old server does.
type sealer struct{ cipher.AEAD }

func newSealer(key []byte) (sealer, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return sealer{}, err
	}
	box, err := cipher.NewGCM(block)
	return sealer{box}, err
}

// seal encrypts a stored value, under the key of term 1.
func (s sealer) seal(key string, plain []byte) []byte {
	head := append(binary.BigEndian.AppendUint32(nil, 1), 2)
	nonce := make([]byte, s.NonceSize())
	rand.Read(nonce)
	return s.Seal(append(head, nonce...), nonce, plain, []byte(key))
}

// message is one of Protocol Buffers, made field by field.
type message []byte

func (m message) bytes(id protowire.Number, b []byte) message {
	return protowire.AppendBytes(protowire.AppendTag(m, id, protowire.BytesType), b)
}

func (m message) number(id protowire.Number, n uint64) message {
	return protowire.AppendVarint(protowire.AppendTag(m, id, protowire.VarintType), n)
}

// writeSnapshot writes the file, and returns the unseal key.
func writeSnapshot(name string, secrets int) (key []byte, err error) {
	state, err := os.Create(name + ".state")
	if err != nil {
		return nil, err
	}
	defer os.Remove(state.Name())
	defer state.Close()
	key = make([]byte, 32)
	rand.Read(key)
	sum := sha256.New()
	buffered := bufio.NewWriterSize(io.MultiWriter(state, sum), 1<<20)
	w := &stateWriter{to: buffered}
	if err := w.write(key, secrets); err != nil {
		return nil, err
	}
	if err := buffered.Flush(); err != nil {
		return nil, err
	}
	return key, pack(name, state, hex.EncodeToString(sum.Sum(nil)))
}

// pack makes the archive of a state.
func pack(name string, state *os.File, sum string) error {
	size, err := state.Seek(0, io.SeekCurrent)
	if err != nil {
		return err
	}
	if _, err := state.Seek(0, io.SeekStart); err != nil {
		return err
	}
	out, err := os.Create(name)
	if err != nil {
		return err
	}
	gz, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
	if err != nil {
		return err
	}
	files := tar.NewWriter(gz)
	meta := `{"Version":1}`
	sums := fmt.Sprintf("%x  meta.json\n%s  state.bin\n", sha256.Sum256([]byte(meta)), sum)
	for _, f := range []struct {
		name string
		size int64
		from io.Reader
	}{{"meta.json", int64(len(meta)), strings.NewReader(meta)}, {"state.bin", size, state}, {"SHA256SUMS", int64(len(sums)), strings.NewReader(sums)}} {
		if err := files.WriteHeader(&tar.Header{Name: f.name, Mode: 0o600, Size: f.size}); err != nil {
			return err
		}
		if _, err := io.Copy(files, f.from); err != nil {
			return err
		}
	}
	return errors.Join(files.Close(), gz.Close(), out.Close())
}

// stateWriter writes records in the order of their keys.
type stateWriter struct {
	to  io.Writer
	box sealer
}

func (w *stateWriter) put(key string, stored []byte) error {
	entry := message(nil).bytes(1, []byte(key)).bytes(2, stored)
	_, err := w.to.Write(append(binary.AppendUvarint(nil, uint64(len(entry))), entry...))
	return err
}

func (w *stateWriter) sealed(key string, plain []byte) error {
	return w.put(key, w.box.seal(key, plain))
}

// write writes the state of a server with that unseal key.
func (w *stateWriter) write(unseal []byte, secrets int) error {
	root, storage := make([]byte, 32), make([]byte, 32)
	rand.Read(root)
	rand.Read(storage)
	ofUnseal, err1 := newSealer(unseal)
	ofRoot, err2 := newSealer(root)
	box, err3 := newSealer(storage)
	w.box = box
	stored, err4 := json.Marshal([][]byte{root})
	ring, err5 := json.Marshal(map[string]any{"Keys": []any{map[string]any{"Term": 1, "Value": storage}}})
	table, err6 := json.Marshal(map[string]any{"type": "mounts", "entries": []any{map[string]any{"table": "mounts", "path": "secret/", "type": "kv", "uuid": mount, "backend_aware_uuid": backend,
		"accessor": "kv_0a1b2c3d", "options": map[string]string{"version": "2"}}}})
	if err := errors.Join(err1, err2, err3, err4, err5, err6); err != nil {
		return err
	}
	nonce := make([]byte, ofUnseal.NonceSize())
	rand.Read(nonce)
	return errors.Join(
		w.put("core/hsm/barrier-unseal-keys", message(nil).bytes(1, ofUnseal.Seal(nonce, nonce, stored, nil))),
		w.put("core/keyring", ofRoot.seal("core/keyring", ring)),
		w.sealed("core/mounts", table),
		w.put("core/seal-config", []byte(`{"type":"shamir","secret_shares":1,"secret_threshold":1}`)),
		w.secrets(secrets),
	)
}

// secrets writes the metadata, the salt and the versions of the secrets.
func (w *stateWriter) secrets(count int) error {
	moment := message(nil).number(1, created)
	for i := range count {
		m := message(nil).bytes(1, []byte(pathOf(i)))
		for n := uint64(1); n <= versions; n++ {
			m = m.bytes(2, message(nil).number(1, n).bytes(2, message(nil).bytes(1, moment)))
		}
		m = m.number(3, versions).bytes(5, moment).bytes(6, moment)
		if err := w.sealed(fmt.Sprintf("%smetadata/%08d", below, i), m); err != nil {
			return err
		}
	}
	if err := w.sealed(below+"salt", []byte(salt)); err != nil {
		return err
	}
	type place struct {
		hash            [sha256.Size]byte
		secret, version int32
	}
	places := make([]place, 0, count*versions)
	for i := range count {
		for n := 1; n <= versions; n++ {
			places = append(places, place{sha256.Sum256(fmt.Appendf(nil, "%s%s|%d", salt, pathOf(i), n)), int32(i), int32(n)})
		}
	}
	slices.SortFunc(places, func(a, b place) int { return strings.Compare(string(a.hash[:]), string(b.hash[:])) })
	for _, p := range places {
		name := hex.EncodeToString(p.hash[:])
		data := fmt.Sprintf(`{"username":"app-%d","password":"%s-%d","host":"db.example.com"}`, p.secret, rand.Text(), p.version)
		if err := w.sealed(below+"versions/"+name[:3]+"/"+name[3:], message(nil).bytes(1, []byte(data)).bytes(2, moment)); err != nil {
			return err
		}
	}
	return nil
}
