package template

import (
	"crypto/sha256"
	"encoding/base32"
	"encoding/hex"
	"errors"
	"regexp"
	"regexp/syntax"
	"strings"
	texttemplate "text/template"

	"github.com/strongroom/strongroom/internal/base/templatelimit"
)

// texts is what a template may do with text, under the names that Helm's users know.
func texts(budget *budget) texttemplate.FuncMap {
	match := func(pattern string, v any) (bool, error) {
		text := textOf(v)
		expression, err := searchable(pattern, text, budget)
		return err == nil && expression.MatchString(text), err
	}
	find := func(pattern string, v any) (string, error) {
		text := textOf(v)
		expression, err := searchable(pattern, text, budget)
		if err != nil {
			return "", err
		}
		return expression.FindString(text), nil
	}
	regexReplace := func(pattern string, v any, replacement string) (string, error) {
		expression, err := compiled(pattern)
		if err != nil {
			return "", err
		}
		return limit.ReplaceRegexp(expression, textOf(v), replacement, budget.chargeTime)
	}
	return texttemplate.FuncMap{
		"b32enc": func(v any) string { return base32.StdEncoding.EncodeToString([]byte(textOf(v))) },
		"b32dec": func(v any) (string, error) {
			decoded, err := base32.StdEncoding.DecodeString(textOf(v))
			if err != nil {
				return "", errors.New("the value is not base32")
			}
			return string(decoded), nil
		},
		"sha256sum": func(v any) string {
			sum := sha256.Sum256([]byte(textOf(v)))
			return hex.EncodeToString(sum[:])
		},
		"trimAll":    trimAll,
		"nospace":    func(v any) string { return strings.Join(strings.Fields(textOf(v)), "") },
		"title":      title,
		"trunc":      trunc,
		"substr":     substr,
		"repeat":     repeat,
		"cat":        func(v ...any) (string, error) { return join(" ", v) },
		"regexMatch": match, "mustRegexMatch": match, "regexFind": find, "mustRegexFind": find,
		"regexReplaceAll": regexReplace, "mustRegexReplaceAll": regexReplace,
	}
}

func compiled(pattern string) (*regexp.Regexp, error) {
	if len(pattern) > 1024 {
		return nil, errors.New("the regular expression is longer than 1024 bytes")
	}
	expression, err := templatelimit.CompileRegexp(pattern)
	if errors.As(err, new(*syntax.Error)) { // it quotes the pattern, which may come from a secret
		return nil, errors.New("not a valid regular expression")
	}
	return expression, err
}

// searchable compiles a pattern whose first match in text can be found within the budget.
func searchable(pattern, text string, budget *budget) (*regexp.Regexp, error) {
	expression, err := compiled(pattern)
	if err != nil {
		return nil, err
	}
	return expression, templatelimit.CheckSearch(expression, text, false, budget.chargeTime)
}

// trimAll is strings.Trim in linear time, even if cut is long.
func trimAll(cut string, v any) string {
	runes := map[rune]bool{}
	for _, r := range cut {
		runes[r] = true
	}
	return strings.TrimFunc(textOf(v), func(r rune) bool { return runes[r] })
}

func title(v any) string {
	words := strings.SplitAfter(textOf(v), " ")
	for i, word := range words {
		if word != "" {
			words[i] = strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return strings.Join(words, "")
}

// trunc keeps the first n runes, or with a negative n the last.
func trunc(n int, v any) string {
	runes := []rune(textOf(v))
	switch {
	case n >= 0 && n < len(runes):
		return string(runes[:n])
	case n < 0 && -n < len(runes):
		return string(runes[len(runes)+n:])
	}
	return string(runes)
}

func substr(start, end int, v any) string {
	runes := []rune(textOf(v))
	start = min(max(start, 0), len(runes))
	if end < 0 || end > len(runes) {
		end = len(runes)
	}
	return string(runes[start:max(start, end)])
}

func repeat(n int, v any) (string, error) {
	text := textOf(v)
	if n < 0 || len(text) > 0 && n > maxOutput/len(text) {
		return "", templatelimit.ErrTooLong
	}
	return strings.Repeat(text, n), nil
}
