package httpapi

import (
	"net/http"
	"regexp"
)

// authorizePage matches the web UI's OIDC sign-in page.
var authorizePage = regexp.MustCompile(`^/ui/vault/identity/oidc/provider/[^/]+/authorize$`)

const maxAuthorizeForm = 64 << 10 // bytes

// redirectFormPost redirects a form POST to authorizePage (OpenID Connect Core 1.0, 3.1.2.1) to a GET with the fields
// in the query. It reports whether it responded.
func redirectFormPost(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodPost || !authorizePage.MatchString(r.URL.Path) {
		return false
	}

	r.Body = http.MaxBytesReader(w, r.Body, maxAuthorizeForm)
	if err := r.ParseForm(); err != nil {
		writeErrors(w, http.StatusBadRequest, "the form data is malformed or larger than 64 KiB")
		return true
	}

	w.Header().Set("Location", r.URL.EscapedPath()+"?"+r.Form.Encode())
	w.WriteHeader(http.StatusSeeOther)
	return true
}
