// Package spelling suggests the name that a user meant to type.
package spelling

import (
	"errors"
	"flag"
	"fmt"
	"regexp"
	"strings"
	"sync"

	"github.com/kylelemons/godebug/diff"
)

var namePattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^-*([\w-]{0,16}|[A-Za-z][a-z_-]{0,39})$`) })

// IsName reports whether word looks like a command or flag, or is too short for a token or key.
// Anything else may be a misplaced secret, which an error must not repeat.
func IsName(word string) bool { return namePattern().MatchString(word) }

// Closest returns the names that are most similar to typed, or nil if none is similar.
func Closest(typed string, names []string) (closest []string) {
	if len(typed) > 64 { // the comparison needs quadratic memory
		return nil
	}

	typed = strings.ReplaceAll(strings.ToLower(typed), "_", "-")
	// Allow two edits, and one more for every eight letters, but never enough to delete the whole word.
	limit := min(len(typed)-1, 2+len(typed)/8)
	for _, name := range names {
		if d := distance(typed, name); d < limit {
			limit, closest = d, []string{name}
		} else if d == limit {
			closest = append(closest, name)
		}
	}
	return closest
}

// distance counts inserted and deleted letters, so a wrong letter or a swapped pair costs 2.
// So does typing only a name's start or last words.
func distance(typed, name string) (edits int) {
	for _, chunk := range diff.DiffChunks(strings.Split(typed, ""), strings.Split(name, "")) {
		edits += len(chunk.Added) + len(chunk.Deleted)
	}
	if strings.HasPrefix(name, typed) || strings.HasSuffix(name, "-"+typed) {
		return min(edits, 2)
	}
	return edits
}

// ParseFlags is flags.Parse, with a suggestion in the error for an unknown flag.
func ParseFlags(flags *flag.FlagSet, args []string) error {
	const notShown = ` (not shown, because it may be a secret): put "--" before an argument that starts with "-"`
	err := flags.Parse(args)
	if err == nil {
		return nil
	}

	if arg, bad := strings.CutPrefix(err.Error(), "bad flag syntax: "); bad {
		if name, _, _ := strings.Cut(arg, "="); IsName(name) {
			return errors.New("bad flag syntax: " + name) // without its value, which may be a secret
		}
		return errors.New("bad flag syntax" + notShown)
	}

	typed, unknown := strings.CutPrefix(err.Error(), "flag provided but not defined: -") // the flag package has no error types
	if !unknown {
		return err
	}

	var names []string
	flags.VisitAll(func(f *flag.Flag) {
		if f.Usage != "" { // not hidden
			names = append(names, f.Name)
		}
	})
	if closest := Closest(typed, names); closest != nil {
		return fmt.Errorf("%w (did you mean -%s?)", err, strings.Join(closest, " or -"))
	}
	if !IsName(typed) {
		return errors.New("flag provided but not defined" + notShown)
	}
	return err
}
