package httpapi

import (
	"cmp"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/request/browser"
)

// browsers serves the web UI, and what operators set for browsers.
type browsers struct {
	node *node.Node
	ui   http.Handler // nil: there is no web UI
}

// pages answers requests for anything but the API.
func (b *browsers) pages(w http.ResponseWriter, r *http.Request) {
	if b.ui != nil && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		switch {
		case r.URL.Path == "/" || r.URL.Path == "/ui":
			http.Redirect(w, r, "/ui/", http.StatusTemporaryRedirect)
			return
		case strings.HasPrefix(r.URL.Path, "/ui/"):
			CustomHeaders{"default": b.settings(r).UI}.Serve(b.ui, w, r)
			return
		}
	}
	if b.ui != nil && redirectFormPost(w, r) {
		return
	}
	if strings.Contains(r.URL.Path, "//") {
		writeErrors(w, http.StatusNotFound, "not found: the path has two slashes in a row: remove one")
		return
	}
	writeErrors(w, http.StatusNotFound, "not found: API paths start with /v1/")
}

// settings are what operators set for browsers; nothing while this node is sealed.
func (b *browsers) settings(r *http.Request) browser.Settings {
	s := cmp.Or(b.node.Session(), b.node.Reader())
	if s == nil {
		return browser.Settings{}
	}
	set, err := s.BrowserSettings(r.Context())
	if err != nil { // sealed meanwhile, or leaderless: as if nothing were set, which allows the least
		return browser.Settings{}
	}
	return set
}

// preflightAge is for how long a browser need not ask again, in seconds.
const preflightAge = "300"

// cors tells a browser which pages may read the answer, and answers whether one
// may send a request (https://fetch.spec.whatwg.org/#http-cors-protocol); it says
// whether that was all that was asked. A page that may not is kept from reading by
// its browser; what needs a token it cannot even send.
func (b *browsers) cors(w http.ResponseWriter, r *http.Request) (answered bool) {
	origin := r.Header.Get("Origin")
	if origin == "" {
		return false
	}
	c := b.settings(r).CORS
	if !c.Enabled {
		return false
	}
	preflight := r.Method == http.MethodOptions && r.Header.Get("Access-Control-Request-Method") != ""
	w.Header().Add("Vary", "Origin")
	if !c.Allows(origin) {
		if preflight {
			writeErrors(w, http.StatusForbidden, "origin not allowed: see sys/config/cors")
		}
		return preflight
	}
	allow := origin
	if slices.Contains(c.Origins, "*") {
		allow = "*" // with which browsers send no credentials, whatever is stored
	}
	w.Header().Set("Access-Control-Allow-Origin", allow)
	if c.Credentials && allow != "*" {
		w.Header().Set("Access-Control-Allow-Credentials", "true")
	}
	if !preflight {
		w.Header().Set("Access-Control-Expose-Headers", "X-Vault-Index, Retry-After, X-Ratelimit-Limit, X-Ratelimit-Remaining, X-Ratelimit-Reset")
		return false
	}
	w.Header().Add("Vary", "Access-Control-Request-Method, Access-Control-Request-Headers")
	w.Header().Set("Access-Control-Allow-Methods", "DELETE, GET, HEAD, LIST, OPTIONS, PATCH, POST, PUT, SCAN")
	w.Header().Set("Access-Control-Allow-Headers", strings.Join(c.SentHeaders(), ", "))
	w.Header().Set("Access-Control-Max-Age", preflightAge)
	w.WriteHeader(http.StatusNoContent)
	return true
}
