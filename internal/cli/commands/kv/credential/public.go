package credential

import (
	"net/netip"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli/lazyregexp"
)

// These match a key after snakeCase.
var (
	secretName = lazyregexp.New(`(pass|password|passwd|passphrase|pwd|secret|token|key|credential)s?(_|$)|` +
		`(^|_)(auth|pw|pin|sig|signature|salt|code)s?(_|$)`)
	// token_url and secret_name only refer to a secret.
	referenceName = lazyregexp.New(`_(url|uri|endpoint|file|path|name|type|method|host|user|username)$|(public|pub)_?key`)
	publicName    = lazyregexp.New(`(^|_)(host|hostname|server|address|addr|endpoint|domain|port|url|uri|user|username|login|email|` +
		`name|database|db|dbname|schema|bucket|region|zone|namespace|cluster|project|env|environment|driver|engine|provider|protocol|` +
		`scheme|type|method|mode|sslmode|level|version|file|path|dir|(client|project|tenant|account|subscription)_?id)s?$`)
)

var (
	word        = lazyregexp.New(`[A-Z]*[a-z]+|[A-Z]+`)
	publicLabel = lazyregexp.New(`CERTIFICATE|PUBLIC KEY|PARAMETERS|CRL|PKCS7`)
	plainName   = lazyregexp.New(`^[\pL\pN_.@/\\, -]+(:\d+)?$`)
	// A list of host names or mail addresses, with optional ports.
	hostNames = lazyregexp.New(`^((([\w.+-]+@)?([a-z0-9-]+\.)+[a-z]{2,12}\.?(:\d+)?|localhost(:\d+)?|[a-z0-9.-]+:\d{2,5})(, ?|$))+$`)
	plainURL  = lazyregexp.New(`^[a-z][a-z0-9+.:-]*://[^\s/?#]*(\S*)$`)
	sshKey    = lazyregexp.New(`^(ssh|ecdsa|sk)-\S+ AAAA\S+( [^\n]*)?$`)
	longWord  = lazyregexp.New(`[A-Za-z0-9]{16,}|[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)
)

func snakeCase(key string) string {
	return strings.ToLower(strings.Join(word().FindAllString(key, -1), "_"))
}

func isSecretName(key string) bool {
	key = snakeCase(key)
	if strings.Contains(key, "webhook") { // its URL is the credential
		return true
	}
	return secretName().MatchString(key) && !referenceName().MatchString(key)
}

// namesPasswordsByUser reports whether the keys of an object stored under key say nothing about their values.
func namesPasswordsByUser(key string) bool {
	key = snakeCase(key)
	return strings.HasSuffix(key, "passwords") || strings.HasSuffix(key, "tokens")
}

// isPublic reports whether text, which has no embedded secret, is a setting rather than a credential.
func isPublic(key, text string) bool {
	if sshKey().MatchString(text) {
		return true
	}
	if isSecretName(key) {
		return false
	}

	if match := plainURL().FindStringSubmatch(text); match != nil {
		return !looksRandom(match[1]) // a token may be in the path
	}
	if _, err := netip.ParseAddr(text); err == nil || hostNames().MatchString(text) {
		return true
	}

	key = snakeCase(key)
	isID := strings.HasSuffix(key, "id") // random, but not secret
	return publicName().MatchString(key) && plainName().MatchString(text) && (isID || !looksRandom(text))
}

// looksRandom reports whether text has a UUID, or a long word with both letters and digits.
func looksRandom(text string) bool {
	return slices.ContainsFunc(longWord().FindAllString(text, -1), func(candidate string) bool {
		hasLetter := strings.Trim(candidate, "0123456789") != ""
		return hasLetter && strings.ContainsAny(candidate, "0123456789")
	})
}
