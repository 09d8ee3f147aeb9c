package dotenv

import (
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
)

// Evidence says how sure it is that text is a connection string, such as Server=db;Password=x, and not variables.
type Evidence int

const (
	NoEvidence Evidence = iota
	WeakEvidence
	StrongEvidence // well-known keys, which a generated password does not contain by chance
)

// These limit the time that the patterns take.
const (
	maxConnectionLines  = 50
	maxConnectionString = 16 << 10
)

var (
	// laterPair finds a separator and the next key. ADO.NET allows spaces in one, as in ";User Id=".
	laterPair = lazyregexp.New(`(?:;\s*([A-Za-z][\w .-]*)|[&,\s]([A-Za-z][\w.-]*)\s*)=`)

	// These start a value that is a whole connection string or list of options, so the name before it is a variable.
	nestedPair = lazyregexp.New(`^-|^jdbc:|=[^=]`)

	connectionKey = lazyregexp.New(`(?i)^(?:\w+:)?(?:server|host(?:name|addr)?|port|data ?source|database|dbname|initial catalog|` +
		`driver|dsn|provider|uid|user(?:[ _]?(?:id|name))?|password|pwd|sslmode|encrypt|trusted_connection|integrated security|` +
		`account(?:name|key)?|sharedaccess\w+|accesskey|instrumentationkey|defaultendpointsprotocol|[a-z]*endpoint|serviceuri|url|` +
		`authtype|(?:client|tenant)_?(?:id|secret)|bootstrap\.servers|(?:sasl|security)\.[a-z.]+)$`)

	// Azure's connection strings start with a URL, as in Endpoint=sb://host/;SharedAccessKey=x.
	urlKey = lazyregexp.New(`^(?:[A-Za-z]*Endpoint|endpoint|Server|ServiceUri|Url)$`)

	secretKey = lazyregexp.New(`(?i)(?:pass|password|pwd?|secret|token|key)$`)
)

// ConnectionEvidence reports whether the entries are really the pairs of one value. It is strong only if that is so for every line.
func ConnectionEvidence(entries []Entry) Evidence {
	if len(entries) == 0 || len(entries) > maxConnectionLines {
		return NoEvidence
	}

	var lines []Evidence
	for _, entry := range joinContinuedLines(entries) {
		lines = append(lines, lineEvidence(entry))
	}

	switch {
	case len(lines) == 1, slices.Min(lines) == StrongEvidence:
		return lines[0]
	case slices.Contains(lines, StrongEvidence):
		return WeakEvidence
	}
	return NoEvidence
}

// joinContinuedLines appends a line to the one before it, if that ends with ";". A password may end with one by chance.
func joinContinuedLines(entries []Entry) (joined []Entry) {
	continues := false
	for _, entry := range entries {
		if continues {
			joined[len(joined)-1].Value += entry.Name + "=" + entry.Value
		} else {
			joined = append(joined, entry)
		}

		first := joined[len(joined)-1]
		continues = strings.HasSuffix(entry.Value, ";") && !first.Quoted && !secretKey().MatchString(limited(first.Name))
	}
	return joined
}

func isUpperCase(text string) bool { return text == strings.ToUpper(text) }

func limited(text string) string { return text[:min(len(text), maxConnectionString)] }

func lineEvidence(entry Entry) Evidence {
	name, value := limited(entry.Name), limited(entry.Value)
	if strings.Contains(name, "://") || strings.HasPrefix(name, "jdbc:") {
		return StrongEvidence
	}

	pairs := laterPair().FindAllStringSubmatch(value, -1)
	if entry.Quoted || entry.Exported || pairs == nil {
		return NoEvidence
	}

	firstValue, afterKey, _ := strings.Cut(value, pairs[0][0])
	hasSemicolon := strings.HasPrefix(pairs[0][0], ";")
	isSecret := secretKey().MatchString(name)

	mayContainAnything := isSecret && hasSemicolon
	isNested := nestedPair().MatchString(firstValue) && !mayContainAnything
	isURL := strings.Contains(firstValue, "://")
	isQuery := isURL && !hasSemicolon
	if isNested || isQuery {
		return NoEvidence
	}

	startsWithKnownKey := connectionKey().MatchString(name)
	if isURL {
		startsWithKnownKey = urlKey().MatchString(name)
	}
	hasKnownKey := slices.ContainsFunc(pairs, func(pair []string) bool {
		return connectionKey().MatchString(strings.TrimSpace(pair[1] + pair[2]))
	})
	isPadding := afterKey == "" || startsWithAny(afterKey, "=,; ")

	// As in ENDPOINT=db:6379,password=x. A connection string spells all its keys in one style.
	isVariableName := isUpperCase(name) && !isUpperCase(pairs[0][0]) && !strings.Contains(value, ";")

	switch {
	case hasKnownKey && startsWithKnownKey && !isVariableName:
		return StrongEvidence
	case hasKnownKey:
		return WeakEvidence
	case isSecret, isPadding:
		return NoEvidence
	}
	return WeakEvidence
}
