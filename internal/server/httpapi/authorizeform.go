package httpapi

import (
	"net/http"
	"regexp"
)

// authorizePage is the page of the web UI to which applications send people to sign in.
var authorizePage = regexp.MustCompile(`^/ui/vault/identity/oidc/provider/[^/]+/authorize$`)

const maxAuthorizeForm = 64 << 10 // bytes

// formed answers a form that an application has the browser send to that page, which OpenID Connect allows (Core 1.0, 3.1.2.1): it leads to the
// page with the form's fields in the address. It says whether it has answered.
func formed(w http.ResponseWriter, r *http.Request) bool {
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
