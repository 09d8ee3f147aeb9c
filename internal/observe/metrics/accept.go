package metrics

import (
	"net/http"
	"strings"

	"github.com/munnerz/goautoneg"
)

// Format returns the format that a request asks for: its format parameter, or else "prometheus" if its Accept header
// prefers that to JSON. A scrape that pod annotations set up cannot send the parameter.
func Format(parameter string, header http.Header) string {
	if parameter != "" {
		return parameter
	}

	var prometheus, json float64
	accept := strings.ToLower(strings.Join(header.Values("Accept"), ","))
	for _, media := range goautoneg.ParseAccept(accept) {
		switch media.Type + "/" + media.SubType {
		case "application/json":
			json = max(json, media.Q)
		case "application/openmetrics-text", "prometheus/telemetry":
			prometheus = max(prometheus, media.Q)
		case "text/plain":
			// HTTP libraries list text/plain by default. Only scrapers add a version.
			if media.Params["version"] != "" {
				prometheus = max(prometheus, media.Q)
			}
		}
	}

	if prometheus > json {
		return "prometheus"
	}
	return ""
}
