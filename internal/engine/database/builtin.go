package database

import (
	"maps"
	"slices"
)

// Builtin returns the names of the built-in databases, sorted.
func Builtin() []string { return slices.Sorted(maps.Keys(kinds())) }
