package cli

import (
	"net/http"
	"testing"
)

// test/integration/plugins checks that the server's own 502 is not retried.
func TestRetriesAfterProxyError(t *testing.T) {
	for _, contentType := range []string{"text/html", "application/json"} { // of an ingress, and of vault proxy
		resp := &http.Response{StatusCode: http.StatusBadGateway, Header: http.Header{"Content-Type": {contentType}}}
		if retry, _ := mayRetry(t.Context(), resp, nil); !retry {
			t.Errorf("a 502 of type %s is not retried", contentType)
		}
	}
}
