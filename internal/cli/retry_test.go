package cli

import (
	"net/http"
	"testing"
)

func TestRetriesOnlyWhatTheServerHasNotServed(t *testing.T) {
	for _, c := range []struct {
		status      int
		contentType string
		want        bool
	}{
		{500, "application/json", false},
		{502, "application/json", false},
		{503, "application/json", true},
		{502, "text/html", true}, // from an ingress
	} {
		resp := &http.Response{StatusCode: c.status, Header: http.Header{"Content-Type": {c.contentType}}}
		if got, _ := mayRetry(t.Context(), resp, nil); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
