package usertext

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"
)

// Object parses exactly one JSON object, keeping numbers as written. Errors give the line and the cause, but never the content, which is
// usually a secret.
func Object(text string) (map[string]any, error) {
	text = strings.TrimPrefix(text, byteOrderMark)
	if strings.TrimSpace(text) == "" {
		return nil, errors.New("the input is empty, but must be an object such as {\"key\": \"value\"}")
	}
	if err := CheckUnicode([]byte(text)); err != nil {
		return nil, err
	}

	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var object map[string]any
	if err := decoder.Decode(&object); err != nil {
		return nil, explainJSONError(text, err)
	}
	if object == nil {
		return nil, errors.New("the input is null, but must be an object such as {\"key\": \"value\"}")
	}

	end := int(decoder.InputOffset())
	if _, err := decoder.Token(); !errors.Is(err, io.EOF) {
		extra := strings.TrimLeft(text[end:], " \t\r\n")
		extraAt := len(text) - len(extra)
		return nil, fmt.Errorf("line %d: there is extra text after the object: %s",
			lastLineNumber(text[:extraAt]), explainCharacter(text, extraAt, "remove it"))
	}
	return object, nil
}

// explainJSONError explains where and why text is not a JSON object.
func explainJSONError(text string, err error) error {
	var syntax *json.SyntaxError
	var kind *json.UnmarshalTypeError
	switch {
	case errors.As(err, &syntax):
		read := text[:min(int(syntax.Offset), len(text))] // ends with the unexpected character
		_, size := utf8.DecodeLastRuneInString(read)
		at := len(read) - size
		return fmt.Errorf("line %d: not JSON: %s",
			lastLineNumber(text[:at]), explainCharacter(text, at, "a quote, comma or bracket is missing or misplaced"))
	case errors.As(err, &kind):
		return fmt.Errorf("the input is a JSON %s, but must be an object such as {\"key\": \"value\"}", kind.Value)
	case errors.Is(err, io.ErrUnexpectedEOF):
		return errors.New("not JSON: the input ends before its closing bracket, so the file may be truncated")
	}
	return errors.New("not a JSON object")
}

// explainCharacter explains the unexpected character at offset at, or returns otherwise.
func explainCharacter(text string, at int, otherwise string) string {
	if at >= len(text) {
		return otherwise
	}

	before := strings.TrimRight(text[:at], " \t\r\n")
	switch rest := text[at:]; {
	case strings.HasPrefix(rest, "/"), strings.HasPrefix(rest, "#"):
		return "JSON does not allow comments: remove the comment"
	case strings.HasPrefix(rest, "`"):
		return "remove the ``` around the JSON"
	case strings.HasPrefix(rest, "'"):
		return "JSON requires double quotes, not single quotes"
	case strings.HasPrefix(rest, "“"), strings.HasPrefix(rest, "”"), strings.HasPrefix(rest, "„"):
		return "JSON does not allow typographic quotes: use straight quotes"
	case strings.HasPrefix(rest, "N"), strings.HasPrefix(rest, "I"), strings.HasPrefix(rest, "-I"):
		return "JSON does not allow NaN or Infinity: use null or a quoted string"
	case strings.HasPrefix(rest, "T"), strings.HasPrefix(rest, "F"):
		return "write true and false in lower case"
	case strings.HasSuffix(before, ",") && strings.ContainsAny(rest[:1], "}]"):
		return "remove the comma before the closing bracket"
	}
	return otherwise
}
