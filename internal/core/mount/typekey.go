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

// SecretsKey is the key, in a table of types, of a secrets engine that has the name of an auth method, such as ldap.
// Every other type's key is its name.
func SecretsKey(name string) string { return secretsPrefix + name }

// TypeName is the name by which users enable the type with that key.
func TypeName(key string) string { return strings.TrimPrefix(key, secretsPrefix) }

// findType returns the auth method or secrets engine of that name. If only the other of the two exists, it returns
// that one, so that the caller can name the mistake.
func findType(types map[string]Type, name string, auth bool) (Type, bool) {
	if TypeName(name) != name {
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

// Reserved reports whether a secrets or auth plugin must not have that name, given the types that can be enabled.
func Reserved(types map[string]Type, name string) bool {
	_, builtin := findType(types, name, false)
	return builtin || slices.Contains([]string{"cubbyhole", "generic", "identity", "kv-v1", "kv-v2", "plugin", "system", "token"}, name)
}

// storedEntry is an Entry without its JSON methods.
type storedEntry Entry

// MarshalJSON stores the secrets engines kubernetes and ldap by their SecretsKey. A build that lacks them then refuses
// the table. By name alone, it would serve the auth method's login there, with the engine's configuration.
// A plugin's name gets a prefix too: a build without plugins would drop Entry.Plugin when it saves the table.
func (e Entry) MarshalJSON() ([]byte, error) {
	if e.Plugin != nil {
		e.Type = pluginPrefix + e.Type
	} else if !e.Auth() && (e.Type == "kubernetes" || e.Type == "ldap") {
		e.Type = SecretsKey(e.Type)
	}
	return json.Marshal(storedEntry(e))
}

// UnmarshalJSON reads what MarshalJSON writes.
func (e *Entry) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, (*storedEntry)(e))
	e.Type = strings.TrimPrefix(TypeName(e.Type), pluginPrefix)
	return err
}
