package main

import (
	"bufio"
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	wal "github.com/hashicorp/raft-wal"
	"github.com/hashicorp/raft-wal/metadb"

	"github.com/strongroom/strongroom/test/helpers/freeport"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// The limit of writes: hashicorp/raft with raft-wal and Pebble as they come, plain TCP between the processes, no encryption, no HTTP, no policy, no
// conditions; the writers are goroutines of the leader. Entries have the size that the server's have.

// roleRaft is a node of that.
const roleRaft = "raft"

// rawNode is what such a child is told.
type rawNode struct {
	Dir   string   `json:"dir"`
	Self  int      `json:"self"`
	Addrs []string `json:"addrs"` // of all nodes; the first one leads
}

// rawLoad has the leader write, and rawResult is what came of it.
type (
	rawLoad struct {
		Writers int           `json:"writers"`
		Size    int           `json:"size"` // bytes of an entry
		Warmup  time.Duration `json:"warmup_ns"`
		Length  time.Duration `json:"length_ns"`
	}
	rawResult struct {
		Rate  float64       `json:"writes_per_second"`
		All   int64         `json:"writes"` // with those of the warm-up
		CPU   time.Duration `json:"-"`      // of all nodes, for a write
		Error string        `json:"error,omitempty"`
	}
)

// serveRaft runs one node until in ends: it answers every load it reads.
func serveRaft(in io.Reader, out io.Writer) error {
	dec, enc := json.NewDecoder(bufio.NewReader(in)), json.NewEncoder(out)
	var n rawNode
	if err := dec.Decode(&n); err != nil {
		return err
	}
	r, closeAll, err := n.start()
	if err != nil {
		return err
	}
	defer closeAll()
	if err := enc.Encode(n.Self); err != nil {
		return err
	}
	for {
		var l rawLoad
		if err := dec.Decode(&l); err != nil {
			return nil // the parent has gone
		}
		res, err := l.run(r)
		if err != nil {
			res.Error = err.Error()
		}
		if err := enc.Encode(res); err != nil {
			return err
		}
	}
}

func (n rawNode) start() (*raft.Raft, func(), error) {
	logDir := filepath.Join(n.Dir, "log")
	if err := os.MkdirAll(logDir, 0o700); err != nil {
		return nil, nil, err
	}
	log, err := wal.Open(logDir, wal.WithSegmentSize(16<<20))
	if err != nil {
		return nil, nil, err
	}
	db, err := pebble.Open(filepath.Join(n.Dir, "state"), &pebble.Options{DisableWAL: true, MemTableSize: 8 << 20, Logger: quiet{}})
	if err != nil {
		return nil, nil, err
	}
	trans, err := raft.NewTCPTransport(n.Addrs[n.Self], nil, 3, 5*time.Second, io.Discard)
	if err != nil {
		return nil, nil, err
	}
	c := raft.DefaultConfig()
	c.LocalID, c.Logger = raft.ServerID(n.Addrs[n.Self]), hclog.NewNullLogger()
	c.MaxAppendEntries, c.BatchApplyCh = 256, true
	if n.Self == 0 {
		c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 300*time.Millisecond, 300*time.Millisecond, 200*time.Millisecond
	}
	r, err := raft.NewRaft(c, &pairs{db: db}, log, log, raft.NewDiscardSnapshotStore(), trans)
	if err != nil {
		return nil, nil, err
	}
	if n.Self == 0 {
		var all raft.Configuration
		for _, a := range n.Addrs {
			all.Servers = append(all.Servers, raft.Server{ID: raft.ServerID(a), Address: raft.ServerAddress(a)})
		}
		if err := r.BootstrapCluster(all).Error(); err != nil {
			return nil, nil, err
		}
	}
	return r, func() { r.Shutdown().Error(); db.Close(); log.Close() }, nil
}

// run writes with that many goroutines, each after the answer to its last.
func (l rawLoad) run(r *raft.Raft) (rawResult, error) {
	if err := poll.Wait(context.Background(), func(context.Context) error {
		if r.State() != raft.Leader {
			return errors.New("the first node does not lead")
		}
		return nil
	}); err != nil {
		return rawResult{}, err
	}
	var phase atomic.Int32
	var wrote, all atomic.Int64
	var failed atomic.Pointer[error]
	var done sync.WaitGroup
	for range l.Writers {
		done.Go(func() {
			entry := make([]byte, l.Size)
			rand.Read(entry)
			for phase.Load() != over {
				measured := phase.Load() == measuring
				if err := r.Apply(entry, 0).Error(); err != nil {
					failed.Store(&err)
					return
				}
				all.Add(1)
				if measured {
					wrote.Add(1)
				}
			}
		})
	}
	time.Sleep(l.Warmup)
	start := time.Now()
	phase.Store(measuring)
	time.Sleep(l.Length)
	n, elapsed := wrote.Load(), time.Since(start)
	phase.Store(over)
	done.Wait()
	if err := failed.Load(); err != nil {
		return rawResult{}, *err
	}
	return rawResult{Rate: float64(n) / elapsed.Seconds(), All: all.Load()}, nil
}

// pairs is the state machine: an entry becomes one pair, and the applied index goes with the batch.
type pairs struct{ db *pebble.DB }

// Apply implements raft.FSM.
func (p *pairs) Apply(l *raft.Log) any { return p.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM.
func (p *pairs) ApplyBatch(logs []*raft.Log) []any {
	b := p.db.NewBatch()
	defer b.Close()
	var last []byte
	for _, l := range logs {
		last = binary.BigEndian.AppendUint64(nil, l.Index)
		b.Set(append([]byte("d/"), last...), l.Data, nil)
	}
	b.Set([]byte("applied"), last, nil)
	out := make([]any, len(logs))
	if err := b.Commit(pebble.NoSync); err != nil {
		for i := range out {
			out[i] = err
		}
	}
	return out
}

// Snapshot implements raft.FSM.
func (*pairs) Snapshot() (raft.FSMSnapshot, error) { return nil, raft.ErrNothingNewToSnapshot }

// Restore implements raft.FSM.
func (*pairs) Restore(r io.ReadCloser) error { return r.Close() }

// quiet is a pebble.Logger.
type quiet struct{}

// Infof implements pebble.Logger.
func (quiet) Infof(string, ...any) {}

// Errorf implements pebble.Logger.
func (quiet) Errorf(string, ...any) {}

// Fatalf implements pebble.Logger.
func (quiet) Fatalf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }

// rawRaft measures that many nodes under dir.
func rawRaft(dir string, nodes int, l rawLoad) (rawResult, error) {
	var addrs []string
	for range nodes {
		port, release, err := freeport.Reserve()
		if err != nil {
			return rawResult{}, err
		}
		defer release()
		addrs = append(addrs, fmt.Sprint("127.0.0.1:", port))
	}
	var leader *child
	var pids []int
	for i := nodes - 1; i >= 0; i-- { // the leader last
		var hello int
		c, err := startTalking(roleRaft, rawNode{filepath.Join(dir, fmt.Sprint(i)), i, addrs}, &hello)
		if err != nil {
			return rawResult{}, err
		}
		defer c.stop()
		leader = c
		pids = append(pids, c.pid)
	}
	before, err := cpuTime(pids...)
	if err != nil {
		return rawResult{}, err
	}
	if err := json.NewEncoder(leader.in).Encode(l); err != nil {
		return rawResult{}, err
	}
	var res rawResult
	if err := json.NewDecoder(leader.out).Decode(&res); err != nil {
		return rawResult{}, err
	}
	if res.Error != "" {
		return rawResult{}, errors.New("raw Raft: " + res.Error)
	}
	after, err := cpuTime(pids...)
	res.CPU = (after - before) / time.Duration(max(1, res.All))
	return res, err
}

// entrySize is the length in bytes of an entry in the log of a stopped server.
func entrySize(dataDir string, index uint64) (int, error) {
	meta := &metadb.BoltMetaDB{}
	defer meta.Close() // closing the log does not release its lock
	w, err := wal.Open(filepath.Join(dataDir, "raft", "raft"), wal.WithMetaStore(meta))
	if err != nil {
		return 0, err
	}
	defer w.Close()
	var entry raft.Log
	err = w.GetLog(index, &entry)
	return len(entry.Data), err
}
