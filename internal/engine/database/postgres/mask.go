package postgres

import (
	"net/url"
	"regexp"
	"strings"
)

var (
	// userPassword must find the same password as location does.
	userPassword = regexp.MustCompile(`^([^/]*//[^:/?]*:)([^/?]*)@`)
	// queryPair and keywordPair split options as location and keywords do, so that no match starts inside a value.
	queryPair   = regexp.MustCompile(`([^&=]*)=([^&]*)`)
	keywordPair = regexp.MustCompile(`(?s)([^=]*)=[\s\v]*('(?:[^'\\]|\\.?)*'?|(?:[^\s\v\\]|\\.?)*)`)
)

func isURL(text string) bool {
	return strings.HasPrefix(text, "postgres://") || strings.HasPrefix(text, "postgresql://")
}

// Mask hides the literal passwords in a connection_url.
func Mask(text string) string {
	if !isURL(text) {
		return maskOptions(text, keywordPair)
	}

	if m := userPassword.FindStringSubmatch(text); m != nil && m[2] != "{{password}}" {
		text = m[1] + "*****@" + text[len(m[0]):]
	}
	if address, query, ok := strings.Cut(text, "?"); ok {
		return address + "?" + maskOptions(query, queryPair)
	}
	return text
}

func maskOptions(text string, pair *regexp.Regexp) string {
	return pair.ReplaceAllStringFunc(text, func(option string) string {
		m := pair.FindStringSubmatch(option)
		key, value := m[1], m[2]
		name, _ := url.QueryUnescape(key)

		isPassword := strings.HasSuffix(strings.ToLower(strings.TrimSpace(name)), "password")
		isPlaceholder := value == "{{password}}" || value == "'{{password}}'"
		if !isPassword || isPlaceholder {
			return option
		}
		return key + "=*****"
	})
}
