package apiproxy

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/observe/metrics"
)

func TestCacheDoesNotServeRequestsForASnapshot(t *testing.T) {
	server := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadRequest) })
	counter := metrics.New(metrics.Options{}).Counter("cache")
	c := newCache(server, nil, counter, counter, hclog.NewNullLogger())
	const path = "/v1/pki/issue/app"
	c.entries[cacheKey(httptest.NewRequest(http.MethodPut, path, nil), nil)] = &entry{cachedResponse: cachedResponse{Status: http.StatusOK}}
	for _, request := range []struct {
		query, header string
		want          int
	}{
		{"", "X-Other", http.StatusOK},
		{"?recover_snapshot_id=1", "X-Other", http.StatusBadRequest},
		{"", "X-Vault-Recover-Snapshot-Id", http.StatusBadRequest},
		{"", "X-Vault-Recover-Source-Path", http.StatusBadRequest},
	} {
		r, w := httptest.NewRequest(http.MethodPut, path+request.query, nil), httptest.NewRecorder()
		r.Header.Set(request.header, "1")
		if c.ServeHTTP(w, r); w.Code != request.want {
			t.Errorf("%+v: status %d", request, w.Code)
		}
	}
}
