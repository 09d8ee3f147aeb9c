package httpapi

import (
	"net/http"
	"strconv"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/inspect"
	"github.com/strongroom/strongroom/internal/observe/metrics"
	"github.com/strongroom/strongroom/internal/request/sys"
)

// Public lists what a listener serves without a token. Metrics, Pprof and InFlight work in every node state.
//
// Rekey and GenerateRoot allow collecting key shares on the active node, as older servers did. Cancelling still needs a token.
type Public struct{ Metrics, Pprof, InFlight, Rekey, GenerateRoot bool }

// addPublicInspection adds the metrics, profiles and in-flight requests that the configuration makes public.
func (h *Handler) addPublicInspection(local map[string]http.HandlerFunc) {
	if h.config.Public.Metrics {
		local["sys/metrics"] = h.publicHandler(func(r *http.Request) (*engine.Response, error) {
			return sys.Metrics(h.config.Metrics, metrics.Format(r.URL.Query().Get("format"), r.Header))
		})
	}
	if h.config.Public.InFlight {
		local["sys/in-flight-req"] = func(w http.ResponseWriter, _ *http.Request) { writeJSON(w, http.StatusOK, h.config.Flights.All()) }
	}
	if h.config.Public.Pprof {
		for _, name := range append(inspect.Profiles(), "profile", "trace") {
			local["sys/pprof/"+name] = h.publicHandler(func(r *http.Request) (*engine.Response, error) {
				debug, _ := strconv.Atoi(r.URL.Query().Get("debug"))
				length, err := engine.ParseDuration(r.URL.Query().Get("seconds"))
				if err != nil {
					return nil, engine.Invalidf("seconds: %v", err)
				}
				return sys.Profile(r.Context(), name, debug, length)
			})
		}
	}
}

// publicHandler adapts read to a handler for GET and HEAD.
func (h *Handler) publicHandler(read func(*http.Request) (*engine.Response, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			writeErrors(w, http.StatusMethodNotAllowed, "unsupported operation")
			return
		}
		resp, err := read(r)
		if err != nil {
			h.respondError(w, "inspect", err)
			return
		}
		w.Header().Set("Content-Type", resp.Raw.ContentType)
		w.WriteHeader(resp.Raw.Status)
		w.Write(resp.Raw.Body)
	}
}

// Gauges reports the number of in-flight requests.
func Gauges(f *inspect.Flights) func(metrics.Emit) {
	return func(emit metrics.Emit) { emit("core.in_flight_requests", float64(f.Len())) }
}
