package template

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"maps"
	"net/url"
	"reflect"
	"regexp"
	"strings"
	texttemplate "text/template"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

// wide matches a width or precision that would make a little template a large text.
var wide = regexp.MustCompile(`%[^a-zA-Z%]*(\*|[0-9]{4,})`)

// functions returns what a template may call, besides text/template's own functions. The value comes last, as in a
// pipeline. All functions are subject to limit and to the budget.
func functions(budget *budget, hasher *hasher) texttemplate.FuncMap {
	all := texttemplate.FuncMap{
		"b64enc":     func(v any) string { return base64.StdEncoding.EncodeToString([]byte(textOf(v))) },
		"b64dec":     decodeBase64,
		"toJson":     func(v any) string { return jsonOf(v) },
		"fromJson":   fromJSON,
		"quote":      func(v any) string { return fmt.Sprintf("%q", textOf(v)) },
		"squote":     func(v any) string { return "'" + textOf(v) + "'" },
		"trim":       func(v any) string { return strings.TrimSpace(textOf(v)) },
		"trimPrefix": func(prefix string, v any) string { return strings.TrimPrefix(textOf(v), prefix) },
		"trimSuffix": func(suffix string, v any) string { return strings.TrimSuffix(textOf(v), suffix) },
		"upper":      func(v any) string { return strings.ToUpper(textOf(v)) },
		"lower":      func(v any) string { return strings.ToLower(textOf(v)) },
		"contains":   func(part string, v any) bool { return strings.Contains(textOf(v), part) },
		"hasPrefix":  func(prefix string, v any) bool { return strings.HasPrefix(textOf(v), prefix) },
		"hasSuffix":  func(suffix string, v any) bool { return strings.HasSuffix(textOf(v), suffix) },
		"replace":    replace,
		"split":      func(separator string, v any) []string { return strings.Split(textOf(v), separator) },
		"join":       join,
		"indent":     func(spaces int, v any) (string, error) { return indent(spaces, textOf(v)) },
		"nindent":    func(spaces int, v any) (string, error) { return nindent(spaces, textOf(v)) },
		"print":      func(values ...any) string { return fmt.Sprint(encodeCollections(values)...) },
		"println":    func(values ...any) string { return fmt.Sprintln(encodeCollections(values)...) },
		"printf":     printf,
		"html":       func(v any) string { return html.EscapeString(textOf(v)) },
		"js":         func(v any) string { return texttemplate.JSEscapeString(textOf(v)) },
		"urlquery":   func(v any) string { return url.QueryEscape(textOf(v)) },
	}
	maps.Copy(all, collections(budget))
	maps.Copy(all, texts(budget))
	maps.Copy(all, keystores(budget))
	maps.Copy(all, hasher.functions())
	for name, function := range all {
		all[name] = budget.measured(name, function)
	}

	chargeTime := func([]reflect.Value) error { return budget.chargeTime() }
	for name, function := range accessors(budget) {
		all[name] = templatelimit.Wrap(function, chargeTime, nil)
	}
	return all
}

// measured wraps a function to check its arguments and charge for its result. It checks the time too, because one action may call
// thousands of functions.
func (b *budget) measured(name string, function any) any {
	before := func(arguments []reflect.Value) error {
		if err := b.chargeTime(); err != nil {
			return err
		}
		return limit.CheckArguments(arguments)
	}

	after := func(arguments []reflect.Value, result any) (any, error) {
		if err := limit.CheckResult(result); err != nil {
			return nil, err
		}

		result = b.memory.add(name, arguments, result)
		return result, b.checkMemory()
	}
	return templatelimit.Wrap(function, before, after)
}

// textOf is how a value stands in a Secret: text as it is, anything else as JSON.
func textOf(value any) string {
	switch v := value.(type) {
	case nil:
		return ""
	case string:
		return v
	case []byte:
		return string(v)
	case json.Number:
		return v.String()
	}
	return jsonOf(value)
}

// Text is how a value of the source stands in a Secret without a template: text as it is, anything else as JSON.
func Text(value any) string {
	if value == nil {
		return "null"
	}
	return textOf(value)
}

func jsonOf(value any) string {
	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return "" // no value of a source or a template fails: they are strings, numbers, lists and maps
	}
	return strings.TrimSuffix(out.String(), "\n")
}

func decodeBase64(v any) (string, error) {
	text := strings.TrimSpace(textOf(v))
	for _, encoding := range []*base64.Encoding{base64.StdEncoding, base64.RawStdEncoding, base64.URLEncoding, base64.RawURLEncoding} {
		if decoded, err := encoding.DecodeString(text); err == nil {
			return string(decoded), nil
		}
	}
	return "", errors.New("the value is not base64")
}

func fromJSON(v any) (any, error) {
	decoder := json.NewDecoder(strings.NewReader(textOf(v)))
	decoder.UseNumber()
	var value any
	if err := decoder.Decode(&value); err != nil {
		return nil, errors.New("the value is not JSON")
	}
	return value, nil
}

func replace(old, replacement string, v any) (string, error) {
	return limit.Replace(old, replacement, textOf(v))
}

func join(separator string, v any) (string, error) {
	var texts []string
	switch elements := v.(type) {
	case []string:
		texts = elements
	case []any:
		for _, element := range elements {
			texts = append(texts, textOf(element))
		}
	default:
		return "", errors.New("join needs a list")
	}
	size := len(separator) * len(texts)
	for _, text := range texts {
		size += len(text)
	}
	if err := limit.Check(size); err != nil {
		return "", err
	}
	return joinCopy(texts, separator), nil
}

func fallback(instead, v any) any {
	if truth, ok := texttemplate.IsTrue(v); ok && truth {
		return v
	}
	return instead
}

func indent(spaces int, text string) (string, error) {
	if spaces < 0 || spaces > 100 {
		return "", errors.New("indent by 0 to 100 spaces")
	}
	pad := strings.Repeat(" ", spaces)
	indented, err := replace("\n", "\n"+pad, text)
	if err != nil {
		return "", err
	}
	return pad + indented, nil
}

func nindent(spaces int, text string) (string, error) {
	indented, err := indent(spaces, text)
	return "\n" + indented, err
}

func printf(format string, values ...any) (string, error) {
	if wide.MatchString(format) {
		return "", errors.New("a printf width or precision cannot be \"*\" or a number above 999")
	}
	return limit.Printf(format, encodeCollections(values)...)
}
