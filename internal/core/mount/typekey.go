package mount

import (
	"encoding/json"
	"slices"
	"strings"
)

const (
	secretsPrefix = "secret/"
	pluginPrefix  = "plugin/"
)

// SecretsKey returns the key in the type table for a secrets engine that shares its name with an auth method, such as ldap. Every other
// type is keyed by its name.
func SecretsKey(name string) string { return secretsPrefix + name }

// TypeName is the name by which users enable the type with that key.
func TypeName(key string) string { return strings.TrimPrefix(key, secretsPrefix) }

// findType returns the named auth method or secrets engine. If only the other kind exists, it returns that, so that the caller can
// explain the mistake.
func findType(types map[string]Type, name string, auth bool) (Type, bool) {
	if strings.HasPrefix(name, secretsPrefix) { // a key of the table is not a type's name
		return Type{}, false
	}

	first, second := SecretsKey(name), name
	if auth {
		first, second = second, first
	}

	if t, ok := types[first]; ok {
		return t, true
	}
	t, ok := types[second]
	return t, ok
}

// IsReservedType reports whether a built-in type has the name, so that no secrets or auth plugin may use it.
func IsReservedType(types map[string]Type, name string) bool {
	_, builtin := findType(types, name, false)
	return builtin || slices.Contains([]string{"cubbyhole", "generic", "identity", "kv-v1", "kv-v2", "plugin", "system", "token"}, name)
}

// storedEntry is an Entry without its JSON methods.
type storedEntry Entry

// MarshalJSON stores the kubernetes and ldap secrets engines under their SecretsKey, so that a build without them rejects the table.
// Given the bare name, that build would serve the auth method's login with the engine's configuration. Plugin names get a prefix too,
// because a build without plugins would drop Entry.Plugin when it saves the table.
func (e Entry) MarshalJSON() ([]byte, error) {
	sharesName := e.Type == "kubernetes" || e.Type == "ldap"
	if e.Plugin != nil {
		e.Type = pluginPrefix + e.Type
	} else if !e.Auth() && sharesName {
		e.Type = SecretsKey(e.Type)
	}
	return json.Marshal(storedEntry(e))
}

func (e *Entry) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*storedEntry)(e))
	e.Type = strings.TrimPrefix(TypeName(e.Type), pluginPrefix)
	return err
}
