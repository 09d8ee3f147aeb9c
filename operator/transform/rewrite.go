package transform

import (
	"regexp"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/templatelimit"
	"github.com/strongroom/strongroom/operator/condition"
)

const (
	maxRewritten   templatelimit.Limit = 64 << 10
	rewriteTimeout                     = 10 * time.Second // for all keys of one secret
)

// Rewriter renames the keys of one secret.
type Rewriter struct {
	rules    []v1beta1.KeyRewrite
	patterns []*regexp.Regexp
	deadline time.Time
}

// NewRewriter compiles rules. Its error is the problem InvalidSpec.
func NewRewriter(rules []v1beta1.KeyRewrite) (Rewriter, error) {
	r := Rewriter{rules: rules, deadline: time.Now().Add(rewriteTimeout)}
	for _, rule := range rules {
		pattern, err := templatelimit.CompileRegexp(rule.Pattern)
		if err != nil {
			return r, condition.Problemf(v1beta1.ReasonInvalidSpec, "rewrite.pattern %q is not a valid regular expression: %v", rule.Pattern, err)
		}
		r.patterns = append(r.patterns, pattern)
	}
	return r, nil
}

// Rename applies the rules in order, and passes each result to check. Its own error is the problem InvalidSpec.
func (r Rewriter) Rename(key string, check func(name string) error) (name string, err error) {
	name = key
	for i, pattern := range r.patterns {
		if name, err = maxRewritten.ReplaceRegexp(pattern, name, r.rules[i].Replacement, r.deadline); err != nil {
			return "", condition.Problemf(v1beta1.ReasonInvalidSpec, "cannot apply rewrite.pattern %q to the key %.253q: %v", pattern, key, err)
		}
		if err := check(name); err != nil {
			return "", err
		}
	}
	return name, nil
}
