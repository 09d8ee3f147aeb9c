package transform

import (
	"regexp"
	"slices"
	"time"

	"github.com/strongroom/strongroom/api/v1beta1"
	"github.com/strongroom/strongroom/internal/base/templatelimit"
	"github.com/strongroom/strongroom/internal/operator/condition"
)

const (
	maxRewritten   templatelimit.Limit = 64 << 10
	maxPatternTime                     = 10 * time.Second
	maxQuickKey                        = 253 // bytes; matching a longer key may need to be interrupted
)

// Budget limits the memory and CPU time of all patterns of one resource, during one sync. The zero value is ready to use.
type Budget struct {
	regexps templatelimit.RegexpBudget
	spent   time.Duration
}

// run charges the CPU time of work to the budget. It fails if no time is left.
func (b *Budget) run(work func(checkTime func() error) error) error {
	watch := templatelimit.StartStopwatch()
	defer func() { b.spent += watch.Stop() }()

	checkTime := func() error {
		if watch.Exceeds(maxPatternTime - b.spent) {
			return condition.Problemf(v1beta1.ReasonInvalidSpec,
				"includes, excludes and rewrite take longer than %s of CPU time: use fewer or simpler patterns", maxPatternTime)
		}
		return nil
	}
	if err := checkTime(); err != nil {
		return err
	}
	return work(checkTime)
}

// KeyMapper selects and renames keys. The zero value keeps all keys as they are.
type KeyMapper struct {
	budget                       *Budget
	includes, excludes, rewrites []*regexp.Regexp
	replacements                 []string
}

// Compile returns a KeyMapper that uses the budget. Its error is the problem InvalidSpec.
func (b *Budget) Compile(includes, excludes []string, rewrite []v1beta1.KeyRewrite) (m KeyMapper, err error) {
	m.budget = b
	distinct := func(patterns []string) []string { return slices.Compact(slices.Sorted(slices.Values(patterns))) }

	m.includes, err = b.compileList("includes", distinct(includes))
	if err != nil {
		return m, err
	}

	m.excludes, err = b.compileList("excludes", distinct(excludes))
	if err != nil {
		return m, err
	}

	var patterns []string
	for _, rule := range rewrite {
		patterns = append(patterns, rule.Pattern)
		m.replacements = append(m.replacements, rule.Replacement)
	}
	m.rewrites, err = b.compileList("rewrite", patterns)
	return m, err
}

func (b *Budget) compileList(field string, patterns []string) ([]*regexp.Regexp, error) {
	compiled := make([]*regexp.Regexp, len(patterns))
	for i, pattern := range patterns {
		err := b.run(func(func() error) (err error) {
			compiled[i], err = b.regexps.Compile(pattern)
			if err != nil {
				return condition.Problemf(v1beta1.ReasonInvalidSpec,
					"%.200q in %s is not a valid regular expression, or is too large: %.300v", pattern, field, err)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return compiled, nil
}

// Filter returns the keys that match no exclude, and an include if there are any. Its error is the problem InvalidSpec.
func (m KeyMapper) Filter(keys []string) (selected []string, err error) {
	for _, key := range keys {
		ok, err := m.selects(key)
		if err != nil {
			return nil, err
		}
		if ok {
			selected = append(selected, key)
		}
	}
	return selected, nil
}

func (m KeyMapper) selects(key string) (bool, error) {
	excluded, err := m.matchAny(m.excludes, key)
	if err != nil {
		return false, err
	}
	if excluded {
		return false, nil
	}

	if len(m.includes) == 0 {
		return true, nil
	}
	return m.matchAny(m.includes, key)
}

func (m KeyMapper) matchAny(patterns []*regexp.Regexp, key string) (matched bool, err error) {
	if len(patterns) == 0 {
		return false, nil
	}

	err = m.budget.run(func(checkTime func() error) error {
		for _, pattern := range patterns {
			if len(key) > maxQuickKey {
				if err := templatelimit.CheckSearch(pattern, key, false, checkTime); err != nil {
					return condition.Problemf(v1beta1.ReasonInvalidSpec,
						"cannot match %.200q against the key %.253q: %v", pattern, key, err)
				}
			}
			matched = pattern.MatchString(key)
			if matched {
				break
			}
		}
		return nil
	})
	return matched, err
}

// Rename applies the rewrite rules in order, and passes each result to check. Its own error is the problem InvalidSpec.
func (m KeyMapper) Rename(key string, check func(name string) error) (string, error) {
	name := key
	for i, pattern := range m.rewrites {
		err := m.budget.run(func(checkTime func() error) (err error) {
			name, err = maxRewritten.ReplaceRegexp(pattern, name, m.replacements[i], checkTime)
			if err != nil {
				return condition.Problemf(v1beta1.ReasonInvalidSpec,
					"cannot apply rewrite.pattern %.200q to the key %.253q: %v", pattern, key, err)
			}
			return check(name)
		})
		if err != nil {
			return "", err
		}
	}
	return name, nil
}
