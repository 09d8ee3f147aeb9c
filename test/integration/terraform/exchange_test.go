//go:build clients

package terraform

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"strings"
)

// exchange is one request of the provider and its answer. What every server makes anew, such as UUIDs, keys and times, is replaced by its kind and a
// number: "‹uuid 3›".
type exchange struct {
	Method    string `json:"method"`
	Path      string `json:"path"` // with its query
	Namespace string `json:"namespace,omitempty"`
	WrapTTL   string `json:"wrap_ttl,omitempty"`
	Body      any    `json:"body,omitempty"`
	Status    int    `json:"status"`
	Answer    any    `json:"answer,omitempty"`
}

var (
	fresh = regexp.MustCompile(`(?P<pem>-----BEGIN [A-Z ]+-----[^-]+-----END [A-Z ]+-----)` +
		`|(?P<uuid>[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12})` +
		`|(?P<sshkey>ssh-ed25519 [A-Za-z0-9+/=]+)` +
		`|(?P<serial>(?:[0-9a-f]{2}:){8,}[0-9a-f]{2})` +
		`|(?P<token>hv[sb]\.[A-Za-z0-9_-]+)` +
		`|(?P<time>\d{4}-\d\d-\d\dT[0-9:.]+Z)` +
		`|(?P<text>vault:v\d+:[A-Za-z0-9+/=]+)` +
		`|(?P<mount>\b(?:auth_)?[a-z]+_[0-9a-f]{8}\b)` +
		`|(?P<cluster>vault-cluster-[0-9a-f]{8})` +
		`|(?P<lease>\b[A-Z2-7]{26}$)` +
		`|(?P<accessor>^[A-Za-z0-9]{24}$)` +
		`|(?P<host>127\.0\.0\.1:\d+)`)
	space = regexp.MustCompile(`^[0-9A-Za-z]{5}$`) // the id of a namespace
	// generated are the fields whose strings every server generates anew, and that have no form to recognize them by.
	generated = regexp.MustCompile(`^(client_id|client_secret|x|y|signed_key|serial_number|public_key)$`)
	standIn   = regexp.MustCompile(`‹(\w+) \d+›`)
	// passing are the numbers that differ from run to run.
	passing = regexp.MustCompile(`^(ttl|lease_duration|.*_(time|index|contact|time_utc)|time|expiration|last_.*|term|start_time|build_date|size)$`)
)

// book knows what stands for what.
type book struct {
	names  map[string]string // a server's values → what stands for them
	given  map[string]bool   // values that the client brought: they stay
	counts map[string]int
}

func newBook() *book { return &book{map[string]string{}, map[string]bool{}, map[string]int{}} }

// name has something stand for value.
func (b *book) name(kind, value string) string {
	b.counts[kind]++
	b.names[value] = fmt.Sprintf("‹%s %d›", kind, b.counts[kind])
	return b.names[value]
}

func (b *book) text(s string, answered bool) string {
	return fresh.ReplaceAllStringFunc(s, func(found string) string {
		switch name, known := b.names[found]; {
		case known:
			return name
		case !answered:
			b.given[found] = true
			return found
		case b.given[found]:
			return found
		}
		match := fresh.FindStringSubmatch(found)
		for i, kind := range fresh.SubexpNames() {
			if i > 0 && match[i] != "" {
				return b.name(kind, found)
			}
		}
		return found
	})
}

// value replaces in all texts of a JSON value.
func (b *book) value(key string, v any, answered bool) any {
	switch v := v.(type) {
	case string:
		if known := b.names[v]; known != "" {
			return known
		}
		if answered && (key == "id" || key == "namespace_id") && space.MatchString(v) {
			return b.name("namespace", v)
		}
		if !answered {
			b.given[v] = true
		}
		text := b.text(v, answered)
		if v != "" && !b.given[v] && generated.MatchString(key) && (text == v || key == "signed_key") {
			return b.name(key, v)
		}
		return text
	case float64:
		if answered && (passing.MatchString(key) || v > 1.5e9) {
			return "‹number›"
		}
	case []any:
		for i := range v {
			v[i] = b.value(key, v[i], answered)
		}
	case map[string]any:
		out := make(map[string]any, len(v))
		for k, inner := range v {
			out[b.text(k, answered)] = b.value(k, inner, answered)
		}
		return out
	}
	return v
}

// record is the exchange as it is kept.
func (b *book) record(r *http.Request, body []byte, status int, answer []byte) exchange {
	e := exchange{Method: r.Method, Path: b.text(r.URL.RequestURI(), false), Namespace: r.Header.Get("X-Vault-Namespace"), Status: status}
	e.WrapTTL = r.Header.Get("X-Vault-Wrap-TTL")
	e.Body = b.value("", object(body), false)
	e.Answer = b.value("", object(answer), true)
	if said, ok := e.Answer.(map[string]any); ok {
		delete(said, "request_id")
	}
	return e
}

func object(text []byte) any {
	var v any
	if json.Unmarshal(text, &v) != nil {
		return strings.TrimSpace(string(text))
	}
	return v
}
