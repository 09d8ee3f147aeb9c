//go:build ui

package ui_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/strongroom/strongroom/test/helpers/stage"
)

// operatorURL serves a URL that starts Kubernetes and an operator for the server at ?address=. The response is one line of JSON.
// Both run until the client closes the connection, so that they do not slow other steps down.
func operatorURL(t *testing.T) string {
	log.SetLogger(logr.Discard())
	dir := t.TempDir()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s, err := stage.Start(r.Context(), dir, t.Output())
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		defer func() {
			if err := s.Stop(); err != nil {
				t.Error(err)
			}
		}()
		s.Address = r.FormValue("address")
		if err := s.StartOperator("--config-resources"); err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(map[string]string{ // the step fails without it
			"host": s.Plane.URL, "ca": string(s.Plane.CA), "kubectl": s.Plane.Kubectl(r.Context()).Path, "kubeconfig": s.Plane.Kubeconfig,
		})
		w.(http.Flusher).Flush()
		<-r.Context().Done()
	}))
	t.Cleanup(server.Close)
	return server.URL
}
