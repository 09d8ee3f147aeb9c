package raftstore_test

import (
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/storage/raftstore"
)

// withHiddenFork is like withShortTimeline, but all timelines match the leader's. short needs a snapshot, and good is down.
func withHiddenFork(t *testing.T, test shortTimelineTest) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		odd.stopWithoutTimeline(t)
		odd.upgrade(t)
		s.mustLead(t, odd)
		s.writeAndPurge(t)
		good.stop()

		test(t, s, odd, good, short)
	})
}

func (n *simNode) stopWithoutTimeline(t *testing.T) {
	noError(t, raftstore.PurgeLog(n.running.Load().store))
	n.stop()
	noError(t, raftstore.DropTimeline(n.disk))
}

// writeAndPurge makes every node that is down need a snapshot.
func (s *simulation) writeAndPurge(t *testing.T) {
	for range 5 {
		s.awaitLeader(t) // writes
	}
	noError(t, raftstore.PurgeLog(s.leader().store))
}

func TestTimelinesDoNotDecideAHiddenFork(t *testing.T) {
	withHiddenFork(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		short.upgrade(t)
		time.Sleep(time.Minute)
		wantMajorityWrite(t, short)

		good.upgrade(t)
		time.Sleep(time.Minute)
		wantMajorityWrite(t, short)
	})
}

// The leader gives up on each transfer, and so has sent the next before the first is refused.
func TestSlowSnapshotsDoNotDecideAHiddenFork(t *testing.T) {
	withHiddenFork(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		s.network.snapshotDelay.Store(int64(3 * requestTimeout))
		short.upgrade(t)
		time.Sleep(time.Minute)
		wantMajorityWrite(t, short)
	})
}

// The follower forgets the fork, and confirms the leader's timeline again.
func TestHiddenForkOutlastsTheFollowersRestart(t *testing.T) {
	withHiddenFork(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		short.upgrade(t)
		s.network.snapshotDelay.Store(int64(time.Hour))
		short.upgrade(t)

		leader := odd.running.Load().store
		if !leader.IsHistoryDisputed() {
			t.Errorf("%s would let a new voter decide between the histories", odd.id)
		}
		if !leader.IsForkedFollower(string(short.id)) {
			t.Errorf("the doctor would not report %s", short.id)
		}
	})
}

func TestMajorityReplacesAHiddenFork(t *testing.T) {
	withShortTimeline(t, func(t *testing.T, s *simulation, odd, good, short *simNode) {
		odd.stopWithoutTimeline(t)
		short.upgrade(t)
		good.upgrade(t)
		s.writeAndPurge(t)

		odd.upgrade(t)
		s.compareHashes(t)

		wantMajorityWrite(t, odd)
		if !odd.running.Load().store.HasSavedData() {
			t.Errorf("%s has saved no copy", odd.id)
		}
		noError(t, s.converge())
	})
}
