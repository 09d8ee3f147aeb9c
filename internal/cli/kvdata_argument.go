package cli

import (
	"encoding/base64"
	"fmt"
	"os"
	"regexp"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
	"github.com/strongroom/strongroom/internal/cli/dotenv"
)

// These messages give an argument's position, because its text may be a secret.

func (p *KVParser) notKeyValue(position int, arg string) error {
	advice := "if a value contains spaces, put it in quotes"
	if p.onTerminal && isFile(arg) {
		advice = `to read the file of that name, write "@" before the name`
	}
	return fmt.Errorf("data argument %d is not key=value: %s", position, advice)
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// warnOfMissingKey detects an argument that is probably one value with an "=" of its own.
func (p *KVParser) warnOfMissingKey(position int, key, value string) {
	var kind string
	switch {
	case dotenv.ConnectionEvidence([]dotenv.Entry{{Name: key, Value: value}}) == dotenv.StrongEvidence:
		kind = "a connection string"
	case isPaddedBase64(key, value):
		kind = "base64"
	default:
		return
	}

	p.warn(fmt.Sprint("Data argument ", position), "it looks like "+kind+`, but the text before its first "=" was taken as the key. `+
		`To store it whole, repeat the command with a key before it, such as "value=".`)
}

var (
	// camelCaseName matches names such as AdminEmails and allowedURLs.
	camelCaseName = lazyregexp.New(`^(?:[A-Z]?[a-z]{2,}|[A-Z]{2,4}s?)+[0-9]*$`)
	// urlCredentials matches the start of a URL. Its group is a user and password, a token, or a padded token.
	urlCredentials = lazyregexp.New(`^[^=]*?://([^/=:]*:.*|[^=]*|[^/=]*=+)@`)
	// dsnCredentials matches the start of user:password@tcp(host)/db and user:password@host/db. Its group is the user and password.
	dsnCredentials = lazyregexp.New(`^([^=:]*:[^=]*(?:=[^:]*)?)@[\w.:-]*[(/]`)
)

// isPaddedBase64 is false for what is more likely a name with an empty value, such as comment=.
func isPaddedBase64(key, value string) bool {
	if _, err := base64.StdEncoding.Strict().DecodeString(key + "=" + value); err != nil {
		return false
	}
	if value == "=" {
		return true
	}

	const minLength = 10
	hasMixedCase := key != strings.ToLower(key) && key != strings.ToUpper(key)
	return len(key) >= minLength && hasMixedCase && !camelCaseName().MatchString(key)
}

// ShownKey hides a key that is really a value, which was split at its first "=": base64, or an address with credentials.
func ShownKey(key string, value any) string {
	rest, isText := value.(string)
	if isText && isPaddedBase64(key, rest) {
		return key[:min(3, len(key)/3)] + "***"
	}

	for _, credentials := range []*regexp.Regexp{urlCredentials(), dsnCredentials()} {
		if match := credentials.FindStringSubmatchIndex(key + "=" + rest); match != nil {
			start, end := match[2], min(match[3], len(key)) // the password may have the "="
			return key[:start] + "***" + key[end:]
		}
	}
	return key
}
