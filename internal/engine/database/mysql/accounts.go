package mysql

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

// Accounts lists a dynamic user's accounts, as parsed from its role's statements. A lease stores them, so that
// a connection without access to mysql.user can still find the user.
type Accounts struct {
	// Names have the form '{{name}}'@`host`.
	Names []string `json:"names"`
	// Incomplete means that the user may have accounts that no statement names, such as those that a procedure creates.
	Incomplete bool `json:"incomplete,omitempty"`
	// Inferred means that the lease does not store its accounts, so they come from later versions of the role.
	Inferred bool `json:"-"`
	// FixedName means that the username is not random, so it may also belong to an account that Create could not see.
	FixedName bool `json:"fixed_name,omitempty"`
}

// AnyHost is a user's account for the host %.
const AnyHost = "'{{name}}'@`%`"

const (
	// nameMarker replaces the username while statements are parsed.
	nameMarker  = "StrongroomNameMarker"
	quotedOrNot = "'(?:[^']|'')*'|\"(?:[^\"]|\"\")*\"|`(?:[^`]|``)*`|[\\w$.]+"
)

var (
	// accountName captures an optional keyword or comma, the user, and an optional host.
	accountName = regexp.MustCompile(`(?i)(\b(?:USER(?:\s+IF(?:\s+NOT)?\s+EXISTS)?|TO|FROM)\s*|,\s*)?` +
		"['\"`]?([^\\s'\"`@,()]*" + nameMarker + "[^\\s'\"`@,()]*)['\"`]?" + `(?:\s*@\s*(` + quotedOrNot + `))?`)
	// passwordTarget matches a word or string, an optional host, and an optional IDENTIFIED or "=".
	// It consumes whole strings and hosts, so that their contents are never mistaken for a user.
	passwordTarget = regexp.MustCompile(`(?i)(` + quotedOrNot + `)(?:\s*@\s*(?:` + quotedOrNot + `))?\s*(IDENTIFIED\b|=)?`)
	// indirectStart matches statements that may run other statements.
	indirectStart = regexp.MustCompile(`(?i)^(?:/\*M?!\d*\s*)?(?:CALL|EXECUTE)\b`)
	dropStart     = regexp.MustCompile(`(?i)^(?:/\*M?!\d*\s*)?DROP\s+USER\b`)
)

// AccountsOf returns the accounts that a role's creation statements and its other statements name.
func AccountsOf(creation []string, others ...[]string) Accounts {
	created, indirect := namedAccounts(creation)
	more, _ := namedAccounts(slices.Concat(others...))
	a := Accounts{Names: union(created, more), Incomplete: indirect || len(created) == 0}
	if a.Incomplete {
		a.Names = union(a.Names, []string{AnyHost})
	}
	return a
}

// Merge returns the accounts of both a and b.
func (a Accounts) Merge(b Accounts) Accounts {
	return Accounts{
		Names:      union(a.Names, b.Names),
		Incomplete: a.Incomplete || b.Incomplete,
		Inferred:   a.Inferred || b.Inferred,
		FixedName:  a.FixedName || b.FixedName,
	}
}

// namedAccounts returns the accounts in texts whose user contains {{name}}. indirect reports whether the statements
// may also change accounts that they do not name.
func namedAccounts(texts []string) (names []string, indirect bool) {
	statements, indirect := parseStatements(texts)
	for _, s := range statements {
		names = append(names, s.accounts()...)
	}
	return union(names), indirect
}

func droppedAccounts(texts []string) (names []string) {
	statements, _ := parseStatements(texts)
	for _, s := range statements {
		if dropStart.MatchString(s.text) {
			names = append(names, s.accounts()...)
		}
	}
	return names
}

// parseStatements splits texts, with nameMarker as the user name. indirect reports whether they may run other statements.
func parseStatements(texts []string) (statements []statement, indirect bool) {
	for _, text := range texts {
		for text != "" {
			s, rest, err := dialect{}.nextStatement(text, dbms.Values{Name: nameMarker, Password: "password"})
			if err != nil || indirectStart.MatchString(s.text) { // an unparsable statement could do anything
				indirect = true
			}
			statements = append(statements, s)
			text = rest
		}
	}
	return statements, indirect
}

// accounts returns the accounts whose user contains {{name}}, in a statement from parseStatements.
func (s statement) accounts() (names []string) {
	for _, m := range accountName.FindAllStringSubmatch(s.text, -1) {
		keyword, user, host := m[1], m[2], m[3]
		if host == "" {
			mayNameAccounts := s.simple() || strings.HasPrefix(s.text, "/*")
			if keyword == "" || !mayNameAccounts {
				continue // a database, a table or a value
			}
		}

		name := "'" + user + "'" + hostSuffix(unquote(host))
		names = append(names, strings.ReplaceAll(name, nameMarker, "{{name}}"))
	}
	return names
}

// setsPasswordOf reports whether s sets the password for an account whose user is exactly user.
func (s statement) setsPasswordOf(user string) bool {
	if !s.hasPassword {
		return false
	}
	return slices.ContainsFunc(passwordTarget.FindAllStringSubmatch(s.text, -1), func(m []string) bool {
		name, assignment := m[1], m[2]
		return assignment != "" && unquote(name) == user
	})
}

func unquote(s string) string {
	if s == "" || !strings.Contains("'\"`", s[:1]) {
		return s
	}
	quote, body := s[:1], s[1:len(s)-1]
	return strings.ReplaceAll(body, quote+quote, quote)
}

func account(host string) string { return "'{{name}}'" + hostSuffix(host) }

// hostSuffix normalizes a host as the server does. Backticks work under every sql_mode.
func hostSuffix(host string) string {
	if host == "" {
		host = "%"
	}
	return "@`" + strings.ReplaceAll(strings.ToLower(host), "`", "``") + "`"
}

func union(lists ...[]string) []string {
	return slices.Compact(slices.Sorted(slices.Values(slices.Concat(lists...))))
}

func without(names, excluded []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(excluded, name) })
}
