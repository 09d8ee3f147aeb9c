package credential

import (
	"html"
	"net/url"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

var (
	// Drivers accept an unescaped "@" in a password, so the last one ends it.
	urlUserinfo = lazyregexp.New(`://[^\s:/@]*:(\S+)@`)
	// A MySQL DSN, or what HTTP's basic authentication encodes.
	userAndPassword = lazyregexp.New(`^[\w.@-]+:(?:(\S+)@(?:tcp|unix)?[(/]\S*|([^\s/]\S*))$`)
	// An XML element, a flag, or the last setting in a line, as in .netrc and redis.conf.
	labelledPassword = lazyregexp.New(`(?i)<\w*password>([^<]+)<|--password (\S+)|^[^#]*pass(?:word)?[ \t]+(\S+)$`)
	assignment       = lazyregexp.New(`([A-Za-z_][\w.-]*)["']?[ \t]*[=:][ \t]*`)
)

// embeddedSecrets returns the credentials inside a connection string, a configuration file or a list.
// The syntax matters only for passwords that do not look random.
func embeddedSecrets(key, text string) []Part {
	var secrets []string
	for _, match := range urlUserinfo().FindAllStringSubmatch(text, -1) {
		password := match[1]
		first, _, _ := strings.Cut(password, "@") // a later "@" may belong to the path, or to another URL
		secrets = append(secrets, password, unescapeURL(password), unescapeURL(first))
	}

	if match := userAndPassword().FindStringSubmatch(text); match != nil {
		secrets = append(secrets, match[1])
		if isSecretName(key) {
			secrets = append(secrets, match[2])
		}
	}

	isDocument := strings.Contains(text, "\n")
	for line := range strings.Lines(text) {
		line = strings.TrimSpace(line)
		secrets = append(secrets, assignedSecrets(line, isDocument)...)
		if match := labelledPassword().FindStringSubmatch(line); match != nil {
			secrets = append(secrets, html.UnescapeString(match[1]), strings.Trim(match[2]+match[3], `"'`))
		}

		isListItem := isDocument && !strings.ContainsAny(line, " \t=:") && strings.ContainsAny(line, "0123456789")
		if isListItem && isSecretName(key) {
			secrets = append(secrets, line)
		}
	}

	parts, _ := randomWords(sshKey().ReplaceAllString(text, ""), 0)
	for _, secret := range secrets {
		isPlaceholder := strings.HasPrefix(secret, "${") || strings.HasPrefix(secret, "{{")
		if secret != "" && !isPlaceholder {
			parts = append(parts, Part{Text: secret})
		}
	}
	return parts
}

// assignedSecrets returns the secret values of the name=value and name: value pairs in a line.
func assignedSecrets(line string, isDocument bool) []string {
	if !strings.ContainsAny(line, "=:") { // saves most of the time for a large value
		return nil
	}

	var secrets []string
	for _, match := range assignment().FindAllStringSubmatchIndex(line, -1) {
		if name := line[match[2]:match[3]]; isSecretName(name) {
			secrets = append(secrets, assignedValue(strings.TrimSpace(line[:match[0]]), line[match[1]:], isDocument))
		}
	}
	return secrets
}

// assignedValue returns the value at the start of rest. The text before its name determines the delimiter.
func assignedValue(before, rest string, isDocument bool) string {
	upTo := func(text, separator string) string {
		value, _, _ := strings.Cut(text, separator)
		return strings.TrimSpace(value)
	}

	switch {
	case strings.HasPrefix(rest, `"`), strings.HasPrefix(rest, "'"):
		return upTo(rest[1:], rest[:1])
	case strings.HasPrefix(rest, "["): // a list, such as secretKeys: [name]; its random words are still parts
		return ""
	case strings.HasSuffix(before, "?"), strings.HasSuffix(before, "&"):
		return unescapeURL(upTo(strings.TrimRight(upTo(rest, " "), `"'`), "&"))
	case strings.HasSuffix(before, ","):
		return upTo(rest, ",")
	case isDocument && before == "":
		return upTo(rest, " #")
	case strings.Contains(before+rest, ";"):
		return upTo(rest, ";")
	}
	return upTo(rest, " ")
}

func unescapeURL(text string) string {
	if unescaped, err := url.PathUnescape(text); err == nil {
		return unescaped
	}
	return text
}
