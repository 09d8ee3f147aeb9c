package gateway

import (
	"encoding/json"
	"slices"

	"github.com/strongroom/strongroom/engine"
)

// unsupportedParameter is a parameter of Vault that no route here declares, and that is not safe to ignore.
type unsupportedParameter struct {
	mountTypes []string // nil: all. "TYPE/ROUTE" is one route of a type
	names      []string
	accepted   string // a value that asks for what happens anyway; zero values are accepted too
	advice     string
}

const snapshotAdvice = "send the snapshot ID as a query parameter, as the CLI's -snapshot-id flag does"

// unsupportedParameters lists them. TestVaultParameters in internal/server finds those that are missing.
func unsupportedParameters() []unsupportedParameter {
	on := func(types ...string) []string { return types }
	return []unsupportedParameter{
		{on("token"), []string{"alias_metadata"}, "", "set custom_metadata on the entity alias instead"},
		{nil, []string{"read_snapshot_id", "recover_snapshot_id"}, "", snapshotAdvice},
		{on("cert"), []string{"lease"}, "", "use token_ttl"},
		{on("jwt", "oidc"), []string{"distributed_claim_access_token"}, "", "configure the identity provider to include the user's groups in the JWT"},
		{on("ldap/config"), []string{"password_policy"}, "", "config/rotate-root generates a random password"},
		{on("ldap/config", "openldap/config"), []string{"rotation_period", "rotation_schedule", "rotation_window", "rotation_policy"}, "", "schedule your own job that writes to rotate-root"},
		{on("ldap/config", "openldap/config"), []string{"userfilter"}, "({{.UserAttr}}={{.Username}})", "set userdn to a narrower base DN, or set the dn parameter on each static role"},
		{on("ldap", "openldap"), []string{"rotation_schedule", "rotation_window", "rotation_policy"}, "", "give the static role a rotation_period"},
		{on("ldap/config", "openldap/config"), []string{"ttl", "max_ttl"}, "", "give each static role a rotation_period"},
		{on("ldap/config", "openldap/config"), []string{"self_managed"}, "", "the server uses the binddn account for all password changes"},
		{on("database"), []string{"rotation_period", "rotation_schedule", "rotation_window", "rotation_policy"}, "", "schedule your own job that writes to rotate-root"},
		{on("database"), []string{"skip_import_rotation", "skip_static_role_import_rotation"}, "", "a new static role always gets a new password"},
		{on("database"), []string{"self_managed_password"}, "", "configure the connection with a database user that is allowed to change the role's password"},
		{on("identity"), []string{"scim_client_id"}, "", "store the SCIM client ID in the metadata parameter instead"},
		{on("transit"), []string{"iv"}, "", "AES-CBC keys are not supported"},
		{on("transit"), []string{"hybrid_key_type_ec", "hybrid_key_type_pqc"}, "", "hybrid keys are not supported"},
		{on("transit"), []string{"mac_length"}, "", "CMAC keys are not supported"},
		{on("system"), []string{"entropy_source"}, "platform", "passwords come from the operating system's random number generator"},
		{on("system/policy/{name...}", "system/policies/acl/{name...}"), []string{"dry_run"}, "", "to preview a policy, use sys/access/dry-run/NAME"},
		{on("system/capabilities-self"), []string{"namespace"}, "root", "send the header X-Vault-Namespace"},
	}
}

// refuseUnsupported returns an error if the request sets one of unsupportedParameters on a route that does not declare it.
func refuseUnsupported(v *visit) error {
	if err := refuseMistakenRecover(v); err != nil {
		return err
	}
	if v.route.FreeForm || len(v.ignored) == 0 && len(v.query()) == 0 {
		return nil
	}
	mountType := v.Mount.Entry.Type
	route := mountType + "/" + v.route.Path
	for _, p := range unsupportedParameters() {
		if p.mountTypes != nil && !slices.Contains(p.mountTypes, mountType) && !slices.Contains(p.mountTypes, route) {
			continue
		}
		for _, name := range p.names {
			given := slices.Contains(v.ignored, name) || v.query()[name] != nil
			if !given || slices.ContainsFunc(v.route.Fields, func(f engine.Field) bool { return f.Name == name }) {
				continue
			}
			data, _, err := engine.Decode([]engine.Field{{Name: name, Type: engine.Any}}, v.req.Body, v.query(), nil)
			if err != nil || !isDefault(data.Raw(name), p.accepted) {
				return engine.Invalidf("%s is not supported here, so leave it out: %s", name, p.advice)
			}
		}
	}
	return nil
}

// isDefault reports whether raw is accepted or a zero value. Terraform and other clients send those for unset parameters.
func isDefault(raw json.RawMessage, accepted string) bool {
	var value any
	_ = json.Unmarshal(raw, &value) // Decode has validated it; null leaves raw empty
	switch value := value.(type) {
	case string:
		return slices.Contains([]string{"", "0", "0s", "false", accepted}, value)
	case []any:
		return len(value) == 0
	case map[string]any:
		return len(value) == 0
	}
	return value == nil || value == false || value == 0.0
}
