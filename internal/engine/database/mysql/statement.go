package mysql

import (
	"regexp"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/engine/database/dbms"
)

const passwordPlaceholder = "{{password}}"

var (
	placeholder = regexp.MustCompile(`\{\{(?:name|username|password|expiration)\}\}`)
	bareWord    = regexp.MustCompile(`^[A-Za-z0-9_]+$`)
	// simpleStart matches statements that run no other statements and leave no state in the session.
	simpleStart = regexp.MustCompile(
		`(?i)^(?:ALTER|CREATE|DROP|FLUSH\s+PRIVILEGES|GRANT|RENAME|REVOKE|SET\s+PASSWORD|SET\s+DEFAULT\s+ROLE)\s`)
	// ifExists matches IF EXISTS and IF NOT EXISTS, with which a statement can succeed without an effect.
	ifExists = regexp.MustCompile(`(?i)\bUSER\s+IF\s`)
)

// dialect is how a session's sql_mode changes the meaning of quotes.
type dialect struct {
	noBackslashEscapes bool
	ansiQuotes         bool // double quotes surround identifiers
}

func parseSQLMode(mode string) dialect {
	modes := strings.Split(mode, ",")
	return dialect{slices.Contains(modes, "NO_BACKSLASH_ESCAPES"), slices.Contains(modes, "ANSI_QUOTES")}
}

// escapes reports whether a backslash is an escape character between these quotes.
func (d dialect) escapes(quote byte) bool {
	switch quote {
	case '\'':
		return !d.noBackslashEscapes
	case '"':
		return !d.noBackslashEscapes && !d.ansiQuotes
	}
	return false
}

// statement is one statement with its values filled in. Its text is "" if it had only comments.
type statement struct {
	text        string
	hasComma    bool // it has a comma outside quotes, so it may name several accounts
	hasPassword bool // it contains the password
}

func (s statement) simple() bool { return simpleStart.MatchString(s.text + " ") }

// nextStatement returns the first statement of text, without comments, and the text after its semicolon.
// It fills in values as it reads, so that no character of a value is ever read as syntax.
func (d dialect) nextStatement(text string, v dbms.Values) (s statement, rest string, err error) {
	var out strings.Builder
	versioned := false // within /*! … */, which the server runs or skips, depending on its version
	for text != "" && text[0] != ';' {
		n, token := 1, text[:1] // consume n bytes, and write token in their place
		switch {
		case strings.HasPrefix(text, "/*!") || strings.HasPrefix(text, "/*M!"):
			n, token = 2, "/*"
			versioned = true
		case versioned && strings.HasPrefix(text, "*/"):
			n, token = 2, "*/"
			versioned = false
		case commentLength(text) > 0:
			n, token = commentLength(text), " "
		case strings.IndexByte("'\"`", text[0]) >= 0:
			n = d.quotedLength(text)
			if n == 0 {
				return s, "", refusal("a statement has an unclosed quote")
			}
			s.hasPassword = s.hasPassword || strings.Contains(text[:n], passwordPlaceholder)

			token, err = d.fillQuoted(text[:n], v)
			if err != nil {
				return s, "", err
			}
			hasCommentMarker := strings.Contains(token, "*/") || strings.Contains(token, "/*")
			if versioned && hasCommentMarker {
				return s, "", refusal("a value that contains /* or */ cannot appear inside /*! … */: move the value out of the comment")
			}
		case text[0] == ',':
			s.hasComma = true
		case text[0] == '{':
			if name := leadingPlaceholder(text); name != "" {
				n, token = len(name), placeholderValue(name, v)
				if name == passwordPlaceholder || !bareWord.MatchString(token) {
					return s, "", refusal("a statement has %s without quotes: write '%[1]s'", name)
				}
			}
		}

		out.WriteString(token)
		text = text[n:]
	}

	s.text = strings.TrimSpace(out.String())
	return s, strings.TrimPrefix(text, ";"), nil
}

// leadingPlaceholder returns the placeholder that text starts with, or "".
func leadingPlaceholder(text string) string {
	const longest = len("{{expiration}}")
	name := placeholder.FindString(text[:min(len(text), longest)])
	if !strings.HasPrefix(text, name) {
		return ""
	}
	return name
}

// commentLength returns the length of the comment that text starts with, or 0.
func commentLength(text string) int {
	start, end := 1, "\n" // where to start searching, and for which terminator; these are a line comment's
	switch {
	case strings.HasPrefix(text, "/*"):
		start, end = 2, "*/"
	case text[0] == '#', text == "--":
	case strings.HasPrefix(text, "--") && text[2] <= ' ': // a space or control character must follow
	default:
		return 0
	}

	if i := strings.Index(text[start:], end); i >= 0 {
		return start + i + len(end)
	}
	return len(text)
}

// quotedLength returns the length of the string or identifier that text starts with, or 0 if it is not closed.
func (d dialect) quotedLength(text string) int {
	quote := text[0]
	for i := 1; i < len(text); i++ {
		isEscape := text[i] == '\\' && d.escapes(quote)
		isDoubledQuote := text[i] == quote && i+1 < len(text) && text[i+1] == quote
		switch {
		case isEscape || isDoubledQuote:
			i++
		case text[i] == quote:
			return i + 1
		}
	}
	return 0
}

// fillQuoted replaces the placeholders in a string or identifier, which includes its quotes.
func (d dialect) fillQuoted(quoted string, v dbms.Values) (string, error) {
	quote, body := quoted[0], quoted[1:len(quoted)-1]
	if strings.Contains(body, passwordPlaceholder) && v.Password == "" {
		return "", refusal("only creation and rotation statements can use {{password}}")
	}

	isLonePlaceholder := body != "" && placeholder.FindString(body) == body
	if isLonePlaceholder {
		if body == passwordPlaceholder && quote == '"' {
			quote = '\'' // under ANSI_QUOTES it would be an identifier
		}
		q := string(quote)
		text := placeholderValue(body, v)
		if d.escapes(quote) {
			text = strings.ReplaceAll(text, `\`, `\\`)
		}
		return q + strings.ReplaceAll(text, q, q+q) + q, nil
	}

	// A longer string may be a statement for PREPARE, where one level of escaping is not enough.
	var err error
	filled := placeholder.ReplaceAllStringFunc(quoted, func(name string) string {
		if strings.ContainsAny(placeholderValue(name, v), "'\"`\\") {
			err = refusal("a value that contains a quote or backslash cannot be inserted into a longer SQL string: "+
				"put the placeholder alone in its quotes, as in '%s', or change the password policy", name)
		}
		return placeholderValue(name, v)
	})
	return filled, err
}

func placeholderValue(placeholder string, v dbms.Values) string {
	switch placeholder {
	case passwordPlaceholder:
		return string(v.Password)
	case "{{expiration}}":
		return v.Expiration.UTC().Format("2006-01-02 15:04:05-0700")
	}
	return v.Name
}
