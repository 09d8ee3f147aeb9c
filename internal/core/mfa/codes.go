package mfa

import (
	"net/http"
	"strings"
)

// Codes maps a method's ID or name to the code that a client sent for that method. For a passkey method, the "code" is the browser's
// response to the challenge.
type Codes map[string]string

// Add records the code for a method, without the optional prefix "passcode=".
func (c Codes) Add(method, code string) {
	c[method] = strings.TrimPrefix(strings.TrimSpace(code), "passcode=")
}

// ParseHeaderCodes parses X-Vault-MFA. Each entry has the form "method:code". To send several entries, repeat the header or separate
// the entries with commas.
func ParseHeaderCodes(h http.Header) Codes {
	codes := Codes{}
	for _, value := range h.Values("X-Vault-MFA") {
		for entry := range strings.SplitSeq(value, ",") {
			if method, code, _ := strings.Cut(strings.TrimSpace(entry), ":"); method != "" {
				codes.Add(method, code)
			}
		}
	}
	return codes
}

func (c Codes) forMethod(m Method) (code string, ok bool) {
	code, ok = c[m.ID]
	if !ok && m.Name != "" {
		code, ok = c[m.Name]
	}
	return code, ok
}
