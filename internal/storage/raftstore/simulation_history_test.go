package raftstore_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// register is the key that every write sets to the name of its own key.
const register = "register"

// history records what the nodes and clients of a run did, and checks Raft's guarantees against it.
type history struct {
	mu      sync.Mutex
	start   time.Time
	events  []event
	failure string // the first

	leaders  map[uint64]raft.ServerID // by term
	entries  map[entryID]entryContent
	observed map[string]uint64 // the version of each write that was acknowledged, or applied on some node
	rejected []string          // writes that certainly failed
	newest   uint64            // the highest version that a client has seen
}

// event is formatted only after a failure.
type event struct {
	at     time.Duration
	format string
	args   []any
}

type entryID struct{ index, term uint64 }

type entryContent struct {
	kind         raft.LogType
	data         string
	previousTerm uint64 // 0 if unknown
}

func newHistory() *history {
	return &history{
		start:    time.Now(),
		leaders:  map[uint64]raft.ServerID{},
		entries:  map[entryID]entryContent{},
		observed: map[string]uint64{},
	}
}

// forget keeps only the trace, because reverted disks lose writes, and use terms again.
func (h *history) forget() {
	h.mu.Lock()
	defer h.mu.Unlock()

	clear(h.leaders)
	clear(h.entries)
	clear(h.observed)
	h.newest = 0
}

func (h *history) trace(format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.events = append(h.events, event{time.Since(h.start), format, args})
}

func (h *history) fail(format string, args ...any) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failLocked(format, args...)
}

func (h *history) failLocked(format string, args ...any) {
	if h.failure == "" {
		h.failure = fmt.Sprintf(format, args...)
		h.events = append(h.events, event{time.Since(h.start), "FAILURE: " + format, args})
	}
}

// leads checks that a term has one leader.
func (h *history) leads(id raft.ServerID, term uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if other, ok := h.leaders[term]; ok && other != id {
		h.failLocked("two leaders: %s and %s both lead term %d", other, id, term)
	}
	h.leaders[term] = id
}

// stored checks log matching: an index and a term identify an entry, and the entry before it.
func (h *history) stored(id raft.ServerID, previousTerm uint64, entries []*raft.Log) {
	h.mu.Lock()
	defer h.mu.Unlock()

	for _, e := range entries {
		key := entryID{e.Index, e.Term}
		content := entryContent{e.Type, string(e.Data), previousTerm}
		previousTerm = e.Term

		other, ok := h.entries[key]
		if !ok || other.previousTerm == 0 {
			other.previousTerm = content.previousTerm
		}
		if content.previousTerm == 0 {
			content.previousTerm = other.previousTerm
		}

		if ok && other != content {
			h.failLocked("log matching: %s stores a second entry %d of term %d", id, e.Index, e.Term)
		}
		h.entries[key] = content
	}
}

// observe records that a write has taken effect on some node. served says that a client has seen it.
func (h *history) observe(key string, version uint64, served bool) {
	h.mu.Lock()
	defer h.mu.Unlock()

	if other, ok := h.observed[key]; ok && other != version {
		h.failLocked("write %s has the versions %d and %d", key, other, version)
	}
	h.observed[key] = version

	if served {
		h.newest = max(h.newest, version)
	}
}

func (h *history) refused(key string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rejected = append(h.rejected, key)
}

// newestVersion returns the oldest version that a linearizable read may return from now on.
func (h *history) newestVersion() uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.newest
}

// checkData checks the final data.
func (h *history) checkData(data map[string]storedValue) {
	h.mu.Lock()
	defer h.mu.Unlock()

	for key, version := range h.observed {
		if data[key] != (storedValue{key, version}) {
			h.failLocked("lost write: %s was acknowledged or applied as version %d, but the final data has %v", key, version, data[key])
		}
	}

	for _, key := range h.rejected {
		if _, ok := data[key]; ok {
			h.failLocked("write %s was refused, but is in the final data", key)
		}
	}
}

// report returns an error if the run has failed, and saves its trace.
func (h *history) report(seed uint64) error {
	h.mu.Lock()
	defer h.mu.Unlock()

	if h.failure == "" {
		return nil
	}

	var text strings.Builder
	for _, e := range h.events {
		fmt.Fprintf(&text, "%7.3f %s\n", e.at.Seconds(), fmt.Sprintf(e.format, e.args...))
	}

	path := filepath.Join(os.TempDir(), fmt.Sprintf("strongroom-simulation-%d.txt", seed))
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		return fmt.Errorf("seed %d: %s; cannot save the trace: %w", seed, h.failure, err)
	}
	return fmt.Errorf("seed %d: %s; the trace is in %s", seed, h.failure, path)
}
