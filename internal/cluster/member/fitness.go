package member

import (
	"context"
	"net/http"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/rpc"
)

// FitnessRoute is where a node tests whether it could take over, on the cluster port. The test writes an audit record,
// so it is not part of the PeerState, which is polled.
var FitnessRoute = rpc.Route[rpc.None, Fitness]{
	Method:  http.MethodPost,
	Path:    "/cluster/v1/fitness",
	Timeout: ProbeTimeout + candidateLimit,
}

// ProbeTimeout is how long a node waits for its audit devices in that test.
const ProbeTimeout = time.Second

// Fitness is the response of FitnessRoute. Its zero value means unknown, as for a sealed node.
type Fitness struct {
	Healthy bool   `json:"healthy"` // its storage works, and so does an audit device, if it has any
	Fault   string `json:"fault"`
	// LostCollector means that it recently gave up leadership because its audit collector failed.
	LostCollector bool `json:"lost_collector"`
}

// rank is lower for a better successor.
func (f Fitness) rank() int {
	switch {
	case f.Healthy:
		return 0
	case f.Fault == "":
		return 1
	}
	return 2
}

func (m *Member) fetchFitness(ctx context.Context, addr string) Fitness {
	f, err := FitnessRoute.Call(ctx, m, addr, rpc.None{})
	if err != nil {
		return Fitness{}
	}
	return f
}
