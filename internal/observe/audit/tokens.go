package audit

import (
	"bytes"
	"regexp"
	"slices"
	"strings"
)

// alwaysHashed reports whether a mount's settings cannot exempt a field of the requests to path, or of their responses.
// A token with a custom ID has no known form, so only its field identifies it.
func alwaysHashed(path, field string) bool {
	switch {
	case strings.HasPrefix(path, "cubbyhole/"):
		return true
	case strings.HasPrefix(path, "auth/token/"), strings.HasPrefix(path, "sys/wrapping/"):
		return field == "id" || isTokenField(field)
	case strings.HasPrefix(path, "sys/"), strings.HasPrefix(path, "identity/"):
		return isTokenField(field)
	}
	return false
}

func isTokenField(field string) bool { return field == "token" || strings.HasSuffix(field, "_token") }

// isPrivate reports whether a namespace's administrator must not see the data at path, whichever token asks for it.
// An outsider's response can be wrapped in a token of the namespace.
func isPrivate(path string) bool {
	return strings.HasPrefix(path, "cubbyhole/") || strings.HasPrefix(path, "sys/wrapping/")
}

// exemptKeys returns those of a mount's non-HMAC keys that apply to q.
func (q *Request) exemptKeys(keys []string) []string {
	if len(keys) == 0 || q.Outsider {
		return nil
	}
	if q.NamespacePath != "" && isPrivate(q.Path) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(keys), func(key string) bool { return alwaysHashed(q.Path, key) })
}

// generatedToken matches the tokens of this server, Vault and OpenBao, with a namespace's suffix.
var generatedToken = regexp.MustCompile(`^((hv[sb]|b)\.[\w-]{64,}|(hv)?s\.[[:alnum:]]{24}\b)(\.[[:alnum:]]+)?`)

// replaceTokens calls substitute for each generated token in a record, such as one in a path, metadata or an exempt field.
// It returns record itself if there is none.
func replaceTokens(record []byte, substitute func(dst []byte, token string) []byte) []byte {
	var out []byte
	copied := 0 // out covers record[:copied]

	for next := 0; ; {
		dot := bytes.IndexByte(record[next:], '.') // much faster than an unanchored expression
		if dot < 0 {
			break
		}
		dot += next
		next = dot + 1

		start := tokenStart(record[:dot])
		if start < copied { // there is no prefix (-1), or it is part of the previous token
			continue
		}
		if token := generatedToken.Find(record[start:]); token != nil {
			out = append(out, record[copied:start]...)
			out = substitute(out, string(token))
			copied = start + len(token)
			next = copied
		}
	}

	if copied == 0 {
		return record
	}
	return append(out, record[copied:]...)
}

// tokenStart returns the offset of the token prefix (hvs, hvb, s or b) that text ends with, or -1.
func tokenStart(text []byte) int {
	last := len(text) - 1

	switch {
	case last < 1 || strings.IndexByte("sb", text[last]) < 0:
		return -1
	case bytes.HasSuffix(text[:last], []byte("hv")):
		return last - len("hv")
	case strings.IndexByte(`"' /=:,`, text[last-1]) >= 0: // not the end of a word, or of the escape \b
		return last
	}
	return -1
}
