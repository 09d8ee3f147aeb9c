package activetest

import (
	"bufio"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/observe/audit"
)

// Collector is an HTTP audit device that stores the records it receives.
type Collector struct {
	URL string

	mu      sync.Mutex
	rejects func(record string) bool // may be nil
	records []string
}

// ServeHTTP implements http.Handler.
func (c *Collector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()

	var lines []string
	s := bufio.NewScanner(r.Body)
	s.Buffer(nil, 64<<20)
	for s.Scan() {
		lines = append(lines, s.Text())
		if c.rejects != nil && c.rejects(s.Text()) {
			w.WriteHeader(http.StatusInsufficientStorage)
			return
		}
	}

	c.records = append(c.records, lines...)
}

// RejectRecords makes the device reject the records for which how returns true. With nil, it accepts all.
func (c *Collector) RejectRecords(how func(record string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.rejects = how
}

// DrainRecords returns what was recorded since the last call.
func (c *Collector) DrainRecords() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	records := c.records
	c.records = nil
	return records
}

// StartAudited is Start and SetUpFixtures, with a Collector as the only audit device.
func StartAudited(t testing.TB) (*Server, *Collector) {
	t.Helper()
	s := Start(t)

	c := &Collector{}
	device := httptest.NewServer(c)
	t.Cleanup(device.Close)
	c.URL = device.URL

	log, err := audit.Open(
		[]audit.Spec{{Path: "c", Type: "http", Options: map[string]string{"uri": c.URL}}},
		audit.Options{AllowAPI: true, Node: "node-1"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := log.Close(); err != nil {
			t.Error(err)
		}
	})

	s.Session.Close()
	s.Audit = log
	s.Reopen()
	s.SetUpFixtures()
	c.DrainRecords()
	return s, c
}
