package dotenv

import (
	"errors"
	"fmt"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/base/lazyregexp"
	"github.com/strongroom/strongroom/internal/usertext/spelling"
)

const literalPrefix = "literal:"

var (
	secretReference = lazyregexp.New(`^vault:([^#\p{C}]+)#(\P{C}+)$`)

	// portOrVersion matches plain values such as vault:8200/v1 and vault:1.21-ubi.
	portOrVersion = lazyregexp.New(`^vault:(\d+([.,/@-][^#]*)?|v\d+([.@-][^#/]*)?)$`)

	transitCiphertext = lazyregexp.New(`^vault:v\d+:[\w+/=-]+$`)

	// These match mistakes: a malformed reference, one inside a longer value, and one whose prefix may be misspelled.
	referenceStart    = lazyregexp.New(`(?i)^\W*vault\s*:`)
	embeddedReference = lazyregexp.New(`\bvault:/*[A-Za-z][^\s#]*/[^\s#]*#`)
	prefixedPath      = lazyregexp.New(`^([A-Za-z]{4,6})[:;=/ ][^#]*/[^#]*#`)
)

// Value is a value as "vault run" reads it: either plain, or the path and field of a secret.
type Value struct {
	Plain       string
	Path, Field string
}

// ParseValue tells a reference from a plain value. It refuses a near miss, which the program would use as its password.
func ParseValue(value string) (Value, error) {
	if strings.ContainsRune(value, 0) {
		return Value{}, errors.New("the value contains a NUL byte, which is not allowed in an environment variable")
	}
	if literal, ok := strings.CutPrefix(value, literalPrefix); ok {
		return Value{Plain: literal}, nil
	}

	if match := secretReference().FindStringSubmatch(value); match != nil && path.Clean("/"+strings.TrimSpace(match[1])) != "/" {
		return Value{Path: match[1], Field: match[2]}, nil
	}
	if resemblesReference(value) {
		return Value{}, fmt.Errorf("this looks like a mistyped reference. The whole value must be vault:PATH#FIELD. "+
			"If it is a plain value, start it with %q", literalPrefix)
	}
	return Value{Plain: value}, nil
}

func resemblesReference(value string) bool {
	if portOrVersion().MatchString(value) || transitCiphertext().MatchString(value) {
		return false
	}
	if referenceStart().MatchString(value) || embeddedReference().MatchString(value) {
		return true
	}

	match := prefixedPath().FindStringSubmatch(value)
	return match != nil && spelling.Closest(match[1], []string{"vault"}) != nil
}
