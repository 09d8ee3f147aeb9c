package httpapi

import (
	"net/http"
	"strings"

	"github.com/strongroom/strongroom/internal/storage/seal"
)

// isInstanceRequest reports whether a transit seal is asking which node its address leads to.
// The response is a random ID, so it needs no token, and a sealed node gives it too.
func isInstanceRequest(r *http.Request) bool {
	return r.URL.RawQuery == seal.InstanceQuery && strings.Contains(r.URL.Path, "/decrypt/")
}
