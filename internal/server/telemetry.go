package server

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	gometrics "github.com/hashicorp/go-metrics/compat" // the package that Raft reports to

	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// measure makes the server's registry, and has the Raft library write its own
// metrics there: its documentation calls them raft.apply, raft.commitTime and so on.
func measure(o metrics.Options) *metrics.Registry {
	r := metrics.New(o)
	c := gometrics.DefaultConfig("")
	c.EnableHostname, c.EnableRuntimeMetrics = false, false
	gometrics.NewGlobal(c, library{r}) // it fails on filters only, and there are none
	return r
}

// pushMetrics sends r's metrics to the StatsD sinks until stop is called.
func pushMetrics(r *metrics.Registry, logger hclog.Logger) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var done sync.WaitGroup
	done.Go(func() { r.Push(ctx, func(err error) { logger.Warn("metrics are being dropped", "error", err) }) })
	return func() {
		cancel()
		done.Wait()
	}
}

// library is a gometrics.MetricSink.
type library struct{ r *metrics.Registry }

func dotted(key []string) string { return strings.Join(key, ".") }

func toLabels(labels []gometrics.Label) []metrics.Label {
	var out []metrics.Label
	for _, l := range labels {
		out = append(out, metrics.Label{Name: l.Name, Value: l.Value})
	}
	return out
}

// SetGauge implements gometrics.MetricSink.
func (l library) SetGauge(key []string, v float32) { l.SetGaugeWithLabels(key, v, nil) }

// SetGaugeWithLabels implements gometrics.MetricSink.
func (l library) SetGaugeWithLabels(key []string, v float32, labels []gometrics.Label) {
	l.r.Gauge(dotted(key), float64(v), toLabels(labels)...)
}

// EmitKey implements gometrics.MetricSink.
func (library) EmitKey([]string, float32) {}

// IncrCounter implements gometrics.MetricSink.
func (l library) IncrCounter(key []string, v float32) { l.IncrCounterWithLabels(key, v, nil) }

// IncrCounterWithLabels implements gometrics.MetricSink.
func (l library) IncrCounterWithLabels(key []string, v float32, labels []gometrics.Label) {
	l.r.Counter(dotted(key), toLabels(labels)...).Add(int64(v))
}

// AddSample implements gometrics.MetricSink.
func (l library) AddSample(key []string, v float32) { l.AddSampleWithLabels(key, v, nil) }

// AddSampleWithLabels implements gometrics.MetricSink: times are in milliseconds.
func (l library) AddSampleWithLabels(key []string, v float32, labels []gometrics.Label) {
	l.r.Summary(dotted(key), toLabels(labels)...).Observe(time.Duration(float64(v) * float64(time.Millisecond)))
}
