package raftfix

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const lease = 300 * time.Millisecond

// node is the real Raft with a disk in memory. Its ID is "n". A test plays its peers "a" and "b", under synctest.
type node struct {
	*Node
	t         *testing.T
	log       *testLog
	snapshots *testSnapshots
	fsm       *testFSM
	wire      *wire
}

// newNode starts a node that has nothing, and never starts an election by itself.
func newNode(t *testing.T) *node {
	n := &node{
		t:         t,
		log:       &testLog{InmemStore: raft.NewInmemStore()},
		snapshots: &testSnapshots{InmemSnapshotStore: raft.NewInmemSnapshotStore()},
	}
	n.start()
	t.Cleanup(n.stop)
	return n
}

func raftConfig(id raft.ServerID) *raft.Config {
	c := raft.DefaultConfig()
	c.LocalID = id
	c.Logger = hclog.NewNullLogger()
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = time.Hour, time.Hour, time.Hour
	c.TrailingLogs = 0
	return c
}

func (n *node) start() {
	n.t.Helper()
	_, inner := raft.NewInmemTransport("n")
	n.wire = &wire{InmemTransport: inner, requests: make(chan raft.RPC), votes: make(chan raft.RequestVoteRequest, 16)}
	n.fsm = &testFSM{}

	var err error
	n.Node, err = Start(Config{
		Raft:      raftConfig("n"),
		FSM:       n.fsm,
		State:     emptyState{},
		Log:       n.log,
		Snapshots: n.snapshots,
		Transport: n.wire,
		Lease:     lease,
		Unfit:     func() error { return nil },
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

func (n *node) stop() {
	if err := n.Shutdown().Error(); err != nil {
		n.t.Error(err)
	}
}

func (n *node) restart() {
	n.stop()
	n.start()
}

// post sends a request as raft.NetworkTransport would.
func (n *node) post(command any, body io.Reader) <-chan raft.RPCResponse {
	responses := make(chan raft.RPCResponse, 1)
	rpc := raft.RPC{Command: command, Reader: body, RespChan: responses}

	if req, ok := command.(*raft.AppendEntriesRequest); ok && lastIndex(req) == 0 && req.LeaderCommitIndex == 0 {
		go n.wire.heartbeat(rpc)
	} else {
		go func() { n.wire.requests <- rpc }()
	}

	synctest.Wait()
	return responses
}

// accepts sends a request, and reports whether it succeeded.
func (n *node) accepts(command any, body io.Reader) bool {
	r := <-n.post(command, body)
	synctest.Wait()
	if r.Error != nil {
		return false
	}

	switch resp := r.Response.(type) {
	case *raft.AppendEntriesResponse:
		return resp.Success
	case *raft.InstallSnapshotResponse:
		return resp.Success
	case *raft.RequestVoteResponse:
		return resp.Granted
	case *raft.RequestPreVoteResponse:
		return resp.Granted
	}
	return true
}

func (n *node) mustAccept(command any, body io.Reader) {
	n.t.Helper()
	if !n.accepts(command, body) {
		n.t.Fatalf("rejected %+v", command)
	}
}

// wantApplied checks the state machine. A command is its index and its term, such as "2@1".
func (n *node) wantApplied(want string) {
	n.t.Helper()
	if got := n.fsm.String(); got != want {
		n.t.Errorf("applied %q, want %q", got, want)
	}
}

func header(id string) raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(id), Addr: []byte(id)}
}

var members = raft.Configuration{Servers: []raft.Server{
	{ID: "a", Address: "a"},
	{ID: "b", Address: "b"},
	{ID: "n", Address: "n"},
	{ID: "nonvoter", Address: "nonvoter", Suffrage: raft.Nonvoter},
}}

// leader is a peer that leads a term. Its log has the members, and then commands.
type leader struct {
	id    string
	term  uint64
	terms []uint64 // of its entries, from index 1
}

func (l leader) termAt(index uint64) uint64 {
	if index == 0 {
		return 0
	}
	return l.terms[index-1]
}

func (l leader) heartbeat() *raft.AppendEntriesRequest { return l.append(0, 0, 0) }

// append returns a request with the entries after previous, up to last.
func (l leader) append(previous, last, commit uint64) *raft.AppendEntriesRequest {
	req := &raft.AppendEntriesRequest{
		RPCHeader:         header(l.id),
		Term:              l.term,
		PrevLogEntry:      previous,
		PrevLogTerm:       l.termAt(previous),
		LeaderCommitIndex: commit,
	}

	for index := previous + 1; index <= last; index++ {
		entry := &raft.Log{Index: index, Term: l.termAt(index), Data: fmt.Appendf(nil, "%d@%d", index, l.termAt(index))}
		if index == 1 {
			entry.Type, entry.Data = raft.LogConfiguration, raft.EncodeConfiguration(members)
		}
		req.Entries = append(req.Entries, entry)
	}
	return req
}

// snapshot returns a request with the state up to last.
func (l leader) snapshot(last uint64) (*raft.InstallSnapshotRequest, io.Reader) {
	var state testFSM
	state.ApplyBatch(l.append(0, last, 0).Entries)

	return &raft.InstallSnapshotRequest{
		RPCHeader:          header(l.id),
		SnapshotVersion:    raft.SnapshotVersionMax,
		Term:               l.term,
		LastLogIndex:       last,
		LastLogTerm:        l.termAt(last),
		Configuration:      raft.EncodeConfiguration(members),
		ConfigurationIndex: 1,
		Size:               int64(len(state.String())),
	}, strings.NewReader(state.String())
}

func voteRequest(candidate string, term uint64, last position) *raft.RequestVoteRequest {
	return &raft.RequestVoteRequest{RPCHeader: header(candidate), Term: term, LastLogIndex: last.index, LastLogTerm: last.term}
}

// wire is the node's transport. Nothing that the node sends arrives.
type wire struct {
	*raft.InmemTransport
	requests  chan raft.RPC
	heartbeat func(raft.RPC)
	votes     chan raft.RequestVoteRequest // that the node has sent
}

func (w *wire) Consumer() <-chan raft.RPC            { return w.requests }
func (w *wire) SetHeartbeatHandler(f func(raft.RPC)) { w.heartbeat = f }

func (w *wire) RequestVote(_ raft.ServerID, _ raft.ServerAddress, req *raft.RequestVoteRequest, _ *raft.RequestVoteResponse) error {
	w.votes <- *req
	return errors.New("unreachable")
}

// testLog refuses gaps, as raft-wal does.
type testLog struct {
	*raft.InmemStore
	before func(operation string) error // may be nil
}

func (l *testLog) hook(operation string) error {
	if l.before == nil {
		return nil
	}
	return l.before(operation)
}

func (l *testLog) StoreLogs(entries []*raft.Log) error {
	if err := l.hook("store"); err != nil {
		return err
	}

	if last, _ := l.LastIndex(); last > 0 && entries[0].Index != last+1 {
		return fmt.Errorf("entry %d does not follow entry %d", entries[0].Index, last)
	}
	return l.InmemStore.StoreLogs(entries)
}

func (l *testLog) DeleteRange(from, to uint64) error {
	if err := l.hook("delete"); err != nil {
		return err
	}
	return l.InmemStore.DeleteRange(from, to)
}

func (l *testLog) Set(key, value []byte) error {
	if err := l.hook(string(key)); err != nil {
		return err
	}
	return l.InmemStore.Set(key, value)
}

func (l *testLog) SetUint64(key []byte, value uint64) error {
	if err := l.hook(string(key)); err != nil {
		return err
	}
	return l.InmemStore.SetUint64(key, value)
}

type testSnapshots struct {
	*raft.InmemSnapshotStore
	offered  []byte
	received int
}

func (s *testSnapshots) Receive(r io.Reader) (Received, error) {
	s.received++
	data, err := io.ReadAll(r)
	return testReceived{s, data}, err
}

func (s *testSnapshots) Create(version raft.SnapshotVersion, index, term uint64, c raft.Configuration, cIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := s.InmemSnapshotStore.Create(version, index, term, c, cIndex, t)
	if err != nil {
		return nil, err
	}

	_, err = sink.Write(s.offered)
	return sink, err
}

func (s *testSnapshots) SetPeers(raft.SnapshotSink, []byte) {}

// emptyState is a State that starts empty, and is never damaged. The tests in raftstore have real ones.
type emptyState struct{ State }

func (emptyState) Applied() uint64 { return 0 }
func (emptyState) Save() error     { return nil }
func (emptyState) Report() Report  { return Report{} }

type testReceived struct {
	store *testSnapshots
	data  []byte
}

func (r testReceived) Applied() uint64        { return 0 }
func (r testReceived) ContradictsState() bool { return false }
func (r testReceived) Offer()                 { r.store.offered = r.data }
func (r testReceived) Discard()               { r.store.offered = nil }

// testFSM is the list of its commands.
type testFSM struct {
	mu       sync.Mutex
	commands []string
	persist  chan struct{} // if set, a snapshot waits for it
}

func (f *testFSM) String() string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return strings.Join(f.commands, " ")
}

func (f *testFSM) Apply(entry *raft.Log) any { return f.ApplyBatch([]*raft.Log{entry})[0] }

func (f *testFSM) ApplyBatch(entries []*raft.Log) []any {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, e := range entries {
		if e.Type == raft.LogCommand {
			f.commands = append(f.commands, string(e.Data))
		}
	}
	return make([]any, len(entries))
}

func (f *testFSM) Restore(r io.ReadCloser) error {
	data, err := io.ReadAll(r)

	f.mu.Lock()
	defer f.mu.Unlock()
	f.commands = slices.Collect(strings.FieldsSeq(string(data)))
	return err
}

func (f *testFSM) Snapshot() (raft.FSMSnapshot, error) {
	return testSnapshot{f.String(), f.persist}, nil
}

type testSnapshot struct {
	state string
	wait  chan struct{}
}

func (s testSnapshot) Persist(sink raft.SnapshotSink) error {
	if s.wait != nil {
		<-s.wait
	}

	_, err := io.Copy(sink, bytes.NewBufferString(s.state))
	return err
}

func (s testSnapshot) Release() {}
