package kubectl

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/client/serverconfig"
)

// exportableFields returns the role parameters of an auth method that are known to be writable and not secret.
// It returns nil for an unknown method.
func exportableFields(method string) []string {
	const token = ` alias_metadata token_bound_cidrs token_explicit_max_ttl token_max_ttl token_no_default_policy token_num_uses
		token_period token_policies token_ttl token_type`

	switch method {
	case "approle":
		return strings.Fields(`bind_secret_id local_secret_ids secret_id_bound_cidrs secret_id_num_uses secret_id_ttl` + token)
	case "cert":
		return strings.Fields(`allowed_common_names allowed_dns_sans allowed_email_sans allowed_metadata_extensions allowed_names
			allowed_organizational_units allowed_organizations allowed_uri_sans certificate display_name ocsp_ca_certificates ocsp_enabled
			ocsp_fail_open ocsp_max_retries ocsp_query_all_servers ocsp_servers_override ocsp_this_update_max_age required_extensions` + token)
	case "jwt", "oidc":
		return strings.Fields(`allowed_redirect_uris bound_audiences bound_claims bound_claims_type bound_subject callback_mode claim_mappings
			clock_skew_leeway expiration_leeway groups_claim max_age not_before_leeway oidc_scopes poll_interval role_type user_claim
			user_claim_json_pointer verbose_oidc_logging` + token)
	case "kubernetes":
		return strings.Fields(`alias_name_source audience bound_service_account_names bound_service_account_namespace_selector
			bound_service_account_namespaces` + token)
	case "ldap":
		return strings.Fields(`groups policies`)
	case "token":
		return strings.Fields(`allowed_entity_aliases allowed_policies allowed_policies_glob disallowed_policies disallowed_policies_glob orphan
			path_suffix renewable token_bound_cidrs token_explicit_max_ttl token_no_default_policy token_num_uses token_period token_type`)
	case "userpass":
		return strings.Fields(token)
	}
	return nil
}

func (e *exporter) exportRoles(ctx context.Context, method, mount string) error {
	prefix := "auth/" + mount + "/"
	if exportableFields(method) == nil {
		e.recordOmission(prefix,
			"export cannot determine which fields of the auth method %q are secret; write the manifests for its roles by hand", method)
		return nil
	}

	collection := prefix + serverconfig.RoleCollection(method) + "/"
	err := e.forEachItem(ctx, collection, func(name string, data object) {
		fields, err := roleFields(method, data)
		if err != nil {
			e.recordOmission(collection+name, "%v", err)
			return
		}
		if strings.Contains(name, "/") && method != "ldap" {
			e.recordOmission(collection+name, "the operator cannot manage a role with a slash in its name")
			return
		}

		resource := e.resourceName("VaultAuthRole", mount, name)
		e.add("VaultAuthRole", resource, collection+name, roleSpec(method, mount, name, resource, fields))
	})
	if err != nil {
		return err
	}
	if method != "ldap" {
		return nil
	}

	// For LDAP, a VaultAuthRole is a group, but users can have policies too.
	return e.forEachItem(ctx, prefix+"users/", func(name string, data object) {
		path := prefix + "users/" + name
		fields, err := roleFields(method, data)
		if err != nil {
			e.recordOmission(path, "%v", err)
			return
		}
		e.add("VaultConfig", e.resourceName("VaultConfig", mount, name), path, object{"path": path, "data": fields})
	})
}

// roleFields returns the parameters that recreate the role. It refuses a role with an unknown field: printing the field might leak a
// secret, and omitting it might widen access.
func roleFields(method string, data object) (object, error) {
	known := exportableFields(method)
	fields := object{}
	var unknown []string
	for _, name := range slices.Sorted(maps.Keys(data)) {
		value := data[name]
		// A deprecated parameter is exported under its current name, unless that has a value of its own.
		if current := serverconfig.Replacement(name); slices.Contains(known, current) {
			if !isEmpty(data[current]) {
				continue
			}
			name = current
		}

		repeatsRoleName := name == "name" && method == "token"
		if isDefault(name, value) || repeatsRoleName {
			continue
		}

		switch {
		case !slices.Contains(known, name):
			unknown = append(unknown, name)
		case strings.Contains(fmt.Sprint(value), "PRIVATE KEY"):
			return nil, fmt.Errorf("the role's field %s contains a private key; remove the key from the role on the server", name)
		default:
			fields[name] = readableDuration(name, value)
		}
	}

	if len(unknown) > 0 {
		return nil, fmt.Errorf("export cannot determine whether the value of %s is secret; write the manifest for this role by hand",
			strings.Join(unknown, ", "))
	}
	return fields, nil
}

// isDefault reports whether a role gets this value if the parameter is omitted.
func isDefault(field string, value any) bool {
	switch field {
	case "bind_secret_id", "renewable", "ocsp_max_retries": // their defaults are not empty
		return value == nil
	case "token_type":
		return value == "default" || isEmpty(value)
	}
	return isEmpty(value)
}

func isEmpty(value any) bool {
	switch value := value.(type) {
	case []any:
		return len(value) == 0
	case object:
		return len(value) == 0
	}
	return value == nil || value == "" || value == false || value == json.Number("0")
}

// readableDuration formats a TTL or period in seconds as, for example, 24h. Other values are unchanged.
func readableDuration(field string, value any) any {
	isDuration := strings.HasSuffix(field, "_ttl") || field == "token_period"
	if !isDuration {
		return value
	}

	number, _ := value.(json.Number)
	seconds, err := number.Int64()
	if err != nil || seconds <= 0 {
		return value
	}

	switch {
	case seconds%3600 == 0:
		return fmt.Sprintf("%dh", seconds/3600)
	case seconds%60 == 0:
		return fmt.Sprintf("%dm", seconds/60)
	}
	return fmt.Sprintf("%ds", seconds)
}

// roleSpec builds a VaultAuthRole's spec. Parameters without a dedicated field go into data.
func roleSpec(method, mount, name, resource string, fields object) object {
	spec := object{"method": method, "mount": mount, "name": name}
	if strings.HasPrefix(mount, "auth/") {
		spec["mount"] = "auth/" + mount // the operator removes this prefix once
	}

	dedicatedFields := map[string]string{
		serverconfig.PoliciesField(method): "policies",
		"token_ttl":                        "ttl",
		"bound_service_account_names":      "serviceAccounts",
		"bound_service_account_namespaces": "serviceAccountNamespaces",
	}
	for parameter, field := range dedicatedFields {
		if value, ok := fields[parameter]; ok {
			spec[field] = value
			delete(fields, parameter)
		}
	}
	if len(fields) > 0 {
		spec["data"] = fields
	}

	if method == "userpass" { // the operator needs this Secret only if the user does not exist
		spec["secretData"] = []any{
			object{"field": "password", "createOnly": true, "secretKeyRef": object{"name": resource, "key": "password"}},
		}
	}
	return spec
}
