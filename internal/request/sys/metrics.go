package sys

import (
	"context"
	"net/http"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// metricsRoutes serve sys/metrics
// (https://developer.hashicorp.com/vault/api-docs/system/metrics): what the node
// that is asked tells of itself, the active one or not.
func metricsRoutes(r *metrics.Registry) []engine.Route {
	return []engine.Route{{
		Path: "metrics", Help: "Read the metrics of this node.", AnyNode: true, Answers: engine.Answers{engine.Read: engine.Bare{Data: metrics.Report{}}},
		Fields: []engine.Field{{Name: "format", Type: engine.String, Help: `"prometheus", or "" for JSON. Prometheus' Accept header also selects its format.`}},
		Read: func(_ context.Context, req *engine.Request) (*engine.Response, error) {
			return Metrics(r, metrics.Format(req.Data.String("format"), req.Header))
		},
	}}
}

// Metrics is what r tells in format. Listeners may be configured to give it to
// whoever asks, in every state of the node.
func Metrics(r *metrics.Registry, format string) (*engine.Response, error) {
	if r == nil {
		return nil, engine.Invalidf("this server does not collect metrics")
	}
	read, kind := r.JSON, "application/json"
	switch format {
	case "":
	case "prometheus":
		if r.Retention() == 0 {
			return nil, engine.Invalidf("prometheus is not enabled: in the configuration's telemetry block, set prometheus_retention_time to more than 0")
		}
		read, kind = r.Prometheus, metrics.PrometheusType
	default:
		return nil, engine.Invalidf("unknown metrics format %q: use \"prometheus\", or omit the format for JSON", format)
	}
	body, err := read()
	if err != nil {
		return nil, err
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: kind, Body: body}}, nil
}
