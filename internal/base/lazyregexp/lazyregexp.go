// Package lazyregexp compiles patterns on first use. The server and its clients share a binary, whose start should not pay for them.
package lazyregexp

import (
	"regexp"
	"sync"
)

// New returns a function that compiles pattern once. That function panics if the pattern is invalid.
func New(pattern string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(pattern) })
}
