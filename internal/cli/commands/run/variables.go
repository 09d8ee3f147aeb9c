package run

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// collectVariables computes all variables anew. It reads the secrets that the runner does not have yet.
func (r *runner) collectVariables(ctx context.Context) error {
	r.secretVariables = map[string]string{}
	r.plainVariables = map[string]string{}

	// Flags come first, because only the response tells which names -env=PATH overrides.
	for _, text := range r.envFlags {
		if err := r.addVariables(ctx, text); err != nil {
			return err
		}
	}
	return r.addFileVariables(ctx, r.fileVariables)
}

// variables returns the plain and the secret variables.
func (r *runner) variables() map[string]string {
	variables := maps.Clone(r.plainVariables)
	maps.Copy(variables, r.secretVariables)
	return variables
}

// variableName matches the environment variable names that every shell and program accepts.
var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// cutName splits the value of -env. The name is optional.
func cutName(text string) (name, source string) {
	name, source, hasName := strings.Cut(text, "=")
	if !hasName || !variableName.MatchString(name) {
		return "", text
	}
	return name, source
}

// envPaths completes the path in the value of -env.
func envPaths(ctx context.Context, c *cli.Call, typed string) []string {
	_, source := cutName(typed)
	return cli.Prefixed(strings.TrimSuffix(typed, source), cli.KVPaths(ctx, c, source))
}

func (r *runner) addVariables(ctx context.Context, text string) error {
	name, source := cutName(text)
	path, field, hasField := strings.Cut(source, "#")
	path = cli.CleanPath(r.ResolveSecretPath(ctx, path))
	hasEmptyField := hasField && field == ""
	if path == "" || hasEmptyField {
		return cli.Usagef("-env=%s does not specify a secret: use the format NAME=PATH#FIELD, such as DB_PASSWORD=secret/app#password",
			text)
	}

	if hasField {
		return r.addField(ctx, cmp.Or(name, field), path, field)
	}

	fields, err := r.readSecret(ctx, path)
	if err != nil {
		return err
	}
	if name == "" {
		return r.setAllVariables(fields, path)
	}

	keys := cli.SortedKeys(fields)
	if len(keys) != 1 {
		return cli.Usagef("%s has the fields %s: choose one with -env=%s=%s#FIELD", path, strings.Join(keys, ", "), name, path)
	}
	return r.setVariable(name, fields[keys[0]], path)
}

func (r *runner) addField(ctx context.Context, name, path, field string) error {
	fields, err := r.readSecret(ctx, path)
	if err != nil {
		return err
	}

	value, ok := fields[field]
	if !ok {
		return cli.Responsef("%s has no field %q: its fields are %s", path, field, strings.Join(cli.SortedKeys(fields), ", "))
	}
	return r.setVariable(name, value, path)
}

// setAllVariables names each variable after its field.
func (r *runner) setAllVariables(fields map[string]any, path string) error {
	for key, value := range fields {
		if !variableName.MatchString(key) {
			return cli.Responsef("The field %q of %s is not a valid variable name: choose a name with -env=NAME=%s#%s",
				key, path, path, key)
		}
		if err := r.setVariable(key, value, path); err != nil {
			return err
		}
	}
	return nil
}

func (r *runner) setVariable(name string, value any, path string) error {
	text, ok := value.(string)
	if !ok {
		encoded, err := json.Marshal(value)
		if err != nil {
			return err
		}
		text = string(encoded)
	}

	if strings.ContainsRune(text, 0) {
		return cli.Responsef("The value for %s from %s contains a NUL byte, which is not allowed in an environment variable", name, path)
	}
	if _, exists := r.secretVariables[name]; exists {
		return cli.Usagef("The variable %s is set twice: remove one -env", name)
	}
	r.secretVariables[name] = text
	return nil
}
