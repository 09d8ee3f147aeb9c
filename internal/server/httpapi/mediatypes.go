package httpapi

import (
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// takesForms are the paths to which OpenID Connect has browsers and applications send forms: a login at another provider, and this server's own provider.
var takesForms = regexp.MustCompile(`/oidc/callback$|(^|/)identity/oidc/provider/[^/]+/(authorize|token|userinfo)$`)

// unformed is body in JSON where it is of a form that another standard has clients send: an OCSP question, or a form of OpenID Connect.
// Elsewhere a form, which any page can send, is not taken.
func (x *exchange) unformed(body []byte) []byte {
	if x.r.Method != http.MethodPost {
		return body
	}
	kind, _, _ := strings.Cut(header(x.r, "Content-Type"), ";")
	if kind == "application/json" {
		return body
	}
	fields := map[string]string{}
	switch {
	case kind == "application/ocsp-request" && strings.HasSuffix(x.path, "ocsp"):
		fields["request"] = base64.StdEncoding.EncodeToString(body)
	case kind == "application/x-www-form-urlencoded" && takesForms.MatchString(x.path):
		form, err := url.ParseQuery(string(body))
		if err != nil {
			return body
		}
		for name := range form {
			fields[name] = form.Get(name)
		}
	default:
		return body
	}
	x.r.Header.Set("Content-Type", "application/json") // for the leader, where this node passes it on
	out, _ := json.Marshal(fields)                     // texts always encode
	return out
}

// unslash writes an OCSP question in the path of a GET (RFC 6960, A.1) in the alphabet of URLs: as clients send it, slashes
// may stand side by side, which are no empty segments.
func unslash(r *http.Request) {
	before, question, ok := strings.Cut(r.URL.Path, "ocsp/")
	if !ok || r.Method != http.MethodGet || !strings.Contains(question, "//") && !strings.HasSuffix(question, "/") {
		return
	}
	der, err := base64.StdEncoding.DecodeString(question)
	if err != nil {
		return
	}
	var whole asn1.RawValue
	if rest, err := asn1.Unmarshal(der, &whole); err != nil || len(rest) > 0 || whole.Tag != asn1.TagSequence {
		return
	}
	r.URL.Path, r.URL.RawPath = before+"ocsp/"+base64.URLEncoding.EncodeToString(der), ""
}
