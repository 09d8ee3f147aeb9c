//go:build faults

package volumes

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/observe/health"
	"github.com/strongroom/strongroom/internal/storage/raftstore"
	"github.com/strongroom/strongroom/test/helpers/apt"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// largeSecret exceeds what a leader still accepts while a disk is full.
var largeSecret = `{"k":"` + strings.Repeat("x", 300<<10) + `"}`

// forEachFault runs test with a volume that freezes, and with one that turns read-only.
func forEachFault(t *testing.T, test func(*testing.T, health.Kind)) {
	t.Parallel()
	for _, kind := range []health.Kind{health.DiskStalled, health.DiskReadOnly} {
		t.Run(string(kind), func(t *testing.T) { test(t, kind) })
	}
}

func (s *site) breakVolume(n *cluster.Node, kind health.Kind) {
	if kind == health.DiskStalled {
		s.volumes[n].Freeze()
	} else {
		s.volumes[n].Abort()
	}
}

// cure follows the runbook.
func (s *site) cure(kind health.Kind, nodes ...*cluster.Node) {
	for _, n := range nodes {
		if kind == health.DiskStalled {
			s.volumes[n].Thaw()
			continue
		}

		s.must(n.Terminate())
		s.volumes[n].Remount()
		s.must(n.Restart(s.t.Context()))
	}

	for _, n := range nodes {
		poll.Within(s.t, time.Minute, func() error { return s.Unseal(s.t.Context(), n) })
	}
	s.await(nodes[0], "GET", "secret/a", "", 200, `"k":"v"`)
	s.awaitHealthy()
}

func describe(n *cluster.Node, kind health.Kind) string {
	return "On node " + n.Name + ", " + kind.Problem()
}

func TestOneOfThreeCannotWrite(t *testing.T) {
	forEachFault(t, func(t *testing.T, kind health.Kind) {
		t.Parallel()
		for i, role := range []string{"active", "standby"} {
			t.Run(role, func(t *testing.T) {
				s := newSite(t, 3, "")
				broken, healthy := s.Nodes[i], s.Nodes[2]
				s.breakVolume(broken, kind)

				s.must(s.checkDoctor(healthy, describe(broken, kind))) // the first request of an idle cluster
				s.await(broken, "GET", "sys/health", "", 429, string(kind))
				s.want(broken, "GET", "sys/leader", "", 200, `"is_self":false`)
				s.want(broken, "GET", readiness, "", 200, "")
				s.want(broken, "PUT", "secret/b", `{"k":"new"}`, 204, "")
				s.want(broken, "GET", "secret/b", "", 200, "new")
				s.must(s.checkDoctor(broken, broken.Data))
				s.await(healthy, "GET", "sys/storage/raft/autopilot/state", "", 200, `{"healthy":false,"failure_tolerance":0`)

				s.await(healthy, "PUT", "sys/step-down", "", 204, "") // it cannot store the new term
				s.await(broken, "PUT", "secret/b", `{"k":"newer"}`, 204, "")
				s.cure(kind, broken)
			})
		}
	})
}

// An idle leader confirms its lease with a log entry before it starts the write. Raft needs no fsync for that, but without
// this one the write itself would meet the broken volume, and fail with an unknown outcome.
func TestFirstWriteAfterAPauseFailsOver(t *testing.T) {
	forEachFault(t, func(t *testing.T, kind health.Kind) {
		s := newSite(t, 3, "")
		active := s.Nodes[0]
		s.breakVolume(active, kind)
		broken := time.Now()
		poll.Until(t, "the lease has expired", func() bool { return time.Since(broken) > raftstore.Lease(0) })

		s.want(active, "PUT", "secret/b", `{"k":"new"}`, 204, "")
		s.want(s.Nodes[1], "GET", "secret/b", "", 200, "new")
	})
}

func TestRemovalNeedsVotersThatWrite(t *testing.T) {
	forEachFault(t, func(t *testing.T, kind health.Kind) {
		s := newSite(t, 3, "")
		active := s.Nodes[0]
		s.breakVolume(s.Nodes[1], kind)

		s.want(active, "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-2"}`, 503, "(vault-1: ")
		s.want(active, "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-1"}`, 204, "")
		s.want(active, "PUT", "secret/b", `{"k":"v"}`, 204, "")
	})
}

func TestDeadVoterIsRemovedBesideAFullDisk(t *testing.T) {
	s := newSite(t, 3, "")
	active, full := s.Nodes[0], s.Nodes[1]
	s.volumes[full].Fill()
	s.must(s.checkDoctor(active, "[disk_space]"))

	s.want(active, "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-2"}`, 503, "vault-1: the data disk is full")
	s.Nodes[2].Kill()
	s.await(active, "PUT", "secret/b", largeSecret, 503, "a disk is full")
	s.want(active, "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-2"}`, 204, "")
	s.want(active, "GET", "secret/a", "", 200, `"k":"v"`)
}

// As the second of two voters, it would block every large write.
func TestNodeWithAFullDiskGetsNoVote(t *testing.T) {
	s := newSite(t, 2, "")
	active, joiner := s.Nodes[0], s.Nodes[1]
	s.want(active, "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-1"}`, 204, "")
	joiner.Kill()
	s.must(os.RemoveAll(joiner.Data))
	s.must(os.Mkdir(joiner.Data, 0o700))
	s.must(joiner.Restart(t.Context()))
	s.volumes[joiner].FillExcept(36 << 20)

	s.must(s.Unseal(t.Context(), joiner))
	poll.Until(t, "the promotion is refused", func() bool { return strings.Contains(active.Tail(), "cannot become a voter yet: a disk is full") })
	s.want(active, "PUT", "secret/b", largeSecret, 204, "")

	s.volumes[joiner].Free()
	s.must(s.AwaitVoters(t.Context(), 2))
}

// majorities are the ways to break most nodes: those from the index first to last.
var majorities = map[string]struct{ nodes, first, last int }{
	"single server":      {1, 0, 0},
	"active and standby": {3, 0, 1},
	"both standbys":      {3, 1, 2},
	"all":                {3, 0, 2},
}

func TestMajorityCannotWrite(t *testing.T) {
	forEachFault(t, func(t *testing.T, kind health.Kind) {
		t.Parallel()
		for name, c := range majorities {
			t.Run(name, func(t *testing.T) {
				s := newSite(t, c.nodes, "")
				broken := s.Nodes[c.first : c.last+1]
				for _, n := range broken {
					s.breakVolume(n, kind)
				}

				s.must(s.checkDoctor(s.Nodes[0], "[volume_unwritable]"))
				for _, n := range s.Nodes {
					for _, b := range broken {
						s.await(n, "PUT", "secret/b", `{"k":"v"}`, 503, describe(b, kind))
					}
					s.must(s.checkDoctor(n, describe(broken[0], kind)))
					s.want(n, "GET", "sys/leader", "", 200, `"is_self":false`)
					if got := s.call(n, "GET", "sys/health", ""); got.status == 200 || strings.Contains(got.body, n.Data) {
						t.Errorf("%s is active, or reveals its directory: %+v", n.Name, got)
					}
				}

				for _, n := range broken {
					s.wantUnavailable(n)
				}
				s.cure(kind, broken...)
			})
		}
	})
}

func (s *site) wantUnavailable(n *cluster.Node) {
	s.await(n, "GET", readiness, "", 503, "")
	s.want(n, "GET", "sys/health?sealedcode=204", "", 204, "") // a liveness probe
	if got := s.call(n, "GET", readiness, ""); got.status != 503 || !got.closes {
		s.t.Errorf("%s is ready, or keeps the connection: %+v", n.Name, got)
	}
	if out, code := s.cli(n, "status"); code != 1 {
		s.t.Errorf("vault status exits with %d:\n%s", code, out)
	}
}

func TestHealthyStandbyNoticesThatMostCannotWrite(t *testing.T) {
	s := newSite(t, 5, "")
	for _, n := range s.Nodes[2:] {
		s.volumes[n].Abort()
	}

	s.await(s.Nodes[0], "PUT", "secret/b", `{"k":"v"}`, 503, health.DiskReadOnly.Problem())
	s.await(s.Nodes[1], "GET", "sys/health?standbyok=true", "", 474, "")
}

func TestFullVolumes(t *testing.T) {
	t.Parallel()
	for name, c := range majorities {
		t.Run(name, func(t *testing.T) {
			s := newSite(t, c.nodes, "")
			full := s.Nodes[c.first : c.last+1]
			for _, n := range full {
				s.volumes[n].Fill()
			}

			for _, n := range s.Nodes {
				s.await(n, "PUT", "secret/b", largeSecret, 503, "a disk is full")
				s.await(n, "GET", "secret/a", "", 200, `"k":"v"`)
				s.must(s.checkDoctor(n, "[disk_space]"))
			}

			for _, n := range full {
				s.volumes[n].Free()
			}
			s.awaitHealthy()
		})
	}
}

// allOnOneVolume is a server on an SD card.
const allOnOneVolume = `log_file = "VOLUME/logs/vault.log"
pid_file = "VOLUME/logs/pid"
audit "file" "main" { file_path = "VOLUME/logs/audit.log" }`

func TestLogsOnTheSameVolume(t *testing.T) {
	forEachFault(t, func(t *testing.T, kind health.Kind) {
		t.Parallel()
		for _, nodes := range []int{1, 3} {
			t.Run(strconv.Itoa(nodes), func(t *testing.T) {
				s := newSite(t, nodes, allOnOneVolume)
				n := s.Nodes[0]
				s.breakVolume(n, kind)

				s.must(s.checkDoctor(n, describe(n, kind)))
				s.want(n, "GET", "sys/leader", "", 200, `"is_self":false`)
				if nodes > 1 {
					s.await(n, "PUT", "secret/b", `{"k":"v"}`, 204, "")
				}
				s.cure(kind, n)
			})
		}
	})
}

func TestAuditFailureNamesTheVolume(t *testing.T) {
	s := newSite(t, 1, allOnOneVolume)
	n := s.Nodes[0]
	s.volumes[n].Abort()

	if got := s.call(n, "GET", "secret/a", ""); !strings.Contains(got.body, describe(n, health.DiskReadOnly)) {
		t.Errorf("got %+v", got)
	}
}

func TestSIGTERMWhileTheLogRetries(t *testing.T) {
	s := newSite(t, 1, "")
	n := s.Nodes[0]
	s.must(n.Restart(t.Context()))
	s.must(s.Unseal(t.Context(), n))
	s.await(n, "GET", "sys/health", "", 200, "")
	s.volumes[n].Abort()
	s.call(n, "PUT", "secret/b", `{"k":"v"}`)
	poll.Until(t, "the log retries", func() bool { return strings.Contains(n.Tail(), "waiting until the log is writable") })
	time.Sleep(6 * time.Second) // the first check of the files then waits for the log, and nothing shows that

	s.must(syscall.Kill(n.PID(), syscall.SIGTERM))
	poll.Until(t, "the server has exited", func() bool { return !n.Running() })
}

func TestSIGTERMOnAFrozenVolume(t *testing.T) {
	s := newSite(t, 3, allOnOneVolume)
	n := s.Nodes[0]
	s.volumes[n].Freeze()
	s.must(syscall.Kill(n.PID(), syscall.SIGTERM))

	poll.Until(t, "the server has exited", func() bool { return !hasLiveThread(n.PID()) })
	for _, addr := range []string{strings.TrimPrefix(n.Addr, "http://"), n.ClusterAddr} {
		if conn, err := net.Dial("tcp", addr); err == nil {
			conn.Close()
			t.Errorf("%s is still open", addr)
		}
	}
	s.await(s.Nodes[1], "GET", "secret/a", "", 200, `"k":"v"`)

	s.volumes[n].Thaw()
	n.Kill()
	s.must(n.Restart(t.Context()))
	s.cure(health.DiskStalled, n)
}

// hasLiveThread ignores threads that wait for the disk, because the kernel keeps those after an exit. Any thread can be one,
// including the main thread.
func hasLiveThread(pid int) bool {
	files, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", pid)) // the pattern is valid
	return slices.ContainsFunc(files, func(file string) bool {
		stat, err := os.ReadFile(file)
		return err == nil && !strings.Contains(string(stat), ") Z ") && !strings.Contains(string(stat), ") D ")
	})
}

func TestRestoreOnAFrozenVolume(t *testing.T) {
	const path = "sys/storage/raft/snapshot"
	s := newSite(t, 1, "")
	n := s.Nodes[0]
	snapshot := s.call(n, "GET", path, "").body
	s.want(n, "PUT", "secret/later", `{"k":"v"}`, 204, "")

	s.volumes[n].Freeze()
	s.want(n, "PUT", path, snapshot, 503, "nothing was done")
	s.cure(health.DiskStalled, n)

	// The volume freezes once the server asks for the body.
	conn, err := net.Dial("tcp", strings.TrimPrefix(n.Addr, "http://"))
	s.must(err)
	defer conn.Close()
	s.must(conn.SetDeadline(time.Now().Add(hangLimit)))
	fmt.Fprintf(conn, "PUT /v1/%s HTTP/1.1\r\nHost: a\r\nX-Vault-Token: %s\r\nContent-Length: %d\r\nExpect: 100-continue\r\n\r\n",
		path, s.Keys.Root, len(snapshot))
	_, err = conn.Read(make([]byte, 1))
	s.must(err)
	s.volumes[n].Freeze()
	fmt.Fprint(conn, snapshot)

	s.must(s.checkDoctor(n, "stalled"))
	if response, err := io.ReadAll(conn); !bytes.Contains(response, []byte("stalled during the transfer")) {
		t.Errorf("got %q, %v", response, err)
	}
	s.cure(health.DiskStalled, n)
	s.want(n, "GET", "secret/later", "", 200, "")
}

func TestStartOnAReadOnlyVolumeNamesTheCure(t *testing.T) {
	s := newSite(t, 1, "")
	n := s.Nodes[0]
	s.volumes[n].Abort()

	if err := n.Restart(t.Context()); err == nil || !strings.Contains(err.Error(), "delete the pod") {
		t.Error(err)
	}
}

func TestSlowDiskKeepsItsPlace(t *testing.T) {
	hasStrace := func() bool {
		_, err := exec.LookPath("strace")
		return err == nil
	}
	if err := apt.Install("strace", "", hasStrace); err != nil {
		t.Fatal(err)
	}

	for _, delay := range []time.Duration{50 * time.Millisecond, time.Second} {
		t.Run(delay.String(), func(t *testing.T) {
			s := newSite(t, 3, "")
			active := s.Nodes[0]
			for _, n := range s.Nodes {
				s.delaySyncs(n, delay)
			}

			for _, n := range s.Nodes {
				s.want(n, "PUT", "secret/b", `{"k":"v"}`, 204, "")
				s.want(n, "GET", "sys/doctor", "", 200, "so 1 can fail")
				s.want(active, "GET", "sys/health", "", 200, "")
			}

			for _, n := range s.Nodes {
				log, err := os.ReadFile(n.Log())
				s.must(err)
				if bytes.Contains(log, []byte("no longer active")) || bytes.Contains(log, []byte("has a fault")) {
					t.Errorf("%s has lost its place", n.Name)
				}
			}

			active.Kill()
			poll.Until(t, "a failover", func() bool { return s.call(s.Nodes[1], "PUT", "secret/b", `{"k":"v"}`).status == 204 })
			s.want(s.Nodes[1], "PUT", "sys/storage/raft/remove-peer", `{"server_id":"vault-0"}`, 204, "")
		})
	}
}

// delaySyncs returns once the node has had a slow sync.
func (s *site) delaySyncs(n *cluster.Node, delay time.Duration) {
	tracer, err := s.Run("strace-"+n.Name, exec.Command("strace", "-f", "-qq", "-p", strconv.Itoa(n.PID()),
		"-e", "signal=none", "-e", "trace=fsync,fdatasync", "-e", fmt.Sprint("inject=fsync,fdatasync:delay_exit=", delay.Microseconds())))
	s.must(err)
	s.t.Cleanup(tracer.Kill)

	poll.Until(s.t, "a sync is delayed", func() bool {
		s.want(n, "PUT", "secret/b", `{"k":"v"}`, 204, "")
		return strings.Contains(tracer.Tail(), "DELAYED")
	})
}
