package httpapi

import (
	"bytes"
	"encoding/asn1"
	"encoding/base64"
	"encoding/json"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/usertext"
)

// oidcForms matches the paths that receive OpenID Connect forms: the login callback, and this server's provider endpoints.
var oidcForms = regexp.MustCompile(`/oidc/callback$|(^|/)identity/oidc/provider/[^/]+/(authorize|token|userinfo)$`)

// bodyAsJSON converts an OCSP request or a form to JSON, so that policies, audit devices and handlers all see the same parameters.
func (x *exchange) bodyAsJSON(body []byte) ([]byte, error) {
	if !isWrite(x.r.Method) {
		return plainJSON(body), nil
	}

	mediaType, _, _ := strings.Cut(header(x.r, "Content-Type"), ";")
	mediaType = strings.TrimSpace(mediaType)

	var fields map[string]string
	switch {
	case strings.EqualFold(mediaType, "application/ocsp-request") && strings.HasSuffix(x.path, "ocsp"):
		fields = map[string]string{"request": base64.StdEncoding.EncodeToString(body)}
	case strings.EqualFold(mediaType, "application/x-www-form-urlencoded") && looksLikeForm(body):
		var err error
		fields, err = parseForm(strings.TrimPrefix(string(body), byteOrderMark), oidcForms.MatchString(x.path))
		if err != nil {
			return nil, err
		}
	default:
		return plainJSON(body), nil
	}

	x.r.Header.Set("Content-Type", "application/json") // for the leader, if this node forwards the request
	return json.Marshal(fields)
}

// checkUnicode rejects a body that the JSON decoder would silently alter, which would corrupt a secret.
func checkUnicode(body []byte) error {
	if err := usertext.CheckUnicode(body); err != nil {
		return engine.Invalidf("the body cannot be read as JSON: %v", err)
	}
	return nil
}

// looksLikeForm reports whether body starts with name=value. "curl -d" labels every body as a form, even JSON. Broken JSON, a PEM file
// or a mistyped file name must be rejected: as a parameter name it would overwrite a secret, and audit devices do not hash names.
func looksLikeForm(body []byte) bool {
	i := bytes.IndexAny(body, `={["'`+" \t\r\n")
	return i > 0 && body[i] == '='
}

// parseForm decodes a form. The values of a repeated name are joined by commas, as in Vault, unless firstOnly is set.
func parseForm(body string, firstOnly bool) (map[string]string, error) {
	form, err := url.ParseQuery(body)
	if err != nil { // err quotes the body, which may be secret
		return nil, engine.Invalidf(
			`the body is not a valid form: percent-encode "%%" and ";" (for example, with curl --data-urlencode), or send JSON`)
	}

	fields := make(map[string]string, len(form))
	for name, values := range form {
		if firstOnly {
			values = values[:1]
		}
		fields[name] = strings.Join(values, ",")
		if !utf8.ValidString(name) || !utf8.ValidString(fields[name]) {
			return nil, engine.Invalidf("the form is not valid UTF-8: encode binary values, for example with base64")
		}
	}
	return fields, nil
}

// reencodeOCSPPath re-encodes the OCSP request in a GET path (RFC 6960, A.1) as base64url. Clients send standard
// base64, whose slashes could look like empty path segments.
func reencodeOCSPPath(r *http.Request) {
	before, encoded, ok := strings.Cut(r.URL.Path, "ocsp/")
	if !ok || r.Method != http.MethodGet {
		return
	}
	hasEmptySegment := strings.Contains(encoded, "//") || strings.HasSuffix(encoded, "/")
	if !hasEmptySegment {
		return
	}

	der, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return
	}
	var whole asn1.RawValue
	if rest, err := asn1.Unmarshal(der, &whole); err != nil || len(rest) > 0 || whole.Tag != asn1.TagSequence {
		return
	}

	r.URL.Path = before + "ocsp/" + base64.URLEncoding.EncodeToString(der)
	r.URL.RawPath = ""
}
