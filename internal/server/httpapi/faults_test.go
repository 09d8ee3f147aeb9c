package httpapi_test

import (
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// faults controls one node's storage fault and its only audit device.
type faults struct {
	dataFull, auditFull, auditHangs atomic.Bool
	probes                          atomic.Int64 // test records
}

func (f *faults) Write(records []byte) (int, error) {
	f.probes.Add(int64(strings.Count(string(records), "sys/audit/test")))
	for f.auditHangs.Load() {
		time.Sleep(10 * time.Millisecond)
	}

	if f.auditFull.Load() {
		return 0, syscall.ENOSPC
	}
	if strings.Contains(string(records), "oversized") {
		return 0, syscall.EMSGSIZE
	}
	return len(records), nil
}

func (f *faults) storageFault(nodeID string) *health.Fault {
	if f.dataFull.Load() {
		return &health.Fault{Kind: health.DiskFull, NodeID: nodeID, Message: "the disk of /private/data is full"}
	}
	return nil
}

func threeWithFaults(t *testing.T) (peers []*peer, all []*faults, root string) {
	t.Helper()
	peers, _, root = three(t, func(c *node.Config) {
		f := &faults{}
		all = append(all, f)

		device := audit.Spec{Path: "main", Type: "file", Options: map[string]string{"file_path": "stdout"}}
		log, err := audit.Open([]audit.Spec{device}, audit.Options{Stdout: f})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() {
			f.auditHangs.Store(false)
			_ = log.Close()
		})

		c.Session.Audit = log
		c.StorageFault = func() *health.Fault { return f.storageFault(c.NodeID) }
	})
	peers[0].want(200, "", "PUT", "secret/data/a", root, `{"data":{"k":"v"}}`)
	return peers, all, root
}

// wantStableLeader fails if leader loses its term before it has probed other more often than a handover needs.
func wantStableLeader(t *testing.T, leader *peer, other *faults) {
	t.Helper()
	term, enough := leader.node.Member().Term(), other.probes.Load()+4

	poll.Until(t, "four probes", func() bool {
		if term == 0 || leader.node.Member().Term() != term {
			t.Fatal("leadership moved")
		}
		return other.probes.Load() >= enough
	})
}

func TestFaultyAuditMovesLeadershipOnce(t *testing.T) {
	t.Parallel()
	peers, faults, root := threeWithFaults(t)

	faults[0].auditFull.Store(true)
	faults[1].auditHangs.Store(true) // unnoticed, because the node is idle
	peers[0].want(500, "no audit device could record", "GET", "secret/data/a", root, "")
	poll.Until(t, "the healthy node is active", peers[2].isActive)
	peers[0].want(200, `"k":"v"`, "GET", "secret/data/a", root, "")

	faults[0].auditFull.Store(false)
	poll.Until(t, "the idle node is cured", func() bool { return peers[0].node.Fault() == nil })

	faults[2].auditFull.Store(true) // the failure follows the load
	peers[2].want(500, "", "GET", "secret/data/a", root, "")
	wantStableLeader(t, peers[2], faults[0])
}

func TestFaultOfOneRecordKeepsTheLeader(t *testing.T) {
	t.Parallel()
	peers, faults, root := threeWithFaults(t)
	session := peers[0].node.Session()

	poll.Until(t, "the leader has probed itself twice", func() bool {
		peers[0].want(500, "", "GET", "secret/data/oversized", root, "")
		poll.Until(t, "the device works", func() bool { return !session.IsAuditFailing() })
		return faults[0].probes.Load() >= 2
	})
	if faults[1].probes.Load() > 0 {
		t.Error("the leader looked for a successor")
	}
}

func TestFaultOfASharedDiskKeepsTheLeader(t *testing.T) {
	t.Parallel()
	peers, faults, root := threeWithFaults(t)
	faults[2].dataFull.Store(true)

	faults[0].dataFull.Store(true)
	poll.Until(t, "a standby passes one probe", func() bool { return faults[1].probes.Load() > 0 })
	faults[1].auditFull.Store(true)
	wantStableLeader(t, peers[0], faults[1])
	peers[0].want(200, `"k":"v"`, "GET", "secret/data/a", root, "")

	faults[2].dataFull.Store(false)
	poll.Until(t, "the node with space is active", peers[2].isActive)
}

func TestFaultyWinnerDoesNotBecomeActive(t *testing.T) {
	t.Parallel()
	peers, faults, _ := threeWithFaults(t)
	faults[1].dataFull.Store(true)
	m := peers[0].node.Member()
	term := m.Term()

	if err := m.HandOverTo(t.Context(), []string{"n1"}); err != nil {
		t.Fatal(err)
	}
	poll.Until(t, "a healthy node is active again", func() bool {
		p := active(peers)
		if p == peers[1] {
			t.Fatal("the node with the full disk is active")
		}
		return p != nil && p.node.Member().Term() > term
	})
}

func TestFaultyNodeIsTheLastChoice(t *testing.T) {
	t.Parallel()
	for name, leave := range map[string]func(p *peer, root string){
		"seal": func(p *peer, root string) { p.want(204, "", "PUT", "sys/seal", root, "") },
		"stop": func(p *peer, _ string) { p.node.HandOver() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			peers, faults, root := threeWithFaults(t)
			faults[1].dataFull.Store(true)
			term := peers[0].node.Member().Term()

			leave(peers[0], root)
			poll.Until(t, "the healthy node is active", peers[2].isActive)
			if got := peers[2].node.Member().Term(); got != term+1 {
				t.Errorf("it took %d elections", got-term)
			}

			peers[2].want(503, "no healthy node", "PUT", "sys/step-down", root, "")

			if err := peers[0].node.Unsealer.Seal(t.Context()); err != nil {
				t.Fatal(err)
			}
			leave(peers[2], root)
			poll.Until(t, "the faulty node is active", peers[1].isActive)
		})
	}
}
