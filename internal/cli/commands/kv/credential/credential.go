// Package credential splits a KV value into the parts that could leak on their own, and tells secret parts from public ones.
// The rules are heuristics. If in doubt, a part is secret: a false finding is visible, and a missed one is not.
package credential

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A Part is a value, or a piece of one.
type Part struct {
	Text     string
	IsPublic bool // such as a host name, a user name or a certificate
}

// Split returns the parts of a decoded JSON value that is stored under key. They may repeat, and come in no order.
func Split(key string, value any) []Part {
	var parts []Part
	switch value := value.(type) {
	case nil:
	case map[string]any:
		for name, element := range value {
			if namesPasswordsByUser(key) {
				name = key
			}
			parts = append(parts, Split(name, element)...)
		}
	case []any:
		for _, element := range value {
			parts = append(parts, Split(key, element)...)
		}
	default:
		parts = splitText(key, strings.TrimSpace(fmt.Sprint(value)))
	}
	return parts
}

func splitText(key, text string) []Part {
	if text == "" {
		return nil
	}
	if document, ok := decodeJSON(text); ok {
		return withContainer(text, Split(key, document))
	}
	if decoded, ok := decodeBase64(text); ok {
		return withContainer(text, splitText(key, decoded))
	}
	if blocks, rest := cutPEM(text); len(blocks) > 0 {
		parts := append(blocks, embeddedSecrets(key, rest)...)
		if rest != "" {
			parts = append(parts, Part{Text: rest, IsPublic: !isSecretName(key)})
		}
		return parts
	}

	embedded := embeddedSecrets(key, text)
	return append(embedded, Part{Text: text, IsPublic: len(embedded) == 0 && isPublic(key, text)})
}

// withContainer adds the text that parts were decoded from, if any is secret. Each of them may be too short to search for.
func withContainer(text string, parts []Part) []Part {
	if len(secretParts(parts)) > 0 {
		return append(parts, Part{Text: text})
	}
	return parts
}

func secretParts(parts []Part) []Part {
	return slices.DeleteFunc(slices.Clone(parts), func(p Part) bool { return p.IsPublic })
}

func decodeJSON(text string) (document any, ok bool) {
	if !strings.ContainsAny(text[:1], "{[") || !json.Valid([]byte(text)) {
		return nil, false
	}

	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	return document, decoder.Decode(&document) == nil
}

// decodeBase64 returns the text that encoded stands for. A short password could decode to text by chance.
func decodeBase64(encoded string) (text string, ok bool) {
	const shortest = 16
	decoded, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(encoded, "="))
	if err != nil || len(encoded) < shortest {
		return "", false
	}

	text = strings.TrimSpace(string(decoded))
	isBinary := strings.ContainsFunc(text, func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) })
	return text, text != "" && utf8.ValidString(text) && !isBinary
}
