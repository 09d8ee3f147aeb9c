package cli

import (
	"crypto/subtle"
	"encoding/json"
	"fmt"

	"github.com/hashicorp/vault/api"
)

func texts(value any) []string {
	values, _ := value.([]any)
	list := make([]string, 0, len(values))
	for _, v := range values {
		list = append(list, fmt.Sprint(v))
	}
	return list
}

// stringField returns a field of a response as a string, or "" if the field is missing.
func stringField(secret *api.Secret, name string) string {
	if value, ok := secret.Data[name].(interface{ String() string }); ok {
		return value.String()
	}
	text, _ := secret.Data[name].(string)
	return text
}

// sameJSON ignores encoding errors, because both values were decoded from JSON.
func sameJSON(a, b any) bool {
	x, _ := json.Marshal(a)
	y, _ := json.Marshal(b)
	return subtle.ConstantTimeCompare(x, y) == 1
}

// tokenAsAuth puts a lookup's answer in the form in which methods return a new token.
func tokenAsAuth(secret *api.Secret, token string) (*api.Secret, error) {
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
	own := texts(secret.Data["policies"])
	identity := texts(secret.Data["identity_policies"])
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
