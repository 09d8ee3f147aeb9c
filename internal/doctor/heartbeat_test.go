package doctor

import "testing"

func TestHeartbeatFindings(t *testing.T) {
	off, on, invalid := &Heartbeat{}, &Heartbeat{HasURL: true}, &Heartbeat{ConfigError: "typo"}
	for nodes, want := range map[[3]*Heartbeat]string{
		{off, off, off}:             "",
		{on, on, nil}:               "",
		{on, on, off}:               "warning " + HeartbeatMisconfigured,
		{off, on, on}:               "warning " + HeartbeatMisconfigured,
		{on, on, invalid}:           "warning " + HeartbeatMisconfigured,
		{invalid, invalid, invalid}: "warning " + HeartbeatMisconfigured,

		{{HasURL: true, DeliveryError: "404"}, on, on}: "warning " + HeartbeatFailing,
	} {
		f := healthy(3)
		for i, h := range nodes {
			f.Members[i].Local.Heartbeat = h
		}
		if got := codes(Evaluate(f)); got != want {
			t.Errorf("%v, %v, %v: got %q, want %q", nodes[0], nodes[1], nodes[2], got, want)
		}
	}
}
