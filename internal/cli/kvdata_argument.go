package cli

import (
	"encoding/base64"
	"fmt"
	"os"
	"strings"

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

func isPaddedBase64(key, value string) bool {
	hasMixedCase := key != strings.ToLower(key) && key != strings.ToUpper(key)
	isEmptyValue := value == "" && !hasMixedCase // as in comment=
	_, err := base64.StdEncoding.Strict().DecodeString(key + "=" + value)
	return err == nil && !isEmptyValue
}
