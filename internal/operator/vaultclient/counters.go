package vaultclient

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/strongroom/strongroom/internal/operator/condition"
)

// counters are the pool's metrics. None names a server: tenants choose addresses, and there may be any number.
type counters struct {
	logins   *prometheus.CounterVec
	requests *prometheus.CounterVec
}

func newCounters() *counters {
	return &counters{
		logins: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "strongroom_operator_logins_total",
			Help: "Logins to servers, by result. The result is either success or the reason for the failure.",
		}, []string{"result"}),
		requests: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "strongroom_operator_server_requests_total",
			Help: "Requests to servers, by response class (2xx to 5xx, or none).",
		}, []string{"answer"}),
	}
}

func (c *counters) login(err error) {
	result := "success"
	if err != nil {
		result = "error"
		if problem, ok := condition.As(err); ok {
			result = problem.Reason
		}
	}
	c.logins.WithLabelValues(result).Inc()
}

func (c *counters) request(status int) {
	answer := "none"
	if status > 0 {
		answer = strconv.Itoa(status/100) + "xx"
	}
	c.requests.WithLabelValues(answer).Inc()
}

// Collectors are the pool's metrics, to be registered once.
func (p *Pool) Collectors() []prometheus.Collector {
	return []prometheus.Collector{
		p.counters.logins, p.counters.requests,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "strongroom_operator_sessions", Help: "Number of cached logins.",
		}, func() float64 { return float64(p.sessions.count()) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "strongroom_operator_servers_out", Help: "Number of servers that are sealed or unreachable. The operator probes these servers a few times a minute and sends them no other requests.",
		}, func() float64 { return float64(p.breakers.countOut()) }),
	}
}
