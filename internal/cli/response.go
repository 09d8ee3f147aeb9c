package cli

import (
	"crypto/subtle"
	"encoding/json"
	"fmt"

	"github.com/hashicorp/vault/api"
)

func Strings(value any) []string {
	values, _ := value.([]any)
	list := make([]string, 0, len(values))
	for _, v := range values {
		list = append(list, fmt.Sprint(v))
	}
	return list
}

// StringField returns a field of a response as a string, or "" if the field is missing.
func StringField(secret *api.Secret, name string) string {
	if value, ok := secret.Data[name].(interface{ String() string }); ok {
		return value.String()
	}
	text, _ := secret.Data[name].(string)
	return text
}

// SameJSON ignores encoding errors, because both values were decoded from JSON.
func SameJSON(a, b any) bool {
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return subtle.ConstantTimeCompare(x, y) == 1
}

// TokenAsAuth puts a lookup's answer in the form in which methods return a new token.
func TokenAsAuth(secret *api.Secret, token string) (*api.Secret, error) {
	accessor, err := secret.TokenAccessor()
	if err != nil {
		return nil, err
	}
	remaining, err := secret.TokenTTL()
	if err != nil {
		return nil, err
	}
	renewable, err := secret.TokenIsRenewable()
	if err != nil {
		return nil, err
	}
	own := Strings(secret.Data["policies"])
	identity := Strings(secret.Data["identity_policies"])
	return &api.Secret{
		RequestID: secret.RequestID,
		Warnings:  secret.Warnings,
		Auth: &api.SecretAuth{
			ClientToken:      token,
			Accessor:         accessor,
			Policies:         append(append([]string{}, own...), identity...),
			TokenPolicies:    own,
			IdentityPolicies: identity,
			Renewable:        renewable,
			LeaseDuration:    int(remaining.Seconds()),
		},
	}, nil
}

// DataOf takes the result of a request, and returns its data. That is nil if the server has nothing at the path.
func DataOf(secret *api.Secret, err error) (map[string]any, error) {
	if secret == nil || err != nil {
		return nil, err
	}
	return secret.Data, nil
}

// Decode converts a part of a response into out.
func Decode(value, out any) error {
	text, _ := json.Marshal(value) // cannot fail: it was decoded from JSON
	return json.Unmarshal(text, out)
}
