package auth

import (
	"maps"
	"slices"

	"github.com/strongroom/strongroom/engine"
	"github.com/strongroom/strongroom/engine/param"
)

// tokenWithOldNames accepts all former parameter names.
type tokenWithOldNames struct {
	Token Token `json:"token" old:"policies,ttl,max_ttl,period,num_uses,bound_cidrs"`
}

// TokenFields returns the fields of the token_* parameters, and of the former names in old, such as "policies".
//
// Deprecated: Use [param.Fields] with a struct that has a Token.
func TokenFields(old ...string) []engine.Field {
	return slices.DeleteFunc(param.Fields[tokenWithOldNames](), func(f engine.Field) bool {
		isFormerName := f.Of != ""
		isUnwanted := isFormerName && !slices.Contains(old, f.Name)
		return isUnwanted || f.Name == "alias_metadata"
	})
}

// Update sets the parameters that d has, and validates the result.
//
// Deprecated: Use [param.Update] and [Token.Complete].
func (t *Token) Update(d engine.Data) error {
	updated := tokenWithOldNames{*t}
	if err := param.Update(d, &updated); err != nil {
		return err
	}

	*t = updated.Token
	t.Policies = FoldPolicies(t.Policies)
	return t.Complete()
}

// Show adds the token_* parameters to a response's data.
//
// Deprecated: Use [param.Show].
func (t *Token) Show(data map[string]any) {
	shown := param.Show(&tokenWithOldNames{*t})
	delete(shown, "alias_metadata")
	maps.Copy(data, shown)
}
