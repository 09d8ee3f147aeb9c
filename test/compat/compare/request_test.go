package compare

import (
	"bytes"
	"crypto/tls"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
	"unicode/utf8"
)

// A request is one line of a scenario, before variables and expressions are filled in.
type request struct {
	method, path string
	body         any // nil, a string to send as it is, or a JSON object
	options      []string
}

var (
	expressions = regexp.MustCompile(`<<.*?>>`)
	keepOption  = regexp.MustCompile(`^(\w+)<(.*)$`)
	knownOption = regexp.MustCompile(`^(as=|wrap=|cert=|random=|sort=|header=|H:|\w+<|only=(status|type)$)`)
)

func parseRequest(line string) (request, error) {
	line, options, _ := strings.Cut(line, " | ")
	var r request
	var err error
	if r.options, err = splitWords(options); err != nil {
		return r, err
	}
	for _, option := range r.options {
		if !knownOption.MatchString(option) {
			return r, fmt.Errorf("unknown option %q; in place of skip=, write a `# differs` line with the reason", option)
		}
	}
	r.method, line, _ = strings.Cut(strings.TrimSpace(line), " ")
	r.path, line, _ = strings.Cut(strings.TrimSpace(line), " ")
	switch line = strings.TrimSpace(line); {
	case r.path == "":
		err = errors.New("a request needs a method and a path")
	case line == "":
	case strings.HasPrefix(line, "raw:"):
		r.body = line[len("raw:"):]
	case line[0] == '{':
		r.body, err = decodeJSON([]byte(line))
	default:
		r.body, err = parseFields(line)
	}
	return r, err
}

// parseFields reads name=text and name:=json. Quotes inside an expression belong to the expression.
func parseFields(line string) (map[string]any, error) {
	held := expressions.FindAllString(line, -1)
	words, err := splitWords(expressions.ReplaceAllString(line, "\x00"))
	if err != nil {
		return nil, err
	}
	fields := map[string]any{}
	for _, word := range words {
		word = strings.ReplaceAll(word, `\n`, "\x02")
		for strings.Contains(word, "\x00") {
			word, held = strings.Replace(word, "\x00", held[0], 1), held[1:]
		}
		name, value, _ := strings.Cut(word, "=")
		name, isJSON := strings.CutSuffix(name, ":")
		if !isJSON {
			fields[name] = strings.ReplaceAll(value, "\x02", "\n")
		} else if fields[name], err = decodeJSON([]byte(strings.ReplaceAll(value, "\x02", `\n`))); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
	}
	return fields, nil
}

func decodeJSON(data []byte) (value any, err error) {
	if !json.Valid(data) {
		return nil, errors.New("invalid JSON")
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	return value, decoder.Decode(&value)
}

// A result is what a request or a command returned.
type result struct {
	status      int // or the exit code
	contentType string
	hasErrors   bool
	messages    string // searched for phrases
	warnings    string
	body        any // normalized
	succeeded   bool
	shape       any // of the body: see shapeOf
	elapsed     time.Duration
}

// playRequests runs a scenario of requests on a new server.
func playRequests(t *testing.T, s *scenario, binary string) []result {
	server := startServer(t, binary, s.tls)
	defer server.stop()
	vars, start := server.variables(), time.Now()
	var results []result
	for _, step := range s.steps {
		directive, rest, _ := strings.Cut(step.text, " ")
		switch directive {
		case "!sleep":
			time.Sleep(must(time.ParseDuration(rest + "s"))(t))
		case "!set":
			name, value, _ := strings.Cut(rest, " ")
			vars.values[name] = vars.fill(value)
		default:
			r := must(parseRequest(step.text))(t).send(t, server.address, vars)
			r.elapsed = time.Since(start)
			results = append(results, r)
		}
		if vars.err != nil {
			t.Fatalf("%s:%d: %v", s.name, step.line, vars.err)
		}
	}
	return results
}

func (r request) build(t *testing.T, address string, vars *variables) (*http.Request, []tls.Certificate) {
	var body io.Reader
	header := http.Header{"X-Vault-Token": {"root"}}
	if raw, ok := r.body.(string); ok {
		body = strings.NewReader(vars.fill(raw))
	} else if r.body != nil {
		body = bytes.NewReader(must(json.Marshal(vars.fillJSON(r.body)))(t))
	}
	if body != nil && r.method == "PATCH" {
		header.Set("Content-Type", "application/merge-patch+json")
	} else if body != nil {
		header.Set("Content-Type", "application/json")
	}
	given := http.Header{}
	var certificates []tls.Certificate
	for _, option := range r.options {
		name, value, _ := strings.Cut(option, "=")
		switch value = vars.fill(value); {
		case name == "as":
			header.Set("X-Vault-Token", value)
		case name == "wrap":
			header.Set("X-Vault-Wrap-TTL", value)
		case strings.HasPrefix(name, "H:"):
			given.Add(name[2:], value)
		case name == "cert":
			both := []byte(strings.ReplaceAll(value, ",", "\n"))
			if pair, err := tls.X509KeyPair(both, both); err == nil {
				certificates = append(certificates, pair)
			}
		}
	}
	maps.Copy(header, given)

	req := must(http.NewRequestWithContext(t.Context(), r.method, address, body))(t)
	req.URL.Opaque = "/v1/" + vars.fill(r.path) // sent exactly as it is written
	for name, values := range header {
		if values[0] != "" {
			req.Header[name] = values
		}
	}
	return req, certificates
}

func (r request) send(t *testing.T, address string, vars *variables) result {
	resp, raw, err := roundTrip(r.build(t, address, vars))
	if err != nil {
		return result{messages: err.Error()}
	}
	body, err := decodeJSON(raw)
	if err != nil && len(raw) > 0 && raw[0] == 0x30 && !utf8.Valid(raw) {
		body = string(pem.EncodeToMemory(&pem.Block{Type: "DER", Bytes: raw}))
	} else if err != nil {
		body = strings.ToValidUTF8(string(raw), "?")
	}
	got := result{status: resp.StatusCode, succeeded: resp.StatusCode < 400, warnings: warningsIn(body)}
	if len(raw) > 0 {
		got.contentType, _, _ = strings.Cut(resp.Header.Get("Content-Type"), ";")
	}
	if slices.Contains(r.options, "only=type") {
		return got
	}

	statusOnly := false
	for _, option := range r.options {
		if m := keepOption.FindStringSubmatch(option); m != nil {
			vars.keep(m[1], dig(body, m[2]))
		}
		statusOnly = statusOnly || option == "only=status"
	}
	for _, option := range r.options {
		if path, ok := strings.CutPrefix(option, "random="); ok {
			blank(body, path)
		}
		// Three runs can agree on the random order of a short list.
		if path, ok := strings.CutPrefix(option, "sort="); ok {
			list, _ := dig(body, path).([]any)
			slices.SortFunc(list, func(a, b any) int { return bytes.Compare(encodeJSON(a), encodeJSON(b)) })
		}
	}
	if len(raw) > 0 {
		got.shape = vars.responseShape(body)
	}
	if statusOnly {
		return result{status: got.status, succeeded: got.succeeded, shape: got.shape, warnings: got.warnings}
	}
	if object, ok := body.(map[string]any); ok {
		errs, _ := object["errors"].([]any)
		got.hasErrors = len(errs) > 0
		got.messages = joinMessages(append(errs, dig(body, "data.error"), object["error_description"], object["detail"]))
		for _, prose := range []string{"errors", "warnings", "error_description"} {
			delete(object, prose)
		}
	}
	if headers := r.comparedHeaders(resp); len(headers) > 0 {
		body = headers
	}
	got.body = vars.normalize(body)
	return got
}

// comparedHeaders returns the response headers that the step compares instead of the body.
func (r request) comparedHeaders(resp *http.Response) map[string]any {
	headers := map[string]any{}
	for _, option := range r.options {
		if name, ok := strings.CutPrefix(option, "header="); ok {
			headers[name] = resp.Header.Get(name)
		}
	}
	return headers
}

func warningsIn(body any) string {
	warnings, _ := dig(body, "warnings").([]any)
	return joinMessages(warnings)
}

func joinMessages(messages []any) string {
	return strings.Join(strings.Fields(strings.Join(mapSlice(messages, func(m any) string { s, _ := m.(string); return s }), " ")), " ")
}

// roundTrip sends a request on a connection of its own, and follows no redirect.
func roundTrip(req *http.Request, certificates []tls.Certificate) (*http.Response, []byte, error) {
	config := &tls.Config{InsecureSkipVerify: true} // a development server on loopback
	if len(certificates) > 0 {
		config.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &certificates[0], nil }
	}
	transport := &http.Transport{TLSClientConfig: config, DisableKeepAlives: true, ResponseHeaderTimeout: 2 * time.Minute}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return nil, nil, err
	}
	defer resp.Body.Close()
	raw, err := io.ReadAll(resp.Body)
	return resp, raw, err
}

// blank replaces each character of a string in an object, so that only its length counts.
func blank(body any, path string) {
	parent, key := "", path
	if i := strings.LastIndex(path, "."); i >= 0 {
		parent, key = path[:i], path[i+1:]
	}
	object, _ := dig(body, parent).(map[string]any)
	if value, ok := object[key].(string); ok {
		object[key] = strings.Repeat("?", len(value))
	}
}

// dig follows a path such as data.keys.0. A ~ stands for a dot inside a key.
func dig(value any, path string) any {
	if path == "" {
		return value
	}
	key, rest, _ := strings.Cut(path, ".")
	switch v := value.(type) {
	case map[string]any:
		return dig(v[strings.ReplaceAll(key, "~", ".")], rest)
	case []any:
		if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(v) {
			return dig(v[i], rest)
		}
	}
	return nil
}
