package checkup

import (
	"testing"

	"github.com/strongroom/strongroom/internal/doctor/heartbeat"
)

func TestNoHeartbeatInTrialOrDevelopment(t *testing.T) {
	for _, options := range []Options{{Trial: true}, {Dev: true}} {
		options.Heartbeat = heartbeat.New(func() heartbeat.Config {
			t.Fatalf("the heartbeat runs with %+v", options)
			return heartbeat.Config{}
		}, nil)
		New(Config{Options: options}).RunHeartbeat(t.Context())
	}
}
