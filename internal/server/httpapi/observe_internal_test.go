package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/strongroom/strongroom/internal/observe/history"
)

// The web UI cancels its requests when the user leaves a page. That must not look like a failing server.
func TestCancelledRequestIsAClientErrorAndAPanicAServerError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := &Handler{config: Config{History: history.NewRecorder(time.Second)}}
		go h.config.History.Run(t.Context(), func(context.Context) history.Gauges { return history.Gauges{} })
		cancelled, cancel := context.WithCancel(t.Context())
		cancel()
		observe := func(ctx context.Context, status int) {
			h.observe(&exchange{r: httptest.NewRequestWithContext(ctx, "GET", "/v1/x", nil), recorder: statusRecorder{status: status}}, time.Now())
		}
		observe(cancelled, http.StatusServiceUnavailable)
		observe(t.Context(), http.StatusServiceUnavailable)
		observe(t.Context(), 0)
		time.Sleep(1500 * time.Millisecond)
		if s := h.config.History.Series().Samples[0]; s.ClientErrors != 1 || s.ServerErrors != 2 {
			t.Errorf("%d client errors and %d server errors, want 1 and 2", s.ClientErrors, s.ServerErrors)
		}
	})
}
