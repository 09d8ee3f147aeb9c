// Package declare applies the configuration's initialize stanzas: API requests that a new cluster sends to itself,
// in order and only once (ADR 20). The gateway authorizes, audits and commits each request like a client's.
package declare

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// Plan is the ordered list of declared requests. A nil Plan is empty.
type Plan struct{ requests []*Request }

// Request is a request block, as OpenBao documents it (openbao.org/docs/configuration/self-init).
type Request struct {
	Stanza, Name string // labels of its initialize and request blocks
	At           string // FILE:LINE:COLUMN
	// Each is a literal, or a map with eval_source. Without a Token, the request runs with root privileges.
	Operation, Path, Token, Data, AllowFailure any

	keep bool // a later request refers to this one
}

// key names a request in the stored progress.
func (r *Request) key() string { return r.Stanza + "/" + r.Name }

func (r *Request) errorf(format string, args ...any) error {
	return fmt.Errorf("%s: initialize %q, request %q: %w", r.At, r.Stanza, r.Name, fmt.Errorf(format, args...))
}

var blockName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]*$`)

// Add validates r as far as possible before the server runs, and appends it.
func (p *Plan) Add(r Request) error {
	for _, name := range []string{r.Stanza, r.Name} {
		if !blockName.MatchString(name) {
			return r.errorf("a name must contain only letters, digits, _ and -, and start with a letter or _")
		}
	}
	if p.find(r.Stanza, r.Name) != nil {
		return r.errorf("two requests have this name: rename one")
	}
	if r.Operation == nil || r.Path == nil {
		return r.errorf("operation and path are required, such as operation = \"update\" and path = \"sys/mounts/secret\"")
	}
	if text, ok := r.Operation.(string); ok {
		if _, err := operation(text); err != nil {
			return r.errorf("%w", err)
		}
	}
	if text, ok := r.Path.(string); ok {
		if _, err := cleanPath(text); err != nil {
			return r.errorf("%w", err)
		}
	}
	if _, ok := r.Data.(map[string]any); r.Data != nil && !ok {
		return r.errorf("data must be a map of parameters: data = { … }")
	}
	for _, value := range []any{r.Operation, r.Path, r.Token, r.Data, r.AllowFailure} {
		if err := p.check(value); err != nil {
			return r.errorf("%w", err)
		}
	}
	p.requests = append(p.requests, &r)
	return nil
}

func (p *Plan) find(stanza, name string) *Request {
	for _, r := range p.requests {
		if r.Stanza == stanza && r.Name == name {
			return r
		}
	}
	return nil
}

// check validates the sources in value, and marks the requests that they refer to.
func (p *Plan) check(value any) error {
	switch value := value.(type) {
	case []any:
		for _, element := range value {
			if err := p.check(element); err != nil {
				return err
			}
		}
	case map[string]any:
		if !isSource(value) {
			for _, element := range value {
				if err := p.check(element); err != nil {
					return err
				}
			}
			return nil
		}
		s, err := parseSource(value)
		if err != nil {
			return err
		}
		if s.kind != "request" && s.kind != "response" {
			return nil
		}
		earlier := p.find(s.stanza, s.request)
		if earlier == nil {
			return fmt.Errorf("eval_source = %q refers to initialize %q, request %q, but no earlier request has that name", s.kind, s.stanza, s.request)
		}
		earlier.keep = true
	}
	return nil
}

// Empty reports whether the plan has no requests.
func (p *Plan) Empty() bool { return p == nil || len(p.requests) == 0 }

func (p *Plan) Len() int {
	if p == nil {
		return 0
	}
	return len(p.requests)
}

// hash detects a change to the plan.
func (p *Plan) hash() string {
	h := sha256.New()
	e := json.NewEncoder(h)
	for _, r := range p.requests {
		_ = e.Encode([]any{r.Stanza, r.Name, r.Operation, r.Path, r.Token, r.Data, r.AllowFailure}) // configuration values always encode
	}
	return hex.EncodeToString(h.Sum(nil))
}

func operation(text string) (engine.Operation, error) {
	switch op := engine.Operation(strings.ToLower(text)); op {
	case engine.Create: // the gateway distinguishes create from update
		return engine.Update, nil
	case engine.Read, engine.Update, engine.Delete, engine.List, engine.Patch, engine.Scan:
		return op, nil
	}
	return "", errors.New("operation must be create, read, update, delete, list, patch or scan")
}

// cleanPath returns path relative to /v1/, as the router expects. It rejects empty, "." and ".." segments, so that
// each path has one spelling.
func cleanPath(path string) (string, error) {
	path = strings.TrimPrefix(strings.TrimPrefix(path, "/"), "v1/")
	for _, segment := range strings.Split(strings.TrimSuffix(path, "/"), "/") {
		if segment == "" || segment == "." || segment == ".." {
			return "", errors.New("path must be an API path such as sys/mounts/secret, without empty, \".\" or \"..\" segments")
		}
	}
	return path, nil
}
