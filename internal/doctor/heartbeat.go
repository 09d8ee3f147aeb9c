package doctor

import (
	"time"

	"github.com/strongroom/strongroom/internal/base/timing"
)

// The codes of the findings about the heartbeat itself, which do not stop its pings.
const (
	HeartbeatFailing       = "heartbeat_failing"
	HeartbeatMisconfigured = "heartbeat_misconfigured"
)

// Heartbeat is the state of one node's heartbeat. It contains no part of a URL.
type Heartbeat struct {
	HasURL        bool      `json:"has_url"`
	HasFailureURL bool      `json:"has_failure_url"`
	ConfigError   string    `json:"config_error"`
	DeliveryError string    `json:"delivery_error"`
	PingedAt      time.Time `json:"pinged_at"`
}

func (m Member) heartbeat() *Heartbeat {
	if m.Local == nil {
		return nil
	}
	return m.Local.Heartbeat
}

func (f Facts) checkHeartbeat(c *Check) {
	active := f.active()
	h := active.heartbeat()
	if h == nil {
		return
	}

	if m, cause := f.findHeartbeatMistake(); cause != "" {
		c.add(Warning, "heartbeat_misconfigured", f.editHeartbeat(m),
			"The heartbeat of node %s is misconfigured: %s", m.ID, cause)
	}

	switch {
	case h.DeliveryError != "":
		fix := "# If the monitor is down or blocked, repair that, and the server retries. If the URL is wrong:\n" +
			f.editHeartbeat(active)
		c.add(Warning, "heartbeat_failing", fix, "The heartbeat was not delivered to its %s", h.DeliveryError)
	case !h.PingedAt.IsZero():
		c.Summary += " The monitor accepted a heartbeat " + timing.Describe(f.Now.Sub(h.PingedAt)) + " ago."
	case h.HasURL:
		c.Summary += " The heartbeat starts at its first report without findings."
	case h.HasFailureURL:
		c.Summary += " The heartbeat has only a failure URL, so it cannot report a dead cluster."
	}
}

// findHeartbeatMistake names only one node, because nodes usually share their configuration.
func (f Facts) findHeartbeatMistake() (_ Member, cause string) {
	var anyURL, anyFailureURL bool
	for _, m := range f.Members {
		h := m.heartbeat()
		if h == nil {
			continue
		}
		if h.ConfigError != "" {
			return m, h.ConfigError
		}

		anyURL = anyURL || h.HasURL
		anyFailureURL = anyFailureURL || h.HasFailureURL
	}

	for _, m := range f.Members {
		h := m.heartbeat()
		if h == nil || !m.Voter {
			continue
		}
		if h.HasURL != anyURL || h.HasFailureURL != anyFailureURL {
			return m, "it lacks a URL that another node has, and only the active node's URLs are used"
		}
	}
	return Member{}, ""
}

func (f Facts) editHeartbeat(m Member) string {
	c := f.commands()
	if c.recommended != "" {
		return "kubectl apply -f recovery-kit.yaml  " +
			"# after correcting HEARTBEAT_URL or HEARTBEAT_FAILURE_URL in its last Secret; the pods notice within two minutes"
	}
	return c.configure(m,
		"-f <VALUES_FILE>  # after correcting the heartbeat block in it\n"+c.restart(f.mayRestartEach(), Member{})+"  # each pod in turn",
		"ssh -t {node} sudoedit <CONFIG_FILE>  # or the file that its heartbeat block names\nssh {node} sudo systemctl reload strongroom")
}
