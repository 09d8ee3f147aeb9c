package jwt

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/engine"
)

// These param.Value types are stored in a different form than the API uses.

// leeway is in seconds. 0 means the default, and -1 means no leeway.
type leeway int64

// Take accepts seconds or a duration string. Any negative value becomes -1.
func (l *leeway) Take(given any) error {
	text := strings.Trim(string(given.(json.RawMessage)), `" `)
	magnitude, negative := strings.CutPrefix(text, "-")
	d, err := engine.ParseDuration(magnitude)
	if negative {
		*l = -1
	} else {
		*l = leeway(d / time.Second)
	}
	return err
}

// Shown implements param.Value.
func (l *leeway) Shown() any { return int64(*l) }

// secondsOr returns the leeway in seconds, or fallback if it is unset.
func (l leeway) secondsOr(fallback float64) float64 {
	switch {
	case l < 0:
		return 0
	case l == 0:
		return fallback
	}
	return float64(l)
}

// globbed is true if * is a wildcard in the values of bound_claims.
type globbed bool

// Take implements param.Value.
func (g *globbed) Take(given any) error {
	kind := given.(string)
	if kind != "string" && kind != "glob" && kind != "" {
		return engine.Invalidf("invalid 'bound_claims_type': %q; it must be \"string\" or \"glob\"", kind)
	}
	*g = kind == "glob"
	return nil
}

// Shown implements param.Value.
func (g *globbed) Shown() any {
	if *g {
		return "glob"
	}
	return "string"
}

// directMode is true if the provider redirects the browser to this server, not to the client.
type directMode bool

// Take implements param.Value.
func (m *directMode) Take(given any) error {
	mode := given.(string)
	if mode != "" && mode != "client" && mode != "direct" {
		return engine.Invalidf("invalid 'callback_mode': %q; it must be \"client\" or \"direct\"", mode)
	}
	*m = mode == "direct"
	return nil
}

// Shown implements param.Value.
func (m *directMode) Shown() any {
	if *m {
		return "direct"
	}
	return "client"
}

// boundClaims maps each claim, or JSON pointer, to its allowed values.
type boundClaims map[string][]string

// Take accepts an object whose values are scalars or lists of scalars.
func (b *boundClaims) Take(given any) error {
	claims, err := decodeObject(given.(json.RawMessage))
	if err != nil {
		return engine.Invalidf("bound_claims must be a JSON object")
	}

	out := boundClaims{}
	for name, v := range claims {
		list, ok := v.([]any)
		if !ok {
			list = []any{v}
		}

		for _, item := range list {
			text, ok := scalar(item)
			if !ok {
				return engine.Invalidf("bound_claims: %q must be a string, a number, a boolean, or a list of them", name)
			}
			out[name] = append(out[name], text)
		}
		if len(out[name]) == 0 {
			return engine.Invalidf("bound_claims: %q has an empty list of values, so no token can match", name)
		}
	}

	*b = out
	return nil
}

// Shown returns a single value without a list.
func (b *boundClaims) Shown() any {
	claims := map[string]any{}
	for name, values := range *b {
		if len(values) == 1 {
			claims[name] = values[0]
		} else {
			claims[name] = values
		}
	}
	return claims
}

// keySets is the jwks_pairs parameter.
type keySets []jwks

// Take implements param.Value.
func (k *keySets) Take(given any) error {
	var sets []jwks
	if err := json.Unmarshal(given.(json.RawMessage), &sets); err != nil {
		return engine.Invalidf("jwks_pairs must be a list of objects with jwks_url and jwks_ca_pem")
	}
	*k = sets
	return nil
}

// Shown implements param.Value.
func (k *keySets) Shown() any { return append([]jwks{}, *k...) }

// noProvider is provider_config, which must be empty.
type noProvider struct{}

// Take implements param.Value.
func (*noProvider) Take(given any) error {
	if strings.Trim(string(given.(json.RawMessage)), "{} \t\r\n") != "" {
		return engine.Invalidf("provider_config is not supported: omit it; groups are read from the claim named in groups_claim")
	}
	return nil
}

// Shown implements param.Value.
func (*noProvider) Shown() any { return map[string]any{} }
