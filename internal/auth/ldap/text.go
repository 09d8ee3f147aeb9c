package ldap

import (
	"fmt"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/go-ldap/ldap/v3"
	"golang.org/x/text/unicode/norm"
)

// maxName bounds a name in its folded form, in bytes: failed logins of longer ones
// would not be counted (lockout.MaxAlias).
const maxName = 512

// tidy brings a name to the one form in which it is sent: a directory takes "ada",
// " ada" and its full-width twin for the same, so failures must count as one name's.
func tidy(name string) string { return strings.Join(strings.Fields(norm.NFKC.String(name)), " ") }

// fold is the form in which names are compared.
func fold(name string) string { return strings.ToLower(tidy(name)) }

// sensible says whether a directory may be asked for a name, which is tidy: what
// does not print, directories pass over, so "a\u00adda" would be ada uncounted.
func sensible(name string) bool {
	return name != "" && len(fold(name)) <= maxName && utf8.ValidString(name) &&
		!strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) })
}

// maxFilter bounds a filter with its values, in bytes before they are escaped.
const maxFilter = 256 << 10

// variable is where a value goes in a filter's template.
var variable = regexp.MustCompile(`\{\{-?\s*\.([A-Za-z]+)\s*-?\}\}`)

// render puts values, each escaped, into a filter's template. It passes over the
// template once, so a value that looks like a variable stays text.
func render(template string, values map[string]string) (string, error) {
	var unknown string
	length := len(template)
	template = strings.TrimSpace(template) // it is stored as written, perhaps with a heredoc's newline
	filter := variable.ReplaceAllStringFunc(template, func(found string) string {
		name := variable.FindStringSubmatch(found)[1]
		value, ok := values[name]
		if !ok {
			unknown = name
		}
		if length += len(value); length > maxFilter {
			return ""
		}
		return ldap.EscapeFilter(value)
	})
	if length > maxFilter {
		return "", fmt.Errorf("the filter is longer than %d KiB with its values: use fewer variables", maxFilter>>10)
	}
	if unknown != "" {
		return "", fmt.Errorf("unknown variable {{.%s}}", unknown)
	}
	if strings.Contains(variable.ReplaceAllString(template, ""), "{{") {
		return "", fmt.Errorf("the template supports only variables between {{ and }}, such as {{.Username}}")
	}
	return filter, nil
}

// checkFilter says why a template makes no filter, whatever the values of its variables.
func checkFilter(template string, variables ...string) error {
	for _, at := range variable.FindAllStringSubmatchIndex(template, -1) {
		if i := strings.LastIndexAny(template[:at[0]], "(="); template[at[2]:at[3]] != "UserAttr" && (i < 0 || template[i] != '=') {
			return fmt.Errorf("%s must come after an equals sign, as in (uid=%[1]s)", template[at[0]:at[1]])
		}
	}
	values := map[string]string{}
	for _, name := range variables {
		values[name] = "x"
	}
	filter, err := render(template, values)
	if err != nil {
		return err
	}
	if _, err := ldap.CompileFilter(filter); err != nil {
		return fmt.Errorf("not a valid LDAP filter: check its parentheses; an example is (&(objectClass=person)(uid={{.Username}}))")
	}
	return nil
}

// escapeDN writes value as part of a DN (RFC 4514). All but letters, digits and a few
// others go as their bytes, since directories differ in what else they want escaped.
func escapeDN(value string) string {
	var b strings.Builder
	for i := range len(value) {
		c := value[i]
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.IndexByte("._@-", c) >= 0 {
			b.WriteByte(c)
		} else {
			fmt.Fprintf(&b, `\%02x`, c)
		}
	}
	return b.String()
}

// commonName is the name of the group that value, of the attribute called attr, is:
// of a DN, as memberOf has it, its cn.
func commonName(attr, value string) string {
	if strings.EqualFold(attr, "cn") {
		return value
	}
	dn, err := ldap.ParseDN(value)
	if err != nil || len(dn.RDNs) < 2 {
		return value
	}
	for _, a := range dn.RDNs[0].Attributes {
		if strings.EqualFold(a.Type, "cn") {
			return a.Value
		}
	}
	return value
}
