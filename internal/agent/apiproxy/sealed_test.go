package apiproxy

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/base/reconnect/reconnecttest"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

func TestProxyLeavesASealedPod(t *testing.T) {
	reconnecttest.Run(t, 1, reconnecttest.Respond("{}"), func(t *testing.T, service *reconnecttest.Service) {
		c := &config.Config{Server: config.Server{Address: service.URL, CACert: service.CAFile, Retries: 1}}
		g, err := New(c, Host{Name: "proxy", Metrics: metrics.New(metrics.Options{})}, hclog.NewNullLogger())
		if err != nil {
			t.Fatal(err)
		}
		response := httptest.NewRecorder()
		g.reverseProxy.ServeHTTP(response, httptest.NewRequest(http.MethodPut, "/v1/secret/app", strings.NewReader("{}")))
		if response.Code != http.StatusOK {
			t.Errorf("%d %s", response.Code, response.Body)
		}
	})
}
