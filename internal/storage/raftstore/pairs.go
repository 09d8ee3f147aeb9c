package raftstore

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"hash"
	"io"
)

// ReadPairs is like ScanStream, but pair must not be nil.
func ReadPairs(r io.Reader, pair func(key string, value []byte) error) error {
	p := newParser(func(key, stored []byte) error { return pair(string(key), stored[versionSize:]) })
	if _, err := io.Copy(p, r); err != nil {
		return err
	}
	return p.finish()
}

// StreamWriter builds a state stream for Restore from arbitrary pairs.
type StreamWriter struct {
	to    *bufio.Writer
	sum   hash.Hash
	head  []byte
	count uint64
}

// NewStreamWriter writes the stream's header.
func NewStreamWriter(w io.Writer) *StreamWriter {
	s := &StreamWriter{to: bufio.NewWriterSize(w, 256<<10), sum: sha256.New()}
	s.write(binary.BigEndian.AppendUint64([]byte(streamMagic), 0))
	return s
}

// write ignores errors, because bufio.Writer returns them again from Flush.
func (s *StreamWriter) write(b []byte) {
	s.sum.Write(b)
	_, _ = s.to.Write(b)
}

// Put adds a pair. Keys must ascend.
func (s *StreamWriter) Put(key string, value []byte) error {
	s.head = append(s.head[:0], recordPair)
	s.head = binary.AppendUvarint(s.head, uint64(len(key)))
	s.head = append(s.head, key...)
	s.head = binary.AppendUvarint(s.head, uint64(versionSize+len(value)))
	s.head = binary.BigEndian.AppendUint64(s.head, 1) // the value's version

	s.write(s.head)
	s.write(value)
	s.count++

	if _, err := s.to.Write(nil); err != nil { // returns any earlier write error
		return fmt.Errorf("raftstore: write the state: %w", err)
	}
	return nil
}

// Close finishes the stream. The underlying writer stays open.
func (s *StreamWriter) Close() error {
	s.write(binary.BigEndian.AppendUint64([]byte{recordEnd}, s.count))
	_, _ = s.to.Write(s.sum.Sum(nil))
	if err := s.to.Flush(); err != nil {
		return fmt.Errorf("raftstore: write the state: %w", err)
	}
	return nil
}
