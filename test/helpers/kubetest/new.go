package kubetest

import (
	"context"
	"testing"
	"time"
)

// New starts a control plane for one test, in the test's temporary folder, and
// stops it when the test is over. When the test failed, the ends of the
// components' logs go to its log.
//
// With -short it skips the test, so that make check never waits for Kubernetes.
func New(t testing.TB) *ControlPlane {
	t.Helper()
	SkipIfShort(t)
	cp, err := Start(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		running := cp.running
		cp.Stop()
		if t.Failed() {
			for _, p := range running {
				t.Logf("the end of the log of %s:\n%s", p.name, p.tail())
			}
		}
	})
	return cp
}

// SkipIfShort is for tests that share a control plane, and so cannot call [New].
func SkipIfShort(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("-short leaves out the tests that need Kubernetes")
	}
}

// NewCluster starts a cluster with nodes for one test, as [New] does a control
// plane. When the test failed, what [Cluster.Diagnose] finds goes to its log.
func NewCluster(t testing.TB, nodes int) *Cluster {
	t.Helper()
	return newCluster(t, nodes, 1)
}

// NewHACluster is [NewCluster] for a test that fails etcd.
func NewHACluster(t testing.TB, nodes int) HACluster {
	t.Helper()
	return HACluster{newCluster(t, nodes, nodes)}
}

func newCluster(t testing.TB, nodes, etcdMembers int) *Cluster {
	t.Helper()
	began := time.Now()
	c, err := startCluster(t.Context(), t.TempDir(), nodes, etcdMembers)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d nodes are ready after %v", nodes, time.Since(began).Round(time.Millisecond))
	t.Cleanup(func() {
		if t.Failed() {
			ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
			c.Diagnose(ctx, testLog{t})
			cancel()
		}
		began := time.Now()
		if err := c.Stop(); err != nil {
			t.Errorf("the cluster left something behind: %v", err)
		}
		t.Logf("it was stopped in %v", time.Since(began).Round(time.Millisecond))
	})
	return c
}

// testLog writes to a test's log.
type testLog struct{ t testing.TB }

func (l testLog) Write(text []byte) (int, error) {
	l.t.Logf("%s", text)
	return len(text), nil
}
