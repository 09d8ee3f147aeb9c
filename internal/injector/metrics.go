package injector

import (
	"net/http"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/common/expfmt"
)

// metrics holds the injector's Prometheus metrics. They have the same names as in Vault's injector
// (https://developer.hashicorp.com/vault/docs/platform/k8s/injector#injector-telemetry).
type metrics struct {
	registry             *prometheus.Registry
	queue                prometheus.Gauge
	duration             prometheus.Histogram
	injections, failures *prometheus.CounterVec
}

func newMetrics() *metrics {
	const prefix = "vault_agent_injector"
	m := &metrics{
		registry: prometheus.NewRegistry(),
		queue:    prometheus.NewGauge(prometheus.GaugeOpts{Namespace: prefix, Name: "request_queue_length", Help: "Requests in flight"}),
		duration: prometheus.NewHistogram(prometheus.HistogramOpts{
			Namespace: prefix,
			Name:      "request_processing_duration_ms",
			Help:      "Request duration in milliseconds",
			Buckets:   prometheus.ExponentialBuckets(0.1, 3, 10),
		}),
		injections: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: prefix,
			Name:      "injections_by_namespace_total",
			Help:      "Pods that had an agent injected",
		}, []string{"namespace", "injection_type"}),
		failures: prometheus.NewCounterVec(prometheus.CounterOpts{
			Namespace: prefix,
			Name:      "failed_injections_by_namespace_total",
			Help:      "Pods that were rejected",
		}, []string{"namespace"}),
	}

	m.registry.MustRegister(m.queue, m.duration, m.injections, m.failures,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// begin counts a request as in flight until done is called.
func (m *metrics) begin() (done func()) {
	start := time.Now()
	m.queue.Inc()
	return func() {
		m.queue.Dec()
		m.duration.Observe(float64(time.Since(start)) / float64(time.Millisecond))
	}
}

func (m *metrics) countInjection(namespace, kind string) {
	m.injections.WithLabelValues(namespace, kind).Inc()
}

func (m *metrics) countFailure(namespace string) { m.failures.WithLabelValues(namespace).Inc() }

// ServeHTTP writes the metrics in the Prometheus text format.
func (m *metrics) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	families, err := m.registry.Gather()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}

	format := expfmt.NewFormat(expfmt.TypeTextPlain)
	w.Header().Set("Content-Type", string(format))
	encoder := expfmt.NewEncoder(w, format)
	for _, f := range families {
		if err := encoder.Encode(f); err != nil {
			return // the client has disconnected
		}
	}
}
