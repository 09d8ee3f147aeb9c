package serverconfig

import (
	"cmp"
	"fmt"
	"strings"
)

// A mount is created with nested settings, but tuned with flat ones. This package names them config.NAME and options.NAME.

// lockoutField is the prefix of the lockout settings, which only PATH/tune can set.
const lockoutField = "config.user_lockout_config"

func lockoutSettings() []string {
	return []string{"lockout_threshold", "lockout_duration", "lockout_counter_reset_duration", "lockout_disable"}
}

func isMount(path string) bool {
	return strings.HasPrefix(path, "sys/mounts/") || strings.HasPrefix(path, "sys/auth/")
}

func mountSchema() Schema {
	fields := Values{"config.token_type": "default-service", "config.listing_visibility": "hidden"}
	for name := range strings.FieldsSeq(`type description local seal_wrap external_entropy_access plugin_version
		config.default_lease_ttl config.max_lease_ttl config.force_no_cache
		config.audit_non_hmac_request_keys config.audit_non_hmac_response_keys config.passthrough_request_headers
		config.allowed_response_headers config.trim_request_trailing_slashes config.allowed_managed_keys
		config.delegated_auth_accessors config.identity_token_key`) {
		fields[name] = nil
	}
	for _, name := range lockoutSettings() {
		fields[lockoutField+"."+name] = nil
	}
	return Schema{Template: "/mounts/{path}", Fields: fields}
}

func flattenMount(values Values) Values {
	flat := Values{}
	for name, value := range values {
		nested, isMap := value.(map[string]any)
		isGroup := name == "config" || name == "options"
		if !isMap || !isGroup {
			flat[name] = value
			continue
		}
		for key, inner := range nested {
			flat[name+"."+key] = inner
		}
	}

	if lockout, isMap := flat[lockoutField].(map[string]any); isMap {
		delete(flat, lockoutField)
		for key, value := range lockout {
			flat[lockoutField+"."+strings.TrimPrefix(key, "user_")] = value // reads return this prefix
		}
	}

	if version, ok := strings.CutPrefix(formatScalar(flat["type"]), "kv-v"); ok {
		flat["type"] = "kv"
		flat["options.version"] = version
	}
	return flat
}

// mountRequests creates a mount or tunes an existing one. It never removes a mount to change it.
func mountRequests(path string, values, current Values) ([]Request, error) {
	create := Values{}
	tune := Values{}
	config := Values{}
	options := Values{}
	lockout := Values{}
	exists := current != nil
	currentKVVersion := cmp.Or(formatScalar(current["options.version"]), "1")

	for name, value := range values {
		group, key, _ := strings.Cut(name, ".")
		if strings.HasSuffix(name, "_ttl") || group == "options" {
			value = formatScalar(value) // Vault requires a string here
		}

		switch {
		case name == "options.version" && exists && value != currentKVVersion:
			// An upgrade cannot be undone, and moves every secret to a path that existing clients and policies do not name.
			return nil, fmt.Errorf("%s is KV version %s on the server, and the operator does not change KV versions: "+
				"correct the spec, or upgrade a version 1 mount with `vault kv enable-versioning`", path, currentKVVersion)
		case group == "options":
			options[key] = value
		case strings.HasPrefix(name, lockoutField+"."):
			lockout[strings.TrimPrefix(name, lockoutField+".")] = value
		case group == "config":
			config[key] = value
			tune[key] = value
		case name == "description" || name == "plugin_version":
			create[name] = value
			tune[name] = value
		case exists && !equal(value, current[name], false): // the remaining parameters are fixed at creation
			return nil, fmt.Errorf(
				"the parameter %s of %s is %q on the server and cannot be changed: correct the spec, or use another path",
				name, path, formatScalar(current[name]))
		default:
			create[name] = value
		}
	}
	if len(lockout) > 0 {
		tune["user_lockout_config"] = lockout
	}

	var requests []Request
	if !exists {
		create["config"] = config
		create["options"] = options
		requests = append(requests, Request{path, create})
		if len(lockout) == 0 { // only the lockout settings need a tune request after the creation
			return requests, nil
		}
	} else if len(options) > 0 {
		tune["options"] = options
	}

	if len(tune) > 0 {
		requests = append(requests, Request{path + "/tune", tune})
	}
	return requests, nil
}
