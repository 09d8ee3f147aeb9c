package raftstore

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"io"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/storage"
)

const (
	// markerPrefix and a random ID form a marker's key, which is never stored.
	markerPrefix   = "core/digest/"
	markerIDLength = 16

	// keptDigests lets a slow node find its marker among those of faster nodes.
	keptDigests = 4

	// Hashing pauses for hashPause after each hashSlice of work, so it takes about a tenth of one core.
	hashSlice = 5 * time.Millisecond
	hashPause = 45 * time.Millisecond
)

// Digest is the hash of a node's data at a marker. Nodes of different releases exchange it.
type Digest struct {
	Index  uint64 `json:"index"`
	Marker string `json:"marker"` // identifies the entry: an index can be used twice, after a volume was reverted
	Hash   string `json:"hash"`   // "" if the data could not be read
}

// WriteMarker commits an entry that changes no data, at which every node computes a Digest. It returns the entry's
// index, or the errors of Apply. The Watcher is not told, so a marker triggers no backup.
func (s *Store) WriteMarker(ctx context.Context) (uint64, error) {
	return s.proposals.propose(ctx, encodeMarker(rand.Text()[:markerIDLength]), nil)
}

// Digests returns this node's latest digests since Open, newest first, and whether it is computing another.
func (s *Store) Digests() (latest []Digest, hashing bool) {
	h := &s.home.hasher
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.digests), h.running
}

// RecordComparison records whether a member's digest equals own, this node's latest. That may decide between two histories.
func (s *Store) RecordComparison(id string, own Digest, isEqual bool) {
	s.raft.RecordComparison(raft.ServerID(id), own.Index, isEqual)
}

// encodeMarker returns an ordinary entry that deletes an absent key. The deletion makes every release store the
// applied index, and the check tells it that no listing changes.
func encodeMarker(id string) []byte {
	key := markerPrefix + id
	return encodeEntry(storage.Batch{Checks: []storage.Check{{Key: key}}, Writes: []storage.Write{{Key: key, Delete: true}}})
}

// decodeMarker returns the marker's ID, if entry is a marker.
func decodeMarker(entry []byte) (id string, ok bool) {
	const header = 3 // the version, the number of checks, and the length of the key
	const start = header + len(markerPrefix)
	const end = start + markerIDLength
	if len(entry) < end || string(entry[header:start]) != markerPrefix {
		return "", false
	}

	id = string(entry[start:end])
	return id, string(entry) == string(encodeMarker(id))
}

// hasher computes digests in the background, one at a time. If markers arrive faster, only the newest one waits,
// so it holds at most two Pebble snapshots, and all nodes end at the same marker.
type hasher struct {
	worker sync.WaitGroup

	mu         sync.Mutex
	next       *hashJob
	running    bool
	digests    []Digest // newest first
	generation int      // counts the calls of forget
}

type hashJob struct {
	digest     Digest
	stream     *stateReader
	generation int // of the hasher, when the job was queued
}

// beginDigest starts the digest of s, whose last committed entry must be the marker.
func (h *home) beginDigest(s *state, index uint64, marker string) error {
	s.acquire() // succeeds, because the caller holds s
	stream, err := openStateReader(s, &h.closing)
	if err != nil {
		return err
	}

	h.hasher.enqueue(&hashJob{digest: Digest{Index: index, Marker: marker}, stream: stream}, h.logger)
	return nil
}

func (h *hasher) enqueue(job *hashJob, logger hclog.Logger) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.next != nil {
		_ = h.next.stream.Close() // nothing was read from it
	}
	job.generation = h.generation
	h.next = job

	if !h.running {
		h.running = true
		h.worker.Go(func() { h.run(logger) })
	}
}

// run returns when no job waits. Jobs fail at once while the home is closing.
func (h *hasher) run(logger hclog.Logger) {
	for job := h.take(); job != nil; job = h.take() {
		hash, err := hashStream(job.stream)
		if errors.Is(err, storage.ErrClosed) {
			continue
		}
		if err != nil {
			logger.Error("cannot read this node's data to compare it with the other nodes'", "index", job.digest.Index, "error", err)
		}

		job.digest.Hash = hash
		h.record(job)
	}
}

// take returns the waiting job. After it returns nil, the worker must exit.
func (h *hasher) take() *hashJob {
	h.mu.Lock()
	defer h.mu.Unlock()

	job := h.next
	h.next = nil
	h.running = job != nil
	return job
}

func (h *hasher) record(job *hashJob) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if job.generation != h.generation {
		return
	}

	h.digests = slices.Insert(h.digests, 0, job.digest)
	h.digests = h.digests[:min(len(h.digests), keptDigests)]
}

// forget drops the digests of a history that this node gives up, including unfinished ones. Other nodes would see a mismatch,
// and save their data too.
func (h *hasher) forget() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.digests = nil
	h.generation++
}

// hashStream reads and closes stream, and returns its checksum. The stream is the same wherever Pebble keeps the
// pairs, and however they arrived.
func hashStream(stream *stateReader) (string, error) {
	stream.begin()
	resumed := time.Now()
	for stream.err == nil {
		if time.Since(resumed) > hashSlice {
			time.Sleep(hashPause)
			resumed = time.Now()
		}
		stream.buf.Reset() // only the checksum is needed
		stream.fill()
	}

	closeErr := stream.Close()
	if stream.err != io.EOF {
		return "", stream.err
	}
	if closeErr != nil {
		return "", closeErr
	}
	return hex.EncodeToString(stream.sum.Sum(nil)), nil
}
