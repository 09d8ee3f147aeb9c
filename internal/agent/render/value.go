package render

import (
	"encoding/json"
	"maps"
	"slices"

	"github.com/hashicorp/consul-template/dependency"
	"github.com/hashicorp/vault/api"
)

// templateValue copies a response for one template, because functions such as mergeMap and sprig_set change their arguments.
func templateValue(value any) any {
	switch value := value.(type) {
	case []string:
		return slices.Clone(value)
	case *api.Secret:
		secret := &templateSecret{*value}
		secret.Data, _ = deepCopy(value.Data).(map[string]any)
		return secret
	}
	return value
}

// A templateSecret has all fields of api.Secret, including MountType. As in Vault, toJSON and toYAML print only the fields that
// Consul Template's Secret type has.
type templateSecret struct{ api.Secret }

func (s *templateSecret) MarshalJSON() ([]byte, error) { return json.Marshal(s.consulForm()) }
func (s *templateSecret) MarshalYAML() (any, error)    { return s.consulForm(), nil }

func (s *templateSecret) consulForm() *dependency.Secret {
	secret := &dependency.Secret{
		RequestID:     s.RequestID,
		LeaseID:       s.LeaseID,
		LeaseDuration: s.LeaseDuration,
		Renewable:     s.Renewable,
		Data:          s.Data,
		Warnings:      s.Warnings,
	}

	if a := s.Auth; a != nil {
		secret.Auth = &dependency.SecretAuth{
			ClientToken:   a.ClientToken,
			Accessor:      a.Accessor,
			Policies:      a.Policies,
			Metadata:      a.Metadata,
			LeaseDuration: a.LeaseDuration,
			Renewable:     a.Renewable,
		}
	}

	if w := s.WrapInfo; w != nil {
		secret.WrapInfo = &dependency.SecretWrapInfo{
			Token:           w.Token,
			TTL:             w.TTL,
			CreationTime:    w.CreationTime,
			WrappedAccessor: w.WrappedAccessor,
		}
	}
	return secret
}

func deepCopy(value any) any {
	switch value := value.(type) {
	case map[string]any:
		copied := maps.Clone(value)
		for key, item := range copied {
			copied[key] = deepCopy(item)
		}
		return copied
	case []any:
		copied := slices.Clone(value)
		for i, item := range copied {
			copied[i] = deepCopy(item)
		}
		return copied
	}
	return value
}
