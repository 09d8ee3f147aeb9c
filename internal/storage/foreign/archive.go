package foreign

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
)

// Limits of what is read into memory at once.
const (
	maxSmall  = 1 << 20  // bytes of each file beside the state
	maxRecord = 32 << 20 // bytes of one record; Vault takes 1 MiB unless told otherwise
	maxKey    = 32 << 10
	maxEmpty  = 1000 // keys without a value
)

// A block of the index ends after so many records or bytes.
const (
	blockRecords = 16
	blockBytes   = 16 << 10
)

// ours is how the state of this server's own snapshots begins.
const ours = "SRSTATE"

// damagedBy is what gzip and tar say of the bytes.
func damagedBy(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return damaged("it is cut short")
	}
	return damaged("%v", err)
}

var errOurs = damaged("Strongroom made it: use 'vault operator raft snapshot restore'")

// source remembers its own failure, so that it is not taken for damage.
type source struct {
	from io.Reader
	err  error
}

func (s *source) Read(p []byte) (int, error) {
	n, err := s.from.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// Open receives a snapshot from r into a file without a name in dir ("": the
// system's folder), and checks all of it. What is wrong with it is an ErrDamaged.
// Its values stay encrypted, on the disk too, until Unseal.
func Open(r io.Reader, dir string) (*Snapshot, error) {
	from := &source{from: r}
	s, err := open(from, dir)
	switch {
	case from.err != nil:
		err = fmt.Errorf("foreign: receive a snapshot: %w", from.err)
	case err != nil && (errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)):
		err = damaged("it is cut short")
	}
	if err != nil && s != nil {
		s.Close()
		s = nil
	}
	return s, err
}

func open(r io.Reader, dir string) (*Snapshot, error) {
	gz, err := gzip.NewReader(bufio.NewReaderSize(r, 64<<10))
	if err != nil {
		return nil, damagedBy(err)
	}
	file, err := os.CreateTemp(dir, ".import-*") // mode 0600
	if err != nil {
		return nil, fmt.Errorf("foreign: receive a snapshot: %w", err)
	}
	s := &Snapshot{recordFile: recordFile{file: file}}
	if err := os.Remove(file.Name()); err != nil {
		return s, fmt.Errorf("foreign: receive a snapshot: %w", err)
	}
	sums, stated, err := s.receive(tar.NewReader(gz))
	if err != nil {
		return s, err
	}
	if _, err := io.Copy(io.Discard, io.LimitReader(gz, maxSmall)); err != nil { // the compression's own checksum ends the file
		return s, damagedBy(err)
	}
	for _, name := range []string{"meta.json", "state.bin"} {
		if sums[name] == "" {
			return s, damaged("%s is missing", name)
		}
		if stated[name] != sums[name] {
			return s, damaged("the checksum of %s does not match", name)
		}
	}
	return s, nil
}

// receive reads the files of the archive, and returns their checksums and those that it states.
func (s *Snapshot) receive(files *tar.Reader) (sums, stated map[string]string, err error) {
	sums, stated = map[string]string{}, map[string]string{}
	for {
		h, err := files.Next()
		if err == io.EOF {
			return sums, stated, nil
		}
		if err != nil {
			return nil, nil, damagedBy(err)
		}
		if sums[h.Name] != "" || len(sums) > 8 {
			return nil, nil, damaged("it holds more files than it should")
		}
		sum := sha256.New()
		if h.Name == "state.bin" {
			err = s.index(bufio.NewReaderSize(io.TeeReader(files, sum), 64<<10))
		} else {
			err = s.small(h, files, sum, stated)
		}
		if err != nil {
			return nil, nil, err
		}
		sums[h.Name] = hex.EncodeToString(sum.Sum(nil))
	}
}

// small reads a file that is not the state.
func (s *Snapshot) small(h *tar.Header, files io.Reader, sum hash.Hash, stated map[string]string) error {
	if h.Size > maxSmall {
		return damaged("%q has %d bytes", h.Name, h.Size)
	}
	text, err := io.ReadAll(io.TeeReader(files, sum))
	if err != nil {
		return damagedBy(err)
	}
	switch h.Name {
	case "meta.json":
		var meta struct{ Version int }
		if err := json.Unmarshal(text, &meta); err != nil || meta.Version != 1 {
			return damaged("meta.json is of another format")
		}
		s.Taken = h.ModTime
	case "SHA256SUMS":
		for line := range strings.Lines(string(text)) {
			if sum, name, ok := strings.Cut(strings.TrimSpace(line), "  "); ok {
				stated[name] = sum
			}
		}
	}
	return nil
}

// index copies the records of the state into the file, and notes where they are.
func (s *recordFile) index(state *bufio.Reader) error {
	if head, _ := state.Peek(len(ours)); string(head) == ours {
		return errOurs
	}
	out := bufio.NewWriterSize(s.file, 256<<10)
	var message, head []byte
	last := ""
	for {
		size, err := binary.ReadUvarint(state)
		if err == io.EOF {
			break
		}
		if err != nil {
			return err
		}
		if size > maxRecord {
			return damaged("a record of %d bytes is in it; at most %d are read", size, maxRecord)
		}
		if message, err = readAll(state, message[:0], int(size)); err != nil {
			return err
		}
		key, value, err := parseEntry(message)
		if err != nil {
			return err
		}
		if key <= last {
			return damaged("its records are not in order")
		}
		last = key
		if len(value) == 0 {
			if s.empty = append(s.empty, key); len(s.empty) > maxEmpty {
				return damagedRecord("over %d records are empty, such as %s", maxEmpty, key)
			}
			continue
		}
		s.note(key)
		head = binary.AppendUvarint(head[:0], uint64(len(key)))
		head = append(head, key...)
		head = binary.AppendUvarint(head, uint64(len(value)))
		_, _ = out.Write(head) // Flush tells
		if _, err := out.Write(value); err != nil {
			return fmt.Errorf("foreign: receive a snapshot: %w", err)
		}
		s.size += int64(len(head) + len(value))
	}
	s.seen = make([]uint64, s.count/64+1)
	if err := out.Flush(); err != nil {
		return fmt.Errorf("foreign: receive a snapshot: %w", err)
	}
	return nil
}

// note counts a record, and begins a block with it if that is due.
func (s *recordFile) note(key string) {
	if n := len(s.blocks); n == 0 || s.count-s.blocks[n-1].first >= blockRecords || s.size-s.blocks[n-1].offset >= blockBytes {
		s.blocks = append(s.blocks, block{key, s.size, s.count})
	}
	s.count++
}

// readAll appends n bytes of r to b, which grows with what is there and not with what is promised.
func readAll(r io.Reader, b []byte, n int) ([]byte, error) {
	const step = 1 << 20
	for n > 0 {
		at, part := len(b), min(n, step)
		for cap(b) < at+part {
			b = append(b[:cap(b)], 0)
		}
		b = b[:at+part]
		if _, err := io.ReadFull(r, b[at:]); err != nil {
			return b, io.ErrUnexpectedEOF
		}
		n -= part
	}
	return b, nil
}

// parseEntry reads a record of the state: a message of Protocol Buffers with the key as field 1 and the value as field 2.
func parseEntry(b []byte) (key string, value []byte, err error) {
	for len(b) > 0 {
		number, kind, n := protowire.ConsumeTag(b)
		if n < 0 {
			return "", nil, damaged("a record is malformed")
		}
		b = b[n:]
		if kind != protowire.BytesType || number > 2 {
			if n = protowire.ConsumeFieldValue(number, kind, b); n < 0 {
				return "", nil, damaged("a record is malformed")
			}
			b = b[n:]
			continue
		}
		field, n := protowire.ConsumeBytes(b)
		if n < 0 {
			return "", nil, damaged("a record is malformed")
		}
		b = b[n:]
		if number == 1 {
			key = string(field)
		} else {
			value = field
		}
	}
	if key == "" || len(key) > maxKey {
		return "", nil, damaged("a record has a key of %d bytes", len(key))
	}
	return key, value, nil
}

// cutPair reads a record as index has written it.
func cutPair(b []byte) (key, value, rest []byte) {
	size, n := binary.Uvarint(b)
	key, b = b[n:n+int(size)], b[n+int(size):]
	size, n = binary.Uvarint(b)
	return key, b[n : n+int(size)], b[n+int(size):]
}
