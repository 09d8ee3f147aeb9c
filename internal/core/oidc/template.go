package oidc

import (
	"encoding/base64"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/engine"
)

const (
	maxTemplateSize = 32 << 10 // bytes
	maxClaimsSize   = 4 << 20  // bytes, from all templates of one token
)

// Template defines the claims that a token has in addition to the standard ones
// (https://developer.hashicorp.com/vault/docs/secrets/identity/identity-token). Parameters are replaced with placeholder strings,
// and the result is parsed once, as JSON. Values are filled in after parsing, so a caller cannot inject claims through
// a crafted name.
type Template struct{ claims map[string]any }

type paramFunc func(c *identity.Caller, now time.Time) any

// paramMarker is the prefix of the placeholder strings that replace a template's parameters.
const paramMarker = "\x00"

func ReservedClaims() []string {
	return []string{"iss", "sub", "aud", "exp", "iat", "auth_time", "nonce", "at_hash", "c_hash", "azp", "namespace"}
}

// DecodeTemplate decodes a base64-encoded template. A template that is not valid base64 is returned unchanged.
func DecodeTemplate(text string) string {
	if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
		return string(plain)
	}
	return text
}

// ParseTemplate parses a template, which may be base64-encoded. An empty template has no claims.
func ParseTemplate(text string) (*Template, error) {
	text = DecodeTemplate(text)
	if strings.TrimSpace(text) == "" {
		return &Template{}, nil
	}
	if len(text) > maxTemplateSize {
		return nil, engine.Invalidf("the template is larger than %d bytes", maxTemplateSize)
	}

	marked, err := markParameters(text)
	if err != nil {
		return nil, err
	}

	t := &Template{}
	if err := json.Unmarshal([]byte(marked), &t.claims); err != nil || t.claims == nil {
		return nil, engine.Invalidf("the template must be a JSON object, " +
			"and each {{parameter}} must stand alone as a JSON value, without quotes")
	}
	for _, name := range ReservedClaims() {
		if _, taken := t.claims[name]; taken {
			return nil, engine.Invalidf("the template cannot set the claim %q, which is reserved", name)
		}
	}

	compiled, err := compile(t.claims)
	if err != nil {
		return nil, err
	}
	t.claims = compiled.(map[string]any)
	return t, nil
}

// markParameters replaces each parameter with a JSON string that starts with paramMarker.
func markParameters(text string) (string, error) {
	var b strings.Builder
	for {
		before, after, found := strings.Cut(text, "{{")
		b.WriteString(before)
		if !found {
			return b.String(), nil
		}

		name, rest, closed := strings.Cut(after, "}}")
		if !closed {
			return "", engine.Invalidf("the template has \"{{\" without a closing \"}}\"")
		}

		quoted, err := json.Marshal(paramMarker + strings.TrimSpace(name))
		if err != nil {
			return "", err
		}
		b.Write(quoted)
		text = rest
	}
}

// compile walks node and replaces each string that starts with paramMarker with that parameter's paramFunc.
func compile(node any) (any, error) {
	switch n := node.(type) {
	case string:
		name, marked := strings.CutPrefix(n, paramMarker)
		if !marked {
			return n, nil
		}
		if v := parseParam(name); v != nil {
			return v, nil
		}
		return nil, engine.Invalidf("unknown template parameter {{%s}}; the supported parameters are time.now and identity.entity.FIELD. "+
			"FIELD is id, name, metadata, groups.ids, groups.names or "+
			"aliases.ACCESSOR.ALIAS_FIELD. ALIAS_FIELD is id, name, metadata or custom_metadata. "+
			"You can append .KEY to a metadata field, and .plus.DURATION or .minus.DURATION to time.now", name)
	case []any:
		for i := range n {
			var err error
			n[i], err = compile(n[i])
			if err != nil {
				return nil, err
			}
		}
	case map[string]any:
		for k := range n {
			if strings.Contains(k, paramMarker) {
				return nil, engine.Invalidf("the template cannot use a parameter as a claim name")
			}
			var err error
			n[k], err = compile(n[k])
			if err != nil {
				return nil, err
			}
		}
	}
	return node, nil
}

// ClaimNames returns the sorted names of the top-level claims.
func (t *Template) ClaimNames() []string {
	var names []string
	for name := range t.claims {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// AddClaims evaluates the template for the caller c, and adds the results to claims. A parameter for which c has no value expands to an
// empty value, as in Vault. AddClaims fails if claims become too large.
func (t *Template) AddClaims(claims map[string]any, c *identity.Caller, now time.Time) error {
	size := templatelimit.SizeOf(claims).Memory()
	evaluate := func(param paramFunc) any {
		if size > maxClaimsSize {
			return nil
		}
		value := param(c, now)
		size += templatelimit.SizeOf(value).Memory()
		return value
	}

	for name, node := range t.claims {
		claims[name] = evaluateNode(node, evaluate)
	}
	if size > maxClaimsSize {
		return engine.Invalidf("the claims are larger than %d MiB: use fewer parameters in the template of the role or scope",
			maxClaimsSize>>20)
	}
	return nil
}

func evaluateNode(node any, evaluate func(paramFunc) any) any {
	switch n := node.(type) {
	case paramFunc:
		return evaluate(n)
	case []any:
		out := make([]any, 0, len(n))
		for _, item := range n {
			out = append(out, evaluateNode(item, evaluate))
		}
		return out
	case map[string]any:
		out := make(map[string]any, len(n))
		for k, item := range n {
			out[k] = evaluateNode(item, evaluate)
		}
		return out
	}
	return node
}

// parseParam returns the function that computes the named parameter, or nil if the name is unknown. Metadata keys may contain
// dots.
func parseParam(name string) paramFunc {
	if rest, ok := strings.CutPrefix(name, "identity.entity."); ok {
		return entityParam(rest)
	}

	rest, ok := strings.CutPrefix(name, "time.now")
	if !ok {
		return nil
	}
	if rest == "" {
		return func(_ *identity.Caller, now time.Time) any { return now.Unix() }
	}

	sign := time.Duration(1)
	text, ok := strings.CutPrefix(rest, ".plus.")
	if !ok {
		sign = -1
		text, ok = strings.CutPrefix(rest, ".minus.")
	}
	if !ok || text == "" {
		return nil
	}

	shift, err := engine.ParseDuration(text)
	if err != nil {
		return nil
	}
	return func(_ *identity.Caller, now time.Time) any { return now.Add(sign * shift).Unix() }
}

func entityParam(name string) paramFunc {
	switch name {
	case "id":
		return func(c *identity.Caller, _ time.Time) any { return c.Entity.ID }
	case "name":
		return func(c *identity.Caller, _ time.Time) any { return c.Entity.Name }
	case "groups.ids":
		return groupsParam(func(g *identity.Group) string { return g.ID })
	case "groups.names":
		return groupsParam(func(g *identity.Group) string { return g.Name })
	}
	if v := metadataParam(name, "metadata", func(c *identity.Caller) map[string]string { return c.Entity.Metadata }); v != nil {
		return v
	}

	rest, ok := strings.CutPrefix(name, "aliases.")
	accessor, field, hasField := strings.Cut(rest, ".")
	if !ok || !hasField || accessor == "" {
		return nil
	}

	alias := func(c *identity.Caller) identity.Alias {
		a, _ := c.Entity.In(accessor)
		return a
	}
	switch field {
	case "id":
		return func(c *identity.Caller, _ time.Time) any { return alias(c).ID }
	case "name":
		return func(c *identity.Caller, _ time.Time) any { return alias(c).Name }
	}
	if v := metadataParam(field, "metadata", func(c *identity.Caller) map[string]string { return alias(c).Metadata }); v != nil {
		return v
	}
	return metadataParam(field, "custom_metadata", func(c *identity.Caller) map[string]string { return alias(c).Custom })
}

func groupsParam(get func(*identity.Group) string) paramFunc {
	return func(c *identity.Caller, _ time.Time) any {
		out := make([]string, 0, len(c.Groups))
		for _, g := range c.Groups {
			out = append(out, get(g))
		}
		return out
	}
}

// metadataParam returns the function that computes a metadata parameter's value. The name "<field>" yields the whole map, and
// "<field>.<key>" yields one value. For any other name, metadataParam returns nil.
func metadataParam(name, field string, get func(*identity.Caller) map[string]string) paramFunc {
	if name == field {
		return func(c *identity.Caller, _ time.Time) any {
			if m := get(c); m != nil {
				return m
			}
			return map[string]string{}
		}
	}
	key, ok := strings.CutPrefix(name, field+".")
	if !ok || key == "" {
		return nil
	}
	return func(c *identity.Caller, _ time.Time) any { return get(c)[key] }
}
