package pkihealth

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/go-secure-stdlib/parseutil"
)

// Config holds the settings of each check by name, like a -health-config file.
type Config map[string]settings

// settings configures one check. The type of a default determines how a user's value is parsed.
type settings map[string]any

type (
	duration string // such as 30d
	percent  string // 1 to 99
)

// Defaults returns the default configuration.
func Defaults() Config {
	c := Config{}
	for _, check := range checks() {
		c[check.name] = check.defaults
	}
	return c
}

// DisableAll turns off every check.
func (c Config) DisableAll() {
	for _, s := range c {
		s["enabled"] = false
	}
}

// Merge applies a -health-config file. It returns the names of unknown checks, which a later Vault may have.
func (c Config) Merge(file map[string]any) (unknown []string, err error) {
	for _, name := range slices.Sorted(maps.Keys(file)) {
		given, isObject := file[name].(map[string]any)
		switch {
		case c[name] == nil:
			unknown = append(unknown, name)
			continue
		case !isObject:
			return nil, fmt.Errorf(`%s must be an object, such as {"enabled": false}`, name)
		}

		for _, key := range slices.Sorted(maps.Keys(given)) {
			if err := c[name].set(key, given[key]); err != nil {
				return nil, fmt.Errorf("%s.%s: %w", name, key, err)
			}
		}
	}
	return unknown, nil
}

func (s settings) set(key string, value any) (err error) {
	text := fmt.Sprint(value)
	if key == "enabled" {
		s[key], err = strconv.ParseBool(text)
		if err != nil {
			return errors.New("use true or false")
		}
		return nil
	}

	switch s[key].(type) {
	case duration:
		if d, err := parseutil.ParseDurationSecond(text); err != nil || d < 0 {
			return errors.New("use a duration, such as 12h or 30d")
		}
		s[key] = duration(text)
	case percent:
		if n, err := strconv.Atoi(text); err != nil || n < 1 || n > 99 {
			return errors.New("use a percentage from 1 to 99")
		}
		s[key] = percent(text)
	case int:
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return errors.New("use a number above 0")
		}
		s[key] = n
	case []string:
		s[key], err = parseutil.ParseCommaStringSlice(value)
		if err != nil {
			return errors.New("use a list of strings")
		}
	default:
		return errors.New("unknown setting: -list shows all settings")
	}
	return nil
}

// grade returns the highest status whose threshold is crossed, or OK. Thresholds are the settings PREFIX_critical and so on.
func grade[T any](s settings, prefix string, crossed func(threshold T) bool) Status {
	for _, status := range []Status{Critical, Warning, Informational} {
		if threshold, ok := s[prefix+"_"+status.String()].(T); ok && crossed(threshold) {
			return status
		}
	}
	return OK
}

func (d duration) value() time.Duration {
	value, _ := parseutil.ParseDurationSecond(string(d)) // set has validated it
	return value
}
