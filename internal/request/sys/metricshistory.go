package sys

import (
	"context"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/history"
)

// MetricsHistoryPath is the route below sys/ for the cluster's last hour of metrics.
const MetricsHistoryPath = "metrics/history"

// HistoryFunc collects the histories of all nodes.
type HistoryFunc func(context.Context) history.Report

// metricsHistoryRoutes serve sys/metrics/history. It needs its own grant, and no listener setting makes it public:
// unlike sys/metrics, it names all members and sends a request to each.
func metricsHistoryRoutes(collect HistoryFunc) []engine.Route {
	return []engine.Route{{
		Path:    MetricsHistoryPath,
		Help:    "Read the cluster's metrics for the last hour: requests, latency, errors, leases and replication lag.",
		AnyNode: true,
		Answers: engine.Answers{engine.Read: history.Report{}},
		Read: func(ctx context.Context, _ *engine.Request) (*engine.Response, error) {
			if collect == nil {
				return nil, engine.Invalidf("this server keeps no history of its metrics")
			}
			return &engine.Response{Data: collect(ctx)}, nil
		},
	}}
}
