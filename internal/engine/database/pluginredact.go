package database

import (
	"encoding/json"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

var (
	// secretName matches the names of a plugin's parameters whose values are removed from its errors.
	secretName = regexp.MustCompile(`(?i)pass|secret|token|key|credential|pem|json`)

	urlScheme = regexp.MustCompile(`^\s*(?:jdbc:)?[\w+.-]+://`)
	// The second form has an unescaped "/" or "?", and does not start like a port.
	urlPassword = regexp.MustCompile(`(?s)^[^/]*//[^:/?\[]*:([^/?]+|(?:\D|\d+[^\d/?,;]).*)@`)
	// dsnPassword matches user:password@host, and Oracle's user/password@host.
	dsnPassword = regexp.MustCompile(`(?s)^\s*[^:/=\s]*[:/]("?\{\{password\}\}"?|.+)@`)
	// The separator before a key decides where its value ends. Each syntax has its own quotes.
	queryPassword     = passwordPair(`[?&]`, doubledQuotes, `[^&]*`)
	semicolonPassword = passwordPair(`(?:^|;)\s*`, doubledQuotes, `[^;]*`)
	spacePassword     = passwordPair(`(?:^|[^\w.?&;-])`, doubledQuotes, `\S*`)
	libpqPassword     = passwordPair(`(?:^|[\s\v'])`, `'(?:[^'\\]|\\.)*'`, `(?:\\.|\S)*`)

	backslashEscape = regexp.MustCompile(`(?s)\\(.)`)
)

// doubledQuotes matches a quoted value of ADO.NET or ODBC, in which the closing character is doubled.
const doubledQuotes = `(?:'[^']*')+|(?:"[^"]*")+|\{(?:[^}]|\}\})*\}`

// passwordPair matches a key such as "pwd" after separator. Its group is the quoted or plain value.
func passwordPair(separator, quoted, plainValue string) *regexp.Regexp {
	const key = `[\w.-]*(?:password|passwd|pwd)`
	const placeholder = `['"]?\{\{password\}\}[^\s;,&)]*`
	literal := `(?:` + quoted + `)?(?:` + plainValue + `)`
	return regexp.MustCompile(`(?is)` + separator + key + `\s*=\s*(` + placeholder + `|` + literal + `)`)
}

// findPasswords returns the start and end of each password in a connection_url of unknown syntax, sorted by start.
// They overlap if the syntax is ambiguous.
func findPasswords(url string) (spans [][]int) {
	patterns := []*regexp.Regexp{dsnPassword, queryPassword, spacePassword, libpqPassword}
	if urlScheme.MatchString(url) {
		patterns[0] = urlPassword
	}
	if strings.Contains(url, ";") {
		patterns = append(patterns, semicolonPassword)
	}

	for _, pattern := range patterns {
		for _, m := range pattern.FindAllStringSubmatchIndex(url, -1) {
			span := m[2:] // the pattern's only group
			if strings.Trim(url[span[0]:span[1]], `'"`) != "{{password}}" {
				spans = append(spans, span)
			}
		}
	}

	slices.SortFunc(spans, slices.Compare)
	return spans
}

// maskPasswords hides the passwords in a connection_url of unknown syntax.
func maskPasswords(url string) string {
	var masked strings.Builder
	consumed := 0
	for _, span := range findPasswords(url) {
		start, end := span[0], span[1]
		if start > consumed { // overlapping passwords share one mask
			masked.WriteString(url[consumed:start] + "*****")
		}
		consumed = max(consumed, end)
	}
	return masked.String() + url[consumed:]
}

// redact removes the secrets in s, and any others, from a plugin's message. Host names remain.
func redact(text string, s dbms.Settings, others ...string) string {
	secrets := slices.Concat(others, secretsIn(pluginConfigOf(s), false))
	for _, span := range findPasswords(s.URL) {
		inline := s.URL[span[0]:span[1]]
		secrets = append(secrets, decodings(inline)...)
		if end := strings.IndexAny(inline, ";,)"); end > 0 { // the span may include the next parameters
			secrets = append(secrets, inline[:end])
		}
	}

	var forms []string
	for _, secret := range secrets {
		if secret != "" {
			quoted, _ := json.Marshal(secret) // a string always encodes
			forms = append(forms, secret, url.QueryEscape(secret), url.PathEscape(secret), string(quoted[1:len(quoted)-1]))
		}
	}
	slices.SortFunc(forms, func(a, b string) int { return len(b) - len(a) }) // one secret may start with another

	var pairs []string
	for _, form := range forms {
		pairs = append(pairs, form, "[redacted]")
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

// decodings returns a connection string value together with its decoded form in each syntax.
func decodings(value string) []string {
	path, _ := url.PathUnescape(value)
	query, _ := url.QueryUnescape(value)
	all := []string{value, path, query, backslashEscape.ReplaceAllString(value, "$1")}

	end := strings.LastIndexAny(value, `'"}`)
	isQuoted := end > 0 && strings.ContainsAny(value[:1], `'"{`)
	if isQuoted {
		inner, quote := value[1:end], value[end:end+1]
		all = append(all, inner, strings.ReplaceAll(inner, quote+quote, quote), backslashEscape.ReplaceAllString(inner, "$1"))
	}
	return all
}

// secretsIn returns the strings in a JSON value that are nested under a key that matches secretName.
func secretsIn(value any, underSecretKey bool) (found []string) {
	switch value := value.(type) {
	case string:
		if underSecretKey {
			return []string{value}
		}
	case []any:
		for _, item := range value {
			found = append(found, secretsIn(item, underSecretKey)...)
		}
	case map[string]any:
		for name, member := range value {
			found = append(found, secretsIn(member, underSecretKey || secretName.MatchString(name))...)
		}
	}
	return found
}
