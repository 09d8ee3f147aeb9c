package call

import "regexp"

// The length limit is not in the expression, because compiling it would add a millisecond to every process start.
var name = regexp.MustCompile(`^\w([\w.-]*\w)?$`)

// ValidName reports whether s has 1 to 128 letters, digits, '_', '-' or '.', and neither starts nor ends with '-' or '.'.
func ValidName(s string) bool { return len(s) <= 128 && name.MatchString(s) }
