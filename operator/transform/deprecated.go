package transform

import (
	"regexp"
	"slices"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/operator/condition"
)

// Patterns compiles regular expressions. Its error is the problem InvalidSpec.
//
// Deprecated: Use [Budget.Compile], which limits memory and time.
func Patterns(texts []string) ([]*regexp.Regexp, error) {
	var patterns []*regexp.Regexp
	for _, text := range texts {
		pattern, err := regexp.Compile(text)
		if err != nil {
			return nil, condition.Problemf(v1beta1.ReasonInvalidSpec,
				"%q in includes or excludes is not a valid regular expression: %v", text, err)
		}
		patterns = append(patterns, pattern)
	}
	return patterns, nil
}

// Passes reports whether key matches no exclude, and an include if there are any.
//
// Deprecated: Use [KeyMapper.Filter], which limits time.
func Passes(key string, includes, excludes []*regexp.Regexp) bool {
	matches := func(pattern *regexp.Regexp) bool { return pattern.MatchString(key) }
	if slices.ContainsFunc(excludes, matches) {
		return false
	}
	return len(includes) == 0 || slices.ContainsFunc(includes, matches)
}
