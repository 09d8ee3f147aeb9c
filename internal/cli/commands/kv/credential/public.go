package credential

import (
	"net/netip"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

// These match a key after snakeCase. They match the end of its last word, because PGUSER and dbname are one word.
var (
	secretName = lazyregexp.New(`((pass|passwd|password|passphrase|pwd|secret|token|credential)|` +
		`(api|app|access|secret|private|master|encryption|signing|license|account)_?key|(^|_)(auth|pw|pin|sig|signature|salt|code))s?$|` +
		`^password_(db|database)$|webhook(_url)?$`) // a webhook's URL is the credential
	settingName = lazyregexp.New(`(host|server|address|addr|endpoint|domain|port|url|uri|issuer|audience|realm|user|login|email|name|` +
		`database|db|schema|connection|bucket|region|zone|namespace|cluster|project|env|environment|stage|profile|driver|engine|` +
		`provider|backend|protocol|scheme|type|method|mode|policy|level|format|version|enabled|disabled|file|path|dir|` +
		`(client|project|tenant|account|subscription)_?id)s?$|^existing_`) // Helm's existingSecret names a Secret
)

// A dotted name is a host only if it has a port or a common top-level domain. Otherwise it could be a passphrase.
const (
	domain = `([a-z0-9-]+\.)+([a-z]{2}|com|net|org|edu|gov|info|biz|dev|app|cloud|tech|xyz|arpa|` +
		`svc|local|localdomain|internal|lan|home|corp|consul|example|test)\.?`
	host = `(([a-z0-9_.+-]+@)?` + domain + `|localhost|(\d+\.){3}\d+)(:\d+)?|[a-z0-9.-]+:\d{2,5}`
)

var (
	word        = lazyregexp.New(`[A-Z]*[a-z]+|[A-Z]+`)
	publicLabel = lazyregexp.New(`CERTIFICATE|PUBLIC KEY|PARAMETERS|CRL|PKCS7`)
	plainName   = lazyregexp.New(`^[\pL\pN_.@/\\, -]+(:\d+)?$`)
	hostList    = lazyregexp.New(`^((` + host + `)(, ?|$))+$`)
	plainURL    = lazyregexp.New(`^([a-z][a-z0-9+.:-]*://|` + domain + `/)\S*$`)
	sshKey      = lazyregexp.New(`\b(ssh|ecdsa|sk)-\S+ AAAA\S+`)
)

func snakeCase(key string) string {
	return strings.ToLower(strings.Join(word().FindAllString(key, -1), "_"))
}

// isSecretName reports whether even a plain word under key is a credential.
func isSecretName(key string) bool {
	key = snakeCase(key)
	if strings.HasPrefix(key, "existing_") {
		return false
	}

	namesPassword := strings.Contains(key, "password_") && !strings.HasSuffix(key, "_key") // DB_PASSWORD_OLD, but not passwordKey
	return secretName().MatchString(key) || (namesPassword && !settingName().MatchString(key))
}

// namesPasswordsByUser reports whether the keys of an object stored under key say nothing about their values.
func namesPasswordsByUser(key string) bool {
	key = snakeCase(key)
	return strings.HasSuffix(key, "passwords") || strings.HasSuffix(key, "tokens")
}

// isPublic reports whether text is a setting. It has no random word and no embedded secret, so only here does the key decide.
func isPublic(key, text string) bool {
	if at := sshKey().FindStringIndex(text); at != nil && at[0] == 0 {
		return true
	}
	if isSecretName(key) {
		return false
	}
	if isHost(text) || plainURL().MatchString(text) {
		return true
	}
	return settingName().MatchString(snakeCase(key)) && plainName().MatchString(text)
}

// isHost reports whether text is an IP address, or a list of hosts or mail addresses.
func isHost(text string) bool {
	if !strings.ContainsAny(text, ".:") {
		return text == "localhost"
	}

	_, err := netip.ParseAddr(text)
	return err == nil || hostList().MatchString(text)
}
