// Package mask replaces secrets in a stream. It takes linear time, and its memory does not grow with the stream.
package mask

import (
	"encoding/json"
	"strings"
)

// MinLength is the size in bytes of the shortest string that is masked.
// Masking every "1" or "on" would garble the output, and the gaps would reveal the value.
const MinLength = 4

// TooShort reports whether secret has content, but too little to be masked.
func TooShort(secret string) bool {
	length := len(strings.TrimSpace(secret))
	return length > 0 && length < MinLength
}

// patternSet contains the forms in which programs usually print secrets.
type patternSet map[string]bool

func (p patternSet) addSecret(secret string) {
	// Programs trim values. Also, a pattern with a leading space would delay the end of every prompt.
	secret = strings.TrimSpace(secret)
	if len(secret) < MinLength {
		return
	}

	p[secret] = true
	p[escapeJSON(secret, true)] = true
	p[escapeJSON(secret, false)] = true

	// Loggers indent lines, add prefixes and change line endings.
	for line := range strings.Lines(secret) {
		if trimmed := strings.TrimSpace(line); len(trimmed) >= MinLength {
			p[trimmed] = true
		}
	}

	if strings.ContainsAny(secret[:1], `{["`) {
		decoder := json.NewDecoder(strings.NewReader(secret))
		decoder.UseNumber()
		var document any
		if err := decoder.Decode(&document); err == nil {
			p.addNested(document)
		}
	}
}

// addNested adds the strings and numbers in a JSON value, but not its keys.
func (p patternSet) addNested(value any) {
	switch value := value.(type) {
	case string:
		p.addSecret(value)
	case json.Number:
		p.addSecret(value.String())
	case []any:
		for _, element := range value {
			p.addNested(element)
		}
	case map[string]any:
		for _, element := range value {
			p.addNested(element)
		}
	}
}

// escapeJSON returns s as it appears between the quotes of a JSON string.
func escapeJSON(s string, escapeHTML bool) string {
	var quoted strings.Builder
	encoder := json.NewEncoder(&quoted)
	encoder.SetEscapeHTML(escapeHTML)
	_ = encoder.Encode(s) // cannot fail for a string
	return strings.TrimSuffix(quoted.String()[1:], "\"\n")
}
