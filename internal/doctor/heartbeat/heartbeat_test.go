package heartbeat

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/doctor"
)

const (
	secret     = "5f0c1d7e-a-long-secret"
	pingURL    = "https://monitor.test/" + secret
	failureURL = pingURL + "/fail"
)

var bothURLs = Config{URL: pingURL, FailureURL: failureURL}

// conditions are what a test can change.
type conditions struct {
	findings    []doctor.Finding
	status      doctor.Status // "": ok
	standby     bool
	reportHangs bool
	hangingURL  string
	storageErr  error
}

func finding(severity doctor.Status, codes ...string) (c conditions) {
	c.status = severity
	for _, code := range codes {
		c.findings = append(c.findings, doctor.Finding{Code: code, Severity: severity, Message: "secret/payroll", Fix: "vault-0"})
	}
	return c
}

// simulation is the node and the monitor.
type simulation struct {
	t      *testing.T
	sender *Sender
	start  func()

	mu       sync.Mutex
	now      conditions
	received []string
	badSince time.Time
}

func simulate(t *testing.T, config Config, f func(*simulation)) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		s := &simulation{t: t}
		s.sender = New(func() Config { return config }, hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Trace}))
		s.sender.client.Transport = s

		var running sync.WaitGroup
		s.start = sync.OnceFunc(func() { running.Go(func() { s.sender.Run(t.Context(), s) }) })
		t.Cleanup(func() {
			running.Wait()
			if strings.Contains(log.String(), secret) {
				t.Errorf("the log has a URL: %s", &log)
			}
		})
		f(s)
	})
}

func (s *simulation) conditions() conditions {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now
}

func (s *simulation) IsActive() bool { return !s.conditions().standby }

func (s *simulation) Report(ctx context.Context, cached bool) (doctor.Report, error) {
	if !cached {
		s.t.Error("an uncached report costs bucket requests")
	}

	c := s.conditions()
	if c.reportHangs {
		<-ctx.Done()
		return doctor.Report{}, ctx.Err()
	}
	if c.status == "" {
		c.status = doctor.OK
	}
	return doctor.Report{Status: c.status, Checks: []doctor.Check{{Findings: c.findings}}}, nil
}

func (s *simulation) BadSince(context.Context) (time.Time, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.badSince, s.now.storageErr
}

func (s *simulation) SetBadSince(_ context.Context, since time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.now.storageErr == nil {
		s.badSince = since
	}
	return s.now.storageErr
}

func (s *simulation) RoundTrip(req *http.Request) (*http.Response, error) {
	if req.URL.String() == s.conditions().hangingURL {
		<-req.Context().Done()
		return nil, req.Context().Err()
	}

	message := "ping"
	if req.URL.String() == failureURL {
		body, _ := io.ReadAll(req.Body)
		message = strings.TrimPrefix(string(body), "Strongroom needs attention: ")
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	s.received = append(s.received, message)
	return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
}

// expect lets some intervals pass under c, and checks what the monitor received. It returns just before the next beat.
func (s *simulation) expect(c conditions, intervals time.Duration, want ...string) {
	s.t.Helper()
	s.mu.Lock()
	s.now = c
	s.received = nil
	s.mu.Unlock()

	s.start()
	time.Sleep(intervals*DefaultInterval - time.Millisecond)

	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.received, want) {
		s.t.Errorf("the monitor received %q, want %q", s.received, want)
	}
}

func (s *simulation) expectDeliveryError(want bool) {
	s.t.Helper()
	if status := s.sender.Status(); (status.DeliveryError != "") != want || strings.Contains(fmt.Sprint(status), secret) {
		s.t.Errorf("status: %+v", status)
	}
}

func TestFailureNeedsThreeBadReportsInARow(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		bad := finding(doctor.Warning, "b", "a", "b")
		s.expect(conditions{}, 2, "ping", "ping")
		s.expect(bad, 2)
		s.expect(conditions{}, 1, "ping")
		s.expect(bad, 2)
		s.expect(bad, 1, "a, b")
		s.expect(conditions{}, 1, "ping")
		s.expect(bad, 3, "a, b")
	})
}

func TestFailureRepeatsOnlyForNewsOrDaily(t *testing.T) {
	simulate(t, Config{FailureURL: failureURL}, func(s *simulation) {
		s.expect(conditions{}, 5)
		s.expect(finding(doctor.Warning, "a"), 10, "a")
		s.expect(finding(doctor.Warning, "a", "b"), 2, "a, b")
		s.expect(finding(doctor.Warning, "a"), 2)
		s.expect(finding(doctor.Warning, "a", "b"), 2)
		s.expect(finding(doctor.Critical, "a"), 2, "a")
		s.expect(finding(doctor.Critical, "a"), 288, "a")
	})
}

func TestLostFailureIsRetried(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		bad := finding(doctor.Critical, "a")
		bad.hangingURL = failureURL
		s.expect(bad, 5)
		s.expectDeliveryError(true)

		s.expect(finding(doctor.Critical, "a", doctor.HeartbeatFailing), 3, "a")
		s.expectDeliveryError(false)
	})
}

func TestOwnFindingsDoNotStopThePings(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		s.expect(conditions{hangingURL: pingURL}, 5, doctor.HeartbeatFailing)
		s.expectDeliveryError(true)

		s.expect(finding(doctor.Warning, doctor.HeartbeatFailing, doctor.HeartbeatMisconfigured), 3, "ping", "ping", "ping")
		s.expectDeliveryError(false)
	})
}

func TestRoleOfAnEarlierReleaseDoesNotStopThePings(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		s.expect(finding(doctor.Warning, doctor.AppsRoleUnlimited), 3, "ping", "ping", "ping")
		s.expect(finding(doctor.Critical, "a", doctor.AppsRoleUnlimited), 3, "a")
	})
}

func TestMissingReportIsAFailure(t *testing.T) {
	for _, c := range []conditions{{reportHangs: true}, {status: doctor.Unknown}} {
		simulate(t, bothURLs, func(s *simulation) { s.expect(c, 3, "not_checked") })
	}
}

func TestOnlyTheActiveNodeSends(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		s.expect(conditions{standby: true}, 4)
		s.expect(conditions{}, 1, "ping")
		s.expect(finding(doctor.Critical, "a"), 3, "a")
		s.expect(conditions{standby: true}, 1)
		s.expect(finding(doctor.Critical, "a"), 3, "a")
	})
}

func TestCriticalFindingNeedsTwoBadReports(t *testing.T) {
	for _, storageErr := range []error{nil, io.ErrClosedPipe} {
		simulate(t, bothURLs, func(s *simulation) {
			bad := finding(doctor.Critical, "a")
			bad.storageErr = storageErr
			s.expect(bad, 1)
			s.expect(bad, 1, "a")
		})
	}
}

// A standby forgets all that it knew, so it acts like another node.
func TestElectionsNeitherPostponeNorMultiplyAFailure(t *testing.T) {
	simulate(t, bothURLs, func(s *simulation) {
		s.start()
		leadFor := func(minutes int) (messages int) {
			for range minutes {
				for _, c := range []conditions{finding(doctor.Warning, "a"), {standby: true}} {
					s.mu.Lock()
					s.now = c
					s.mu.Unlock()
					time.Sleep(30 * time.Second)
				}
			}

			s.mu.Lock()
			defer s.mu.Unlock()
			return len(slices.DeleteFunc(slices.Clone(s.received), func(m string) bool { return m == "ping" }))
		}

		if got := []int{leadFor(9), leadFor(3), leadFor(7)}; !slices.Equal(got, []int{0, 1, 1}) {
			t.Errorf("messages after 9, 12 and 19 minutes: %v", got)
		}
	})
}

func TestMountedSecretChanges(t *testing.T) {
	dir := t.TempDir()
	mount := func(files map[string]string) {
		for _, name := range []string{"KEY", "PING", "FAILURE"} {
			os.Remove(filepath.Join(dir, name))
		}
		for name, content := range files {
			if err := os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600); err != nil {
				t.Error(err)
			}
		}
	}

	config := Config{URL: Source("file://" + dir + "/PING"), FailureURL: Source("file://" + dir + "/FAILURE"), Optional: true}
	simulate(t, config, func(s *simulation) {
		mount(map[string]string{"KEY": "", "..data": ""})
		s.expect(conditions{}, 1)

		mount(map[string]string{"KEY": "", "PING": pingURL})
		s.expect(conditions{}, 1, "ping")

		mount(map[string]string{"KEY": "", "PING": secret, "FAILURE": failureURL})
		s.expect(finding(doctor.Warning, doctor.HeartbeatMisconfigured), 3, doctor.HeartbeatMisconfigured)

		mount(nil)
		s.expect(finding(doctor.Critical, "deleted"), 3, "deleted")

		mount(map[string]string{"KEY": ""})
		s.expect(finding(doctor.Critical, "a"), 4)
	})
}
