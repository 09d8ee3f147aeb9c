package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	slash "path"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"
)

// printSecret prints an answer of the logical API: one field of it, or all of it.
func (s *screen) printSecret(secret *api.Secret) error {
	if s.options.field != "" {
		return s.printField(secret, s.options.field)
	}
	s.warnings(secret.Warnings)
	return s.print(secret, func() string { return s.secretTable(secret) })
}

func (s *screen) secretTable(secret *api.Secret) string {
	var rows []string
	for _, f := range secretFields(secret) {
		text := fmt.Sprint(f.text)
		if s.OutIsTerminal {
			text = escapeInvisible(text)
		}
		rows = append(rows, row(s.outName(f.name), text))
	}
	rows = append(rows, s.mapRows(secret.Data)...)
	if len(rows) == 0 {
		return "" // an answer of warnings alone
	}
	return keyValue(rows...)
}

// namedField is a field of an answer outside its data: text is for tables, value for -field (durations
// there are bare seconds, for scripts).
type namedField struct {
	name  string
	text  any
	value any
}

func field(name string, value any) namedField { return namedField{name, value, value} }

func humanised(name string, seconds int) namedField {
	return namedField{name, humanSeconds(seconds), seconds}
}

// secretFields lists the fields outside the data in the order Vault prints them.
func secretFields(secret *api.Secret) []namedField {
	var fields []namedField
	switch {
	case secret.LeaseID != "":
		fields = append(fields, field("lease_id", secret.LeaseID), humanised("lease_duration", secret.LeaseDuration),
			field("lease_renewable", secret.Renewable))
	case secret.LeaseDuration > 0:
		// With no lease the duration is a hint how often to read again.
		fields = append(fields, humanised("refresh_interval", secret.LeaseDuration))
	}
	if auth := secret.Auth; auth != nil {
		if auth.MFARequirement != nil {
			fields = append(fields, mfaFields(auth.MFARequirement)...)
		} else {
			fields = append(fields, authFields(auth)...)
		}
	}
	if wrap := secret.WrapInfo; wrap != nil {
		fields = append(fields, wrapFields(wrap)...)
	}
	return fields
}

func authFields(auth *api.SecretAuth) []namedField {
	duration := humanised("token_duration", auth.LeaseDuration)
	if auth.LeaseDuration == 0 {
		duration.text = "∞"
	}
	fields := []namedField{
		field("token", auth.ClientToken),
		field("token_accessor", auth.Accessor),
		duration,
		field("token_renewable", auth.Renewable),
		quoted("token_policies", auth.TokenPolicies),
		quoted("identity_policies", auth.IdentityPolicies),
		quoted("policies", auth.Policies),
	}
	for _, key := range sortedKeys(auth.Metadata) {
		fields = append(fields, field("token_meta_"+key, auth.Metadata[key]))
	}
	return fields
}

func quoted(name string, values []string) namedField {
	return namedField{name, fmt.Sprintf("%q", values), values}
}

func wrapFields(wrap *api.SecretWrapInfo) []namedField {
	fields := []namedField{
		field("wrapping_token:", wrap.Token),
		field("wrapping_accessor:", wrap.Accessor),
		humanised("wrapping_token_ttl:", wrap.TTL),
		field("wrapping_token_creation_time:", wrap.CreationTime.Format("2006-01-02 15:04:05.999999999 -0700 MST")),
		field("wrapping_token_creation_path:", wrap.CreationPath),
	}
	if wrap.WrappedAccessor != "" {
		fields = append(fields, field("wrapped_accessor:", wrap.WrappedAccessor))
	}
	return fields
}

// printField prints one field: of those outside the data, of the data, or "data" itself.
func (s *screen) printField(secret *api.Secret, name string) error {
	for _, f := range secretFields(secret) {
		if strings.TrimSuffix(f.name, ":") == name {
			return s.printValue(f.value)
		}
	}
	if value, ok := secret.Data[name]; ok {
		if value == nil && s.isTable() { // a script would use "<nil>" as the secret
			return usagef("Field %q not present in secret: its value is null", name)
		}
		return s.printValue(value)
	}
	if name == "data" && secret.Data != nil {
		return s.printValue(secret.Data)
	}
	return usagef("Field %q not present in secret", name)
}

// printValue prints a single value; as JSON or YAML if that was asked for, otherwise bare. Without a
// terminal no newline follows, so that the value can be piped as it is.
func (s *screen) printValue(value any) error {
	if s.options.format == "json" || s.options.format == "yaml" {
		return s.print(value, nil)
	}
	text := ""
	switch v := value.(type) {
	case string:
		text = v
	case json.Number:
		text = v.String()
	case time.Time:
		text = v.Format(time.RFC3339Nano)
	default:
		text = fmt.Sprint(v)
	}
	if s.OutIsTerminal {
		text += "\n"
	}
	_, err := fmt.Fprint(s.Stdout, text)
	return err
}

// printKeys prints the answer of a list: its keys, or all of it when it was wrapped instead.
func (s *screen) printKeys(secret *api.Secret, path string) error {
	if secret != nil && secret.WrapInfo != nil {
		return s.printSecret(secret)
	}
	var keys []any
	if secret != nil {
		s.warnings(secret.Warnings)
		keys, _ = secret.Data["keys"].([]any)
	}
	if len(keys) == 0 {
		if !s.isTable() {
			if err := s.print(struct{}{}, nil); err != nil {
				return err
			}
			return silent(exitAPI)
		}
		return answerf("No value found at %s", s.errName(path))
	}
	return s.print(keys, func() string {
		rows := []string{row("Keys")}
		for _, key := range keys {
			rows = append(rows, row(s.outName(fmt.Sprint(key))))
		}
		return table(rows)
	})
}

// printKeyInfo prints a list with a column for each field of its key_info. As JSON or YAML it prints the whole response.
func (s *screen) printKeyInfo(secret *api.Secret, path string) error {
	if secret == nil || len(texts(secret.Data["keys"])) == 0 {
		return s.printKeys(secret, path)
	}
	s.warnings(secret.Warnings)
	return s.print(secret, func() string {
		info, _ := secret.Data["key_info"].(map[string]any)
		all := map[string]any{}
		for _, entry := range info {
			fields, _ := entry.(map[string]any)
			maps.Copy(all, fields)
		}
		names := sortedKeys(all)
		rows := []string{strings.Join(append([]string{"Keys"}, names...), cellDelimiter)}
		for _, key := range texts(secret.Data["keys"]) {
			fields, _ := info[key].(map[string]any)
			cells := []any{s.outName(key)}
			for _, name := range names {
				value, found := fields[name]
				if !found {
					value = ""
				}
				if text, isText := value.(string); isText { // such as the name of an entity
					value = s.outName(text)
				}
				cells = append(cells, value)
			}
			rows = append(rows, row(cells...))
		}
		return table(rows)
	})
}

// lineSpace is what a script may leave around a path. The server refuses these characters, so no name has them.
const lineSpace = "\t\r\n"

// cleanPath is a path as the API wants it: without a slash at either end, and without empty, "." and ".." segments.
// It keeps spaces, because "db" and "db " are two names.
func cleanPath(name string) string {
	name = strings.Trim(strings.Trim(name, lineSpace), "/")
	if name == "" {
		return ""
	}
	return strings.Trim(slash.Clean("/"+name), "/")
}

// mountPath is the path of a mount as Vault prints it: one slash at the end.
func mountPath(path string) string { return cleanPath(path) + "/" }

// mfaFields returns the output fields for a login that is waiting for MFA.
func mfaFields(requirement *api.MFARequirement) []namedField {
	fields := []namedField{field("mfa_request_id", requirement.MFARequestID)}
	for _, name := range sortedKeys(requirement.MFAConstraints) {
		for _, m := range requirement.MFAConstraints[name].Any {
			prefix := "mfa_constraint_" + name + "_" + m.Type + "_"
			fields = append(fields, field(prefix+"id", m.ID), field(prefix+"uses_passcode", m.UsesPasscode))
			if m.Name != "" {
				fields = append(fields, field(prefix+"name", m.Name))
			}
		}
	}
	return fields
}

// printWritten prints the answer to a write, which is often nothing but success.
func printWritten(c *call, secret *api.Secret, path string) error {
	if secret == nil {
		if c.options.field != "" {
			return usagef("The write succeeded, but its response is empty and has no field %q: leave out -field", c.options.field)
		}
		c.success("Data written to: %s", c.outName(path))
		return nil
	}
	if secret.Auth == nil && secret.WrapInfo == nil && len(secret.Data) == 0 && c.isTable() && c.options.field == "" {
		c.success("Data written to: %s", c.outName(path))
		c.warnings(secret.Warnings)
		return nil
	}
	return c.printSecret(secret)
}

// printDeleted prints the answer to a delete.
func printDeleted(c *call, secret *api.Secret, path string) error {
	if secret != nil && (len(secret.Data) > 0 || secret.WrapInfo != nil || !c.isTable()) {
		return c.printSecret(secret)
	}
	c.success("Data deleted (if it existed) at: %s", c.outName(path))
	if secret != nil {
		c.warnings(secret.Warnings)
	}
	return nil
}
