package vaultstorage

import (
	"archive/tar"
	"bufio"
	"compress/gzip"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

var errChanged = fmt.Errorf("%w: the files changed while they were being read. Stop Vault or OpenBao first", ErrInUse)

// Stream returns the records as a Raft snapshot. Close the stream before the Dir.
//
// It reads the records twice, because the tar header needs their total size. The first pass finds damage before anything is sent.
// The second detects a server that is still writing to the file backend, and then fails before it sends the checksums.
func (d *Dir) Stream() (io.ReadCloser, error) {
	if !d.Initialized {
		return nil, damagedDir("it was never initialized, or its node never joined the cluster")
	}
	size, sum, err := d.writeState(io.Discard)
	if err != nil {
		return nil, err
	}

	r, w := io.Pipe()
	s := &stream{r, make(chan struct{})}
	go func() {
		defer close(s.done)
		w.CloseWithError(d.writeSnapshot(w, size, sum))
	}()
	return s, nil
}

// stream is the read end of a pipe. Close waits for the writing goroutine to exit.
type stream struct {
	*io.PipeReader
	done chan struct{}
}

func (s *stream) Close() error {
	err := s.PipeReader.Close()
	<-s.done
	return err
}

// writeState writes state.bin, and returns its size and checksum.
func (d *Dir) writeState(w io.Writer) (size int64, sum [sha256.Size]byte, err error) {
	hash := sha256.New()
	w = io.MultiWriter(w, hash)

	var entry, framed []byte
	err = d.backend.forEachRecord(func(key string, value []byte) error {
		entry = protowire.AppendTag(entry[:0], 1, protowire.BytesType)
		entry = protowire.AppendString(entry, key)
		entry = protowire.AppendTag(entry, 2, protowire.BytesType)
		entry = protowire.AppendBytes(entry, value)
		if len(entry) > maxRecord {
			return damagedDir("the record %q is larger than %d bytes", key, maxRecord)
		}

		framed = protowire.AppendBytes(framed[:0], entry)
		size += int64(len(framed))
		_, err := w.Write(framed)
		return err
	})
	return size, [sha256.Size]byte(hash.Sum(nil)), err
}

// writeSnapshot writes the archive. size and sum are the expected size and checksum of state.bin.
func (d *Dir) writeSnapshot(w io.Writer, size int64, sum [sha256.Size]byte) error {
	buffered := bufio.NewWriterSize(w, 64<<10)
	gz, _ := gzip.NewWriterLevel(buffered, gzip.NoCompression) // ciphertext does not compress; the level is valid, so this call cannot fail
	files := tar.NewWriter(gz)

	modified := d.Modified
	if modified.IsZero() {
		modified = time.Now()
	}
	begin := func(name string, size int64) error {
		return files.WriteHeader(&tar.Header{Name: name, Mode: 0o600, Size: size, ModTime: modified})
	}
	add := func(name string, content []byte) error {
		if err := begin(name, int64(len(content))); err != nil {
			return err
		}
		_, err := files.Write(content)
		return err
	}

	meta := fmt.Appendf(nil, `{"Version":1,"Index":%d,"Term":%d,"Size":%d}`, d.Last.Index, d.Last.Term, size)
	if err := add("meta.json", meta); err != nil {
		return err
	}

	if err := begin("state.bin", size); err != nil {
		return err
	}
	_, secondSum, err := d.writeState(files)
	if errors.Is(err, tar.ErrWriteTooLong) {
		return errChanged
	}
	if err != nil {
		return err
	}
	if secondSum != sum {
		return errChanged
	}

	if err := add("SHA256SUMS", fmt.Appendf(nil, "%x  meta.json\n%x  state.bin\n", sha256.Sum256(meta), sum)); err != nil {
		return err
	}
	return errors.Join(files.Close(), gz.Close(), buffered.Flush())
}
