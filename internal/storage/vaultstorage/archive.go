package vaultstorage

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
	"strings"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/strongroom/strongroom/internal/base/tempfile"
)

// These limits bound the memory used to read a snapshot.
const (
	maxMetadataFile = 1 << 20  // maximum bytes in each archive file other than state.bin
	maxRecord       = 32 << 20 // maximum bytes in one record; Vault's default limit is 1 MiB
	maxKey          = 32 << 10
	maxEmptyKeys    = 1000 // maximum number of keys that have no value
)

// An index block ends when it reaches either of these limits.
const (
	blockRecords = 16
	blockBytes   = 16 << 10
)

// nativeSnapshotMagic is the start of state.bin in Strongroom's own snapshots.
const nativeSnapshotMagic = "SRSTATE"

func archiveError(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return damagedSnapshot("it is truncated")
	}
	return damagedSnapshot("%v", err)
}

var errNativeSnapshot = damagedSnapshot("it is a Strongroom snapshot; use 'vault operator raft snapshot restore'")

// errorTrackingReader remembers a read error, so that an I/O failure is not reported as a damaged snapshot.
type errorTrackingReader struct {
	reader io.Reader
	err    error
}

func (s *errorTrackingReader) Read(p []byte) (int, error) {
	n, err := s.reader.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}

// Open copies a snapshot from r to an unlinked file in dir ("" is the system's temporary directory), and verifies it.
// An invalid snapshot is ErrDamaged. Values stay encrypted on disk, and cannot be read until the snapshot is unsealed.
func Open(r io.Reader, dir string) (*Snapshot, error) {
	src := &errorTrackingReader{reader: r}
	s, err := openArchive(src, dir)
	if src.err != nil {
		err = fmt.Errorf("foreign: receive snapshot: %w", src.err)
	} else if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = damagedSnapshot("it is truncated")
	}

	if err != nil {
		if s != nil {
			s.Close()
		}
		return nil, err
	}
	return s, nil
}

// openArchive may return a Snapshot together with an error. The caller must then close it.
func openArchive(r io.Reader, dir string) (*Snapshot, error) {
	gz, err := gzip.NewReader(bufio.NewReaderSize(r, 64<<10))
	if err != nil {
		return nil, archiveError(err)
	}

	file, err := tempfile.Unlinked(dir, ".import-*")
	if err != nil {
		return nil, fmt.Errorf("foreign: receive snapshot: %w", err)
	}

	s := &Snapshot{file: file}
	sums, declared, err := s.readArchive(tar.NewReader(gz))
	if err != nil {
		return s, err
	}

	// Read to the end, so that gzip verifies its checksum.
	if _, err := io.Copy(io.Discard, io.LimitReader(gz, maxMetadataFile)); err != nil {
		return s, archiveError(err)
	}

	for _, name := range []string{"meta.json", "state.bin"} {
		if sums[name] == "" {
			return s, damagedSnapshot("%s is missing", name)
		}
		if declared[name] != sums[name] {
			return s, damagedSnapshot("the checksum of %s does not match", name)
		}
	}
	return s, nil
}

// readArchive returns the computed checksums of the archive's files, and those that SHA256SUMS declares.
func (s *Snapshot) readArchive(files *tar.Reader) (sums, declared map[string]string, err error) {
	sums, declared = map[string]string{}, map[string]string{}
	for {
		h, err := files.Next()
		if err == io.EOF {
			return sums, declared, nil
		}
		if err != nil {
			return nil, nil, archiveError(err)
		}
		if isDuplicate := sums[h.Name] != ""; isDuplicate || len(sums) > 8 {
			return nil, nil, damagedSnapshot("the archive contains too many files")
		}

		sum := sha256.New()
		if h.Name == "state.bin" {
			err = s.copyAndIndex(bufio.NewReaderSize(io.TeeReader(files, sum), 64<<10))
		} else {
			err = s.readMetadataFile(h, files, sum, declared)
		}
		if err != nil {
			return nil, nil, err
		}
		sums[h.Name] = hex.EncodeToString(sum.Sum(nil))
	}
}

// readMetadataFile reads any file other than state.bin.
func (s *Snapshot) readMetadataFile(h *tar.Header, files io.Reader, sum hash.Hash, declared map[string]string) error {
	if h.Size > maxMetadataFile {
		return damagedSnapshot("%q is too large (%d bytes)", h.Name, h.Size)
	}
	content, err := io.ReadAll(io.TeeReader(files, sum))
	if err != nil {
		return archiveError(err)
	}

	switch h.Name {
	case "meta.json":
		var meta struct {
			Version       int
			Configuration struct{ Servers []Server }
		}
		if err := json.Unmarshal(content, &meta); err != nil || meta.Version != 1 {
			return damagedSnapshot("meta.json has an unsupported format")
		}
		s.Members = meta.Configuration.Servers
	case "SHA256SUMS":
		for line := range strings.Lines(string(content)) {
			if sum, name, ok := strings.Cut(strings.TrimSpace(line), "  "); ok {
				declared[name] = sum
			}
		}
	}
	return nil
}

// copyAndIndex copies the records of state.bin to s.file, and indexes their offsets.
func (s *recordFile) copyAndIndex(state *bufio.Reader) error {
	if head, _ := state.Peek(len(nativeSnapshotMagic)); string(head) == nativeSnapshotMagic {
		return errNativeSnapshot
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
			return damagedSnapshot("it contains a record of %d bytes, but a record can have at most %d", size, maxRecord)
		}

		message, err = appendN(state, message[:0], int(size))
		if err != nil {
			return err
		}
		key, value, err := parseEntry(message)
		if err != nil {
			return err
		}
		if key <= last {
			return damagedSnapshot("its records are not in order")
		}
		last = key

		if len(value) == 0 {
			s.empty = append(s.empty, key)
			if len(s.empty) > maxEmptyKeys {
				return damagedRecord("more than %d records are empty, such as %s", maxEmptyKeys, key)
			}
			continue
		}

		s.indexRecord(key)
		head = binary.AppendUvarint(head[:0], uint64(len(key)))
		head = append(head, key...)
		head = binary.AppendUvarint(head, uint64(len(value)))

		_, _ = out.Write(head) // the later Flush reports any write error
		if _, err := out.Write(value); err != nil {
			return fmt.Errorf("foreign: receive snapshot: %w", err)
		}
		s.size += int64(len(head) + len(value))
	}

	s.readBits = make([]uint64, s.count/64+1)
	if err := out.Flush(); err != nil {
		return fmt.Errorf("foreign: receive snapshot: %w", err)
	}
	return nil
}

// indexRecord counts a record, and starts a new block if the current one is full.
func (s *recordFile) indexRecord(key string) {
	isFull := func(b block) bool { return s.count-b.first >= blockRecords || s.size-b.offset >= blockBytes }
	if len(s.blocks) == 0 || isFull(s.blocks[len(s.blocks)-1]) {
		s.blocks = append(s.blocks, block{key, s.size, s.count})
	}
	s.count++
}

// appendN appends n bytes from r to b. The buffer grows only as data arrives, so a false length cannot cause a large allocation.
func appendN(r io.Reader, b []byte, n int) ([]byte, error) {
	const step = 1 << 20
	for n > 0 {
		offset := len(b)
		part := min(n, step)
		for cap(b) < offset+part {
			b = append(b[:cap(b)], 0) // appending to a full slice grows it
		}
		b = b[:offset+part]

		if _, err := io.ReadFull(r, b[offset:]); err != nil {
			return b, io.ErrUnexpectedEOF
		}
		n -= part
	}
	return b, nil
}

// parseEntry parses a record of state.bin: a protobuf message with the key in field 1 and the value in field 2.
func parseEntry(b []byte) (key string, value []byte, err error) {
	for len(b) > 0 {
		number, wireType, n := protowire.ConsumeTag(b)
		if n < 0 {
			return "", nil, damagedSnapshot("a record is malformed")
		}
		b = b[n:]

		if isUnknown := wireType != protowire.BytesType || number > 2; isUnknown {
			n = protowire.ConsumeFieldValue(number, wireType, b)
			if n < 0 {
				return "", nil, damagedSnapshot("a record is malformed")
			}
			b = b[n:]
			continue
		}

		field, n := protowire.ConsumeBytes(b)
		if n < 0 {
			return "", nil, damagedSnapshot("a record is malformed")
		}
		b = b[n:]
		if number == 1 {
			key = string(field)
		} else {
			value = field
		}
	}

	if key == "" || len(key) > maxKey {
		return "", nil, damagedSnapshot("a record has an invalid key length (%d bytes)", len(key))
	}
	return key, value, nil
}

// cutRecord parses one record in the format that copyAndIndex writes.
func cutRecord(b []byte) (key, value, rest []byte) {
	key, rest = cutLengthPrefixed(b)
	value, rest = cutLengthPrefixed(rest)
	return key, value, rest
}

func cutLengthPrefixed(b []byte) (field, rest []byte) {
	size, start := binary.Uvarint(b)
	end := start + int(size)
	return b[start:end], b[end:]
}
