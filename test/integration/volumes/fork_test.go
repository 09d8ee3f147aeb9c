//go:build faults

package volumes

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// restart starts the nodes together, and unseals them.
func (s *site) restart(nodes ...*cluster.Node) {
	for _, n := range nodes {
		s.must(n.Restart(s.t.Context()))
	}
	for _, n := range nodes {
		poll.Within(s.t, time.Minute, func() error { return s.Unseal(s.t.Context(), n) })
	}
}

// forkLastNode gives the third node a write that the others lack, and stops all nodes.
func (s *site) forkLastNode() {
	first, second, rival := s.Nodes[0], s.Nodes[1], s.Nodes[2]
	second.Kill()
	first.Kill()
	image := filepath.Join(s.t.TempDir(), "image")
	s.must(exec.Command("cp", "-a", first.Data, image).Run())

	s.restart(first)
	s.await(rival, "PUT", "secret/b", `{"k":"rival"}`, 204, "")
	s.await(rival, "GET", "secret/b", "", 200, "rival")
	s.must(rival.Terminate())
	first.Kill()

	s.must(os.RemoveAll(first.Data))
	s.must(exec.Command("cp", "-a", image, first.Data).Run())
	for range 3 { // with a later term, the first node wins an election against the rival
		s.restart(first, second)
		s.await(first, "PUT", "secret/b", `{"k":"majority"}`, 204, "")
		first.Kill()
		second.Kill()
	}
}

func (s *site) awaitDoctor(n *cluster.Node, texts ...string) {
	s.t.Helper()
	for _, text := range texts {
		poll.Within(s.t, time.Minute, func() error { return s.checkDoctor(n, text) })
	}
}

// The rival cannot save its copy, so its volume has the only one. No other fault may hide that.
func TestRivalWithABrokenVolume(t *testing.T) {
	s := newSite(t, 3, "")
	first, second, rival := s.Nodes[0], s.Nodes[1], s.Nodes[2]
	isForked := "Node " + rival.Name + " last showed a different history"
	s.forkLastNode()

	s.restart(first, rival)
	s.awaitDoctor(first, "[no_leader]", isForked)

	s.volumes[rival].Fill()
	s.restart(second)
	s.awaitDoctor(first, "[disk_space]", isForked)
	second.Kill()
	s.awaitDoctor(rival, "[no_leader]", "[disk_space]", isForked)
	s.want(rival, "GET", "sys/seal-status", "", 200, "the only copy of a write")

	// The next leader has never compared its history with the rival's.
	s.volumes[rival].Abort()
	s.restart(second)
	s.awaitDoctor(first, "[volume_unwritable]", isForked)
	s.await(first, "PUT", "sys/step-down", "", 204, "")
	s.await(second, "GET", "sys/health", "", 200, "")
	s.awaitDoctor(second, "[volume_unwritable]", isForked)

	rival.Kill()
	s.awaitDoctor(second, "[node_unreachable]", "[data_copy_saved]")
}
