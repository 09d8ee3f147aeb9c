package raftstore_test

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/strongroom/strongroom/internal/cluster"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// link is a transport whose states travel as the test says.
type link struct {
	raft.Transport
	sent   atomic.Int32
	pace   func(io.Reader) io.Reader // nil: a peer that takes nothing
	closed chan struct{}
	once   sync.Once
	lose   atomic.Bool // the answer to the next entries that a peer accepts
}

func (l *link) AppendEntries(id raft.ServerID, to raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	err := l.Transport.AppendEntries(id, to, args, resp)
	if err == nil && resp.Success && len(args.Entries) > 0 && l.lose.Swap(false) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func (l *link) InstallSnapshot(id raft.ServerID, to raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	l.sent.Add(1)
	if l.pace == nil {
		<-l.closed
		return io.ErrClosedPipe
	}
	return l.Transport.InstallSnapshot(id, to, args, resp, l.pace(data))
}

func (l *link) Close() error {
	l.once.Do(func() { close(l.closed) })
	return l.Transport.(raft.WithClose).Close()
}

// slowly passes a little, and the rest once there is enough.
type slowly struct {
	from   io.Reader
	enough <-chan struct{}
	begun  *atomic.Bool
}

func (s slowly) Read(b []byte) (int, error) {
	if s.begun.Swap(true) {
		<-s.enough
	}
	return s.from.Read(b)
}

const (
	logFile = raftstore.ShortSegment
	// blob makes a state of 2 MB: the transport gives one a time by its size.
	blob = 200 << 10
)

// overwrite makes the log longer and the state not. It tries again when a busy machine has kept the disk so long that the leader gave up.
func overwrite(t *testing.T, n *node, i int) {
	t.Helper()
	b := storage.Batch{Writes: []storage.Write{{Key: fmt.Sprint("blob/", i%10), Value: make([]byte, blob)}}}
	for err := n.Apply(t.Context(), b); err != nil; err = n.Apply(t.Context(), b) {
		if !lost(err) {
			t.Fatal(err)
		}
		leader(t, []*node{n})
	}
}

// pair is a leader with much state and a log of ten entries, and a new member.
func pair(t *testing.T, l *link) (leader, follower *node) {
	t.Helper()
	ca, err := cluster.NewCA()
	if err != nil {
		t.Fatal(err)
	}
	identity, err := ca.Issue("n1")
	if err != nil {
		t.Fatal(err)
	}
	leader = &node{t: t, id: "n1", dir: t.TempDir(), identity: identity, addr: "127.0.0.1:0"}
	t.Cleanup(leader.stop)
	if leader.port, err = cluster.Listen(cluster.Config{Listen: leader.addr, Identity: identity}); err != nil {
		t.Fatal(err)
	}
	l.Transport, l.closed = leader.port.Transport(nil), make(chan struct{})
	if leader.Store, err = raftstore.Open(raftstore.WithShortSegments(raftstore.Config{
		Dir: leader.dir, NodeID: leader.id, Transport: l, Heartbeat: heartbeat, TrailingLogs: 10,
	})); err != nil {
		t.Fatal(err)
	}
	if err := leader.Bootstrap(""); err != nil {
		t.Fatal(err)
	}
	for term := range leader.Leadership() {
		if term != 0 {
			break
		}
	}
	for i := range 6 * logFile / blob { // raft-wal drops only whole files
		overwrite(t, leader, i)
	}
	if err := leader.Snapshot(t.Context()); err != nil { // from here on the log is not enough
		t.Fatal(err)
	}
	follower = newNode(t, ca, "n2", 10)
	if err := leader.AddNonvoter(t.Context(), "n2", follower.addr); err != nil {
		t.Fatal(err)
	}
	return leader, follower
}

// The leader misses the answer to the first entries after a state. The follower goes on without another state.
func TestLostAnswerAfterAState(t *testing.T) {
	t.Parallel()
	l := &link{pace: func(r io.Reader) io.Reader { return r }}
	l.lose.Store(true)
	leader, follower := pair(t, l)
	for i := range 3 {
		overwrite(t, leader, i)
		same(t, leader, []*node{follower})
	}
	if l.sent.Load() != 1 || l.lose.Load() {
		t.Errorf("the state was sent %d times; an answer was lost: %v", l.sent.Load(), !l.lose.Load())
	}
}

// A follower that receives a state slowly, while clients write and the log is
// cut as it always is, needs it once; and nobody waits for it meanwhile.
func TestSlowFollowerNeedsOneState(t *testing.T) {
	t.Parallel()
	var begun atomic.Bool
	enough := make(chan struct{})
	l := &link{pace: func(r io.Reader) io.Reader { return slowly{r, enough, &begun} }}
	leader, follower := pair(t, l)
	poll.Until(t, "the state transfer to start", func() bool { return l.sent.Load() > 0 })
	const writes = 8 * logFile / blob // raft-wal drops only whole files
	for i := range writes {
		overwrite(t, leader, i)
		if i%10 == 0 {
			if err := leader.Snapshot(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	if l.sent.Load() != 1 || follower.Applied() != 0 {
		t.Fatalf("after %d writes the state was sent %d times, and the follower has applied %d", writes, l.sent.Load(), follower.Applied())
	}
	close(enough)
	ctx, cancel := context.WithTimeout(t.Context(), poll.Timeout)
	defer cancel()
	if err := follower.WaitApplied(ctx, leader.Applied()); err != nil {
		t.Fatal(err)
	}
	if n := l.sent.Load(); n != 1 {
		t.Errorf("the state was sent %d times", n)
	}
}

// behind is a proxy to a node, over a link that carries so many bytes a second towards it.
func behind(t *testing.T, addr string, rate int) (proxy string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var passing sync.WaitGroup
	over, end := context.WithCancel(context.Background())
	t.Cleanup(func() { end(); l.Close(); passing.Wait() })
	pass := func(to, from net.Conn, rate int) {
		defer to.Close()
		defer from.Close()
		const piece = 4 << 10
		for b := make([]byte, piece); ; {
			n, err := from.Read(b)
			if _, failed := to.Write(b[:n]); err != nil || failed != nil {
				return
			}
			if rate > 0 {
				time.Sleep(time.Duration(n) * time.Second / time.Duration(rate))
			}
		}
	}
	passing.Go(func() {
		for {
			from, err := l.Accept()
			if err != nil {
				return
			}
			_ = from.(*net.TCPConn).SetReadBuffer(32 << 10) // what waits here has not arrived
			to, err := net.Dial("tcp", addr)
			if err != nil {
				from.Close()
				continue
			}
			context.AfterFunc(over, func() { to.Close(); from.Close() })
			passing.Go(func() { pass(to, from, rate) })
			passing.Go(func() { pass(from, to, 0) })
		}
	})
	return l.Addr().String()
}

// A follower behind a slow link catches up with large entries, however many there are and however long one takes.
func TestCatchUpOverASlowLink(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ rate, entries, size int }{
		"many entries":       {2 << 20, 14, 900 << 10}, // 6 s in all
		"one that takes 8 s": {110 << 10, 1, 900 << 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			ca, err := cluster.NewCA()
			if err != nil {
				t.Fatal(err)
			}
			leader, follower := newNode(t, ca, "n1", 10_000), newNode(t, ca, "n2", 10_000)
			if err := leader.Bootstrap(leader.addr); err != nil {
				t.Fatal(err)
			}
			for i := range c.entries {
				onLeader(t, []*node{leader}, func(n *node) error {
					return n.Apply(t.Context(), storage.Batch{Writes: []storage.Write{{Key: fmt.Sprint("blob/", i), Value: make([]byte, c.size)}}})
				})
			}
			if err := leader.AddNonvoter(t.Context(), "n2", behind(t, follower.addr, c.rate)); err != nil {
				t.Fatal(err)
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*limit)
			defer cancel()
			if err := follower.WaitApplied(ctx, leader.Applied()); err != nil {
				t.Fatalf("it has %d of %d: %v", follower.Applied(), leader.Applied(), err)
			}
		})
	}
}

// A leader that sends a state to a peer which takes nothing can be closed.
func TestCloseWhileSending(t *testing.T) {
	t.Parallel()
	l := &link{}
	leader, _ := pair(t, l)
	poll.Until(t, "the state transfer to start", func() bool { return l.sent.Load() > 0 })
	done := make(chan error, 1)
	go func() { done <- leader.Close() }()
	select {
	case err := <-done:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(limit):
		t.Fatal("Close waits for the peer")
	}
	leader.Store = nil
}
