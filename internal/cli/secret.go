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

// PrintSecret prints an answer of the logical API: one field of it, or all of it.
func (s *Screen) PrintSecret(secret *api.Secret) error {
	if s.Options.Field != "" {
		return s.PrintField(secret, s.Options.Field)
	}
	s.Warnings(secret.Warnings)
	return s.Print(secret, func() string { return s.secretTable(secret) })
}

func (s *Screen) secretTable(secret *api.Secret) string {
	var rows []string
	for _, f := range secretFields(secret) {
		text := fmt.Sprint(f.Text)
		if s.OutIsTerminal {
			text = EscapeInvisible(text)
		}
		rows = append(rows, Row(s.OutName(f.Name), text))
	}
	rows = append(rows, s.mapRows(secret.Data)...)
	if len(rows) == 0 {
		return "" // an answer of warnings alone
	}
	return KeyValue(rows...)
}

// NamedField is a field of an answer outside its data: Text is for tables, Value for -field (durations
// there are bare seconds, for scripts).
type NamedField struct {
	Name  string
	Text  any
	Value any
}

func Field(name string, value any) NamedField { return NamedField{name, value, value} }

func humanised(name string, seconds int) NamedField {
	return NamedField{name, HumanSeconds(seconds), seconds}
}

// secretFields lists the fields outside the data in the order Vault prints them.
func secretFields(secret *api.Secret) []NamedField {
	var fields []NamedField
	switch {
	case secret.LeaseID != "":
		fields = append(fields, Field("lease_id", secret.LeaseID), humanised("lease_duration", secret.LeaseDuration),
			Field("lease_renewable", secret.Renewable))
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

func authFields(auth *api.SecretAuth) []NamedField {
	duration := humanised("token_duration", auth.LeaseDuration)
	if auth.LeaseDuration == 0 {
		duration.Text = "∞"
	}
	fields := []NamedField{
		Field("token", auth.ClientToken),
		Field("token_accessor", auth.Accessor),
		duration,
		Field("token_renewable", auth.Renewable),
		quoted("token_policies", auth.TokenPolicies),
		quoted("identity_policies", auth.IdentityPolicies),
		quoted("policies", auth.Policies),
	}
	for _, key := range SortedKeys(auth.Metadata) {
		fields = append(fields, Field("token_meta_"+key, auth.Metadata[key]))
	}
	return fields
}

func quoted(name string, values []string) NamedField {
	return NamedField{name, fmt.Sprintf("%q", values), values}
}

func wrapFields(wrap *api.SecretWrapInfo) []NamedField {
	fields := []NamedField{
		Field("wrapping_token:", wrap.Token),
		Field("wrapping_accessor:", wrap.Accessor),
		humanised("wrapping_token_ttl:", wrap.TTL),
		Field("wrapping_token_creation_time:", wrap.CreationTime.Format("2006-01-02 15:04:05.999999999 -0700 MST")),
		Field("wrapping_token_creation_path:", wrap.CreationPath),
	}
	if wrap.WrappedAccessor != "" {
		fields = append(fields, Field("wrapped_accessor:", wrap.WrappedAccessor))
	}
	return fields
}

// PrintField prints one field: of those outside the data, of the data, or "data" itself.
func (s *Screen) PrintField(secret *api.Secret, name string) error {
	for _, f := range secretFields(secret) {
		if strings.TrimSuffix(f.Name, ":") == name {
			return s.printValue(f.Value)
		}
	}
	if value, ok := secret.Data[name]; ok {
		if value == nil && s.IsTable() { // a script would use "<nil>" as the secret
			return Usagef("Field %q not present in secret: its value is null", name)
		}
		return s.printValue(value)
	}
	if name == "data" && secret.Data != nil {
		return s.printValue(secret.Data)
	}
	return Usagef("Field %q not present in secret", name)
}

// printValue prints a single value; as JSON or YAML if that was asked for, otherwise bare. Without a
// terminal no newline follows, so that the value can be piped as it is.
func (s *Screen) printValue(value any) error {
	if s.Options.Format == "json" || s.Options.Format == "yaml" {
		return s.Print(value, nil)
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

// PrintKeys prints the answer of a list: its keys, or all of it when it was wrapped instead.
func (s *Screen) PrintKeys(secret *api.Secret, path string) error {
	if secret != nil && secret.WrapInfo != nil {
		return s.PrintSecret(secret)
	}
	var keys []any
	if secret != nil {
		s.Warnings(secret.Warnings)
		keys, _ = secret.Data["keys"].([]any)
	}
	if len(keys) == 0 {
		if !s.IsTable() {
			if err := s.Print(struct{}{}, nil); err != nil {
				return err
			}
			return Silent(ExitAPI)
		}
		return Responsef("No value found at %s", s.ErrName(path))
	}
	return s.Print(keys, func() string {
		rows := []string{Row("Keys")}
		for _, key := range keys {
			rows = append(rows, Row(s.OutName(fmt.Sprint(key))))
		}
		return Table(rows)
	})
}

// PrintKeyInfo prints a list with a column for each field of its key_info. As JSON or YAML it prints the whole response.
func (s *Screen) PrintKeyInfo(secret *api.Secret, path string) error {
	if secret == nil || len(Strings(secret.Data["keys"])) == 0 {
		return s.PrintKeys(secret, path)
	}
	s.Warnings(secret.Warnings)
	return s.Print(secret, func() string {
		info, _ := secret.Data["key_info"].(map[string]any)
		all := map[string]any{}
		for _, entry := range info {
			fields, _ := entry.(map[string]any)
			maps.Copy(all, fields)
		}
		names := SortedKeys(all)
		rows := []string{strings.Join(append([]string{"Keys"}, names...), cellDelimiter)}
		for _, key := range Strings(secret.Data["keys"]) {
			fields, _ := info[key].(map[string]any)
			cells := []any{s.OutName(key)}
			for _, name := range names {
				value, found := fields[name]
				if !found {
					value = ""
				}
				if text, isText := value.(string); isText { // such as the name of an entity
					value = s.OutName(text)
				}
				cells = append(cells, value)
			}
			rows = append(rows, Row(cells...))
		}
		return Table(rows)
	})
}

// LineSpace is what a script may leave around a path. The server refuses these characters, so no name has them.
const LineSpace = "\t\r\n"

// CleanPath is a path as the API wants it: without a slash at either end, and without empty, "." and ".." segments.
// It keeps spaces, because "db" and "db " are two names.
func CleanPath(name string) string {
	name = strings.Trim(strings.Trim(name, LineSpace), "/")
	if name == "" {
		return ""
	}
	return strings.Trim(slash.Clean("/"+name), "/")
}

// MountPath is the path of a mount as Vault prints it: one slash at the end.
func MountPath(path string) string { return CleanPath(path) + "/" }

// mfaFields returns the output fields for a login that is waiting for MFA.
func mfaFields(requirement *api.MFARequirement) []NamedField {
	fields := []NamedField{Field("mfa_request_id", requirement.MFARequestID)}
	for _, name := range SortedKeys(requirement.MFAConstraints) {
		for _, m := range requirement.MFAConstraints[name].Any {
			prefix := "mfa_constraint_" + name + "_" + m.Type + "_"
			fields = append(fields, Field(prefix+"id", m.ID), Field(prefix+"uses_passcode", m.UsesPasscode))
			if m.Name != "" {
				fields = append(fields, Field(prefix+"name", m.Name))
			}
		}
	}
	return fields
}

// PrintWritten prints the answer to a write, which is often nothing but success.
func PrintWritten(c *Call, secret *api.Secret, path string) error {
	if secret == nil {
		if c.Options.Field != "" {
			return Usagef("The write succeeded, but its response is empty and has no field %q: leave out -field", c.Options.Field)
		}
		c.Success("Data written to: %s", c.OutName(path))
		return nil
	}
	if secret.Auth == nil && secret.WrapInfo == nil && len(secret.Data) == 0 && c.IsTable() && c.Options.Field == "" {
		c.Success("Data written to: %s", c.OutName(path))
		c.Warnings(secret.Warnings)
		return nil
	}
	return c.PrintSecret(secret)
}

// PrintDeleted prints the answer to a delete.
func PrintDeleted(c *Call, secret *api.Secret, path string) error {
	if secret != nil && (len(secret.Data) > 0 || secret.WrapInfo != nil || !c.IsTable()) {
		return c.PrintSecret(secret)
	}
	c.Success("Data deleted (if it existed) at: %s", c.OutName(path))
	if secret != nil {
		c.Warnings(secret.Warnings)
	}
	return nil
}
