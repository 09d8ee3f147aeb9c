// Package serverconfig compares a server's configuration with a resource's spec, and decides what to write. The server's OpenAPI help
// supplies each path's fields and defaults. A [Baseline] taken after a write separates later drift from values that the server computes or
// hides. The package sends no requests and imports only the standard library, so the kubectl plugin can use it too.
package serverconfig

// RoleCollection returns the path below an auth method's mount that lists its roles.
func RoleCollection(method string) string {
	switch method {
	case "cert":
		return "certs"
	case "ldap":
		return "groups"
	case "token":
		return "roles"
	case "userpass":
		return "users"
	}
	return "role"
}

// PoliciesField returns the name of a role's policies parameter.
func PoliciesField(method string) string {
	switch method {
	case "ldap":
		return "policies"
	case "token":
		return "allowed_policies"
	}
	return "token_policies"
}

// Replacement returns the current name of a deprecated role parameter, or "" for any other. It applies only to paths
// that know the current name: ttl is not deprecated on a PKI role.
func Replacement(field string) string {
	switch field {
	case "policies", "ttl", "max_ttl", "period", "num_uses", "bound_cidrs", "explicit_max_ttl":
		return "token_" + field
	case "lease":
		return "token_ttl"
	case "bound_cidr_list":
		return "secret_id_bound_cidrs"
	}
	return ""
}
