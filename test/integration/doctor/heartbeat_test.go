//go:build integration

package doctor_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/strongroom/strongroom/internal/doctor"
	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/poll"
	"github.com/strongroom/strongroom/test/helpers/s3test"
)

const monitorSecret = "5f0c1d7e-a-long-secret"

// monitor has one check, with Healthchecks' routes.
type monitor struct {
	url     string
	pings   atomic.Int64
	failure atomic.Value // the latest message
}

func newMonitor(t *testing.T) *monitor {
	m, mux := new(monitor), http.NewServeMux()
	mux.HandleFunc("GET /"+monitorSecret, func(http.ResponseWriter, *http.Request) { m.pings.Add(1) })
	mux.HandleFunc("POST /"+monitorSecret+"/fail", func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		m.failure.Store(string(body))
	})

	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	m.url = server.URL + "/" + monitorSecret
	return m
}

func (m *monitor) block() string {
	return fmt.Sprintf("heartbeat {\n url = %q\n failure_url = %q\n interval = 1\n}\n", m.url, m.url+"/fail")
}

func (m *monitor) awaitPing(s site) {
	s.t.Helper()
	s.passes(doctor.Nodes, doctor.Power, doctor.Backup, doctor.Access, doctor.Audit, doctor.Resources)

	before := m.pings.Load()
	poll.Until(s.t, "a ping, which needs a temporary directory on a disk with free space", func() bool { return m.pings.Load() > before })
}

func (m *monitor) awaitFailure(t *testing.T, code string) {
	t.Helper()
	onlyCodes := regexp.MustCompile(`^Strongroom needs attention: ([a-z_]+, )*` + code + `(, [a-z_]+)*$`)
	poll.Within(t, poll.Timeout, func() error {
		if message := fmt.Sprint(m.failure.Load()); !onlyCodes.MatchString(message) {
			return fmt.Errorf("want %s, got %q", code, message)
		}
		return nil
	})
}

func (s site) hidesMonitorURL() {
	s.t.Helper()
	script := "vault operator doctor || true; vault read -format=json sys/config/state/sanitized"
	for _, n := range s.Nodes {
		script += "; cat " + n.Log()
	}
	if out := s.sh(script); strings.Contains(out, monitorSecret) {
		s.t.Errorf("the URL is in:\n%s", out)
	}
}

// editHeartbeat runs a fix, with an editor that applies a sed script.
func (s site) editHeartbeat(fix, script string) {
	s.t.Helper()
	s.sh(fmt.Sprintf(`ssh() { [ "$1" != -t ] || shift; shift; "$@"; }
sudoedit() { sed -i %q "$1"; }
sudo() { [ "$*" = "systemctl reload strongroom" ]; kill -HUP %d; }
%s`, script, s.node.PID(), strings.ReplaceAll(fix, "<CONFIG_FILE>", s.node.Config)))
}

func TestHeartbeatFollowsTheBucket(t *testing.T) {
	t.Parallel()
	m, bucket, logs := newMonitor(t), s3test.New(t), t.TempDir()
	s := start(t, cluster.Options{Nodes: 3, Log: "trace", Node: func(i int) string {
		return strings.Replace(m.block(), monitorSecret, monitorSecret+"TYPO", 1) + fmt.Sprintf(`
audit "file" "main" { file_path = "%s/%d.log" }
enable_unauthenticated_access = ["generate-root"]
enable_multiseal = true
seal "static" { priority = 1, current_key_id = "1", current_key = %q }
seal "shamir" {}
`, logs, i, strings.Repeat("1f", 32))
	}})
	s.backUpTo(bucket.Access)

	fix := s.finds(doctor.Resources, doctor.Warning, "heartbeat_failing", "404").Fix
	s.hidesMonitorURL()
	for i := range s.Nodes {
		s.on(i).editHeartbeat(fix, "s/TYPO//")
	}
	m.awaitPing(s)

	// Nobody runs the doctor during the outage.
	outage := bucket.Inject(s3test.Fault{Action: s3test.Refuse})
	s.sh("vault secrets enable kv")
	m.awaitFailure(t, "backup_failing")
	pings := m.pings.Load()

	m.failure.Store("")
	s.sh("vault operator step-down")
	m.awaitFailure(t, "backup_failing")
	if extra := m.pings.Load() - pings; extra != 0 {
		t.Errorf("%d pings during the outage", extra)
	}

	outage.Release()
	s.sh("vault operator raft snapshot backup offsite")
	m.awaitPing(s)
	s.hidesMonitorURL()
}
