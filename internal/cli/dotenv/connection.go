package dotenv

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli/lazyregexp"
)

const maxConnectionString = 16 << 10 // limits the time that the patterns take

var (
	// secondPair finds the next key. ADO.NET allows spaces in one, as in ";User Id=".
	secondPair = lazyregexp.New(`(?:;\s*[A-Za-z][\w .-]*|[&,\s][A-Za-z][\w.-]*\s*)=`)

	// These start a value that is a whole connection string or list of options, so the name before it is a variable.
	nestedPair = lazyregexp.New(`^-|=[^=]`)

	passwordKey = lazyregexp.New(`(?i)^(?:password|pwd)$`)
	odbcKey     = lazyregexp.New(`^(?:DATABASE|DRIVER|DSN|HOST|HOSTNAME|PROVIDER|PWD|SERVER|UID)$`)

	// Azure's connection strings start with a URL, as in Endpoint=sb://host/;SharedAccessKey=x.
	urlKey = lazyregexp.New(`^(?:[A-Za-z]*Endpoint|endpoint|Server|Url)$`)
)

// IsConnectionString reports whether the entries are probably not variables, but pairs of one value, as in Server=db;Password=x.
// One ordinary assignment is enough to make it a .env file.
func IsConnectionString(entries []Entry) bool {
	return len(entries) > 0 && !slices.ContainsFunc(entries, isVariable)
}

func isVariable(entry Entry) bool {
	isURL := strings.Contains(entry.Name, "://") || strings.HasPrefix(entry.Name, "jdbc:")
	if isURL {
		return false
	}
	isSettingPath := strings.Contains(entry.Name, ".") || strings.Contains(entry.Name, "__")
	if entry.Quoted || entry.Exported || isSettingPath {
		return true
	}

	value := entry.Value[:min(len(entry.Value), maxConnectionString)]
	match := secondPair().FindStringIndex(value)
	if match == nil {
		continuesOnNextLine := strings.HasSuffix(value, ";") && !isUpperCase(entry.Name)
		return !continuesOnNextLine
	}
	firstValue, secondKey := value[:match[0]], value[match[0]:match[1]]
	isPassword := passwordKey().MatchString(entry.Name) && !isUpperCase(entry.Name)

	switch {
	case isPassword && !strings.HasPrefix(secondKey, ","): // a password can contain anything
		return false
	case nestedPair().MatchString(firstValue):
		return true
	case strings.Contains(firstValue, "://"):
		return !urlKey().MatchString(entry.Name)
	case isUpperCase(entry.Name):
		isODBC := odbcKey().MatchString(entry.Name) && strings.HasPrefix(secondKey, ";")
		return !isODBC && !isUpperCase(secondKey)
	}
	return false
}

func isUpperCase(text string) bool { return text == strings.ToUpper(text) }
