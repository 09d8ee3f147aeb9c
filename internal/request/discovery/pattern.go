package discovery

import (
	"strings"
)

// pattern is a policy rule's path, or a suffix of one. "+" matches one segment, and a final "*" matches anything.
type pattern string

// below returns the part of p that follows folder, which ends in a slash. ok is false if p matches nothing there.
func (p pattern) below(folder string) (_ pattern, ok bool) {
	rest := string(p)
	for want := range strings.SplitSeq(strings.TrimSuffix(folder, "/"), "/") {
		segment, after, more := strings.Cut(rest, "/")
		if !more { // p ends before the folder does, so only a final "*" can match there
			start, glob := strings.CutSuffix(segment, "*")
			return "*", glob && strings.HasPrefix(want, start)
		}
		if segment != "+" && segment != want {
			return "", false
		}
		rest = after
	}
	return pattern(rest), true
}

// asFolder returns p as it applies to lists, where the final slash is optional.
func (p pattern) asFolder() pattern {
	if strings.HasSuffix(string(p), "*") || strings.HasSuffix(string(p), "/") {
		return p
	}
	return p + "/"
}

// literal returns the text before the first wildcard.
func (p pattern) literal() string {
	// The added slashes find a "+" at either end too. The first one shifts the index, so i is that of the "+" in p.
	if i := strings.Index("/"+string(p)+"/", "/+/"); i >= 0 {
		return string(p[:i])
	}
	return strings.TrimSuffix(string(p), "*")
}

// sample returns a name that matches p and is unlikely to match a narrower rule.
func (p pattern) sample() string {
	const filler = "0-any-name"
	text, glob := strings.CutSuffix(string(p), "*")
	if glob {
		text += filler
	}

	segments := strings.Split(text, "/")
	for i, s := range segments {
		if s == "+" {
			segments[i] = filler
		}
	}
	return strings.Join(segments, "/")
}
