package mirror

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// informational reports whether a field of a response is not a setting, or tunes what the new server does not need.
func informational(name string, value any) bool {
	return name == "schema" && value == "openldap" || slices.Contains([]string{
		"name", "status", "token_reviewer_jwt_set", "running_plugin_version", "next_vault_rotation", "last_vault_rotation",
		"disable_automated_rotation", "skip_static_role_import_rotation", "min_startup_backoff_duration", "max_startup_backoff_duration",
	}, name)
}

// harmless reports whether an object gives no more access without this parameter. Any other may be a restriction.
func harmless(name string) bool {
	return slices.Contains([]string{
		"password_policy", "schema", "allow_token_displayname",
		"rotation_period", "rotation_schedule", "rotation_window", "rotation_policy", "rotation_url",
	}, name)
}

// helpParameter matches a parameter in the help text of a path.
var helpParameter = regexp.MustCompile(`(?m)^    (\w+) \(`)

// parameters returns the names that the new server knows at a path. It only warns of others, after it has stored the rest.
func (r *realm) parameters(ctx context.Context, at string) ([]string, error) {
	if names, ok := r.described.Load(r.path + at); ok {
		return names.([]string), nil
	}
	help, err := r.to.HelpWithContext(ctx, at)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, match := range helpParameter.FindAllStringSubmatch(help.Help, -1) {
		names = append(names, match[1])
	}
	r.described.Store(r.path+at, names)
	return names, nil
}

// putRestricted copies an object that may have restrictions, with all of them or not at all. It reports whether the new server has it.
func (r *realm) putRestricted(ctx context.Context, at string, data map[string]any) (bool, error) {
	if cause := r.missing.ofPolicies(data); cause != "" {
		r.withhold(ctx, at, data, cause)
		return false, nil
	}
	known, err := r.parameters(ctx, at)
	if err != nil {
		r.lose(at, "not copied: the new server does not describe this path: "+short(err))
		return false, unless(err)
	}
	want := given(data)
	var unknown, dropped []string
	for _, name := range slices.Sorted(maps.Keys(want)) {
		switch {
		case slices.Contains(known, name):
			continue
		case isZero(want[name]) || informational(name, want[name]):
		case harmless(name):
			dropped = append(dropped, name)
		default:
			unknown = append(unknown, name)
		}
		delete(want, name)
	}
	if len(unknown) > 0 {
		r.withhold(ctx, at, data, "it sets "+strings.Join(unknown, ", ")+", which the new server does not support and which may be a restriction")
		return false, nil
	}
	if err := r.write(ctx, at, want); broken(err) {
		return false, err
	} else if err != nil {
		r.refused(ctx, at, data, err)
		return false, nil
	}
	if len(dropped) > 0 {
		r.lose(at, "copied without "+strings.Join(dropped, ", ")+", which the new server does not support")
	}
	return true, nil
}

// refused reports the new server's refusal of an object. An earlier copy may lack a restriction that the object has gained since, so it is deleted.
func (r *realm) refused(ctx context.Context, at string, data map[string]any, err error) {
	if r.before(at) != (state{}) {
		r.withhold(ctx, at, data, "the new server refuses it: "+short(err))
		return
	}
	r.lose(at, "the new server refuses it: "+short(err))
}
