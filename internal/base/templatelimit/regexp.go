package templatelimit

import (
	"errors"
	"io"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"
)

const (
	maxPatternBytes   = 16 << 10
	maxUnicodeClasses = 256      // parsing allocates a table of several KiB for each
	maxRegexpMemory   = 16 << 20 // of all patterns of one RegexpBudget
	maxInstructions   = 10_000
	maxGroupSlots     = 500_000   // instructions times groups: each thread of a search has its own copy of the groups
	quickSteps        = 5_000_000 // a search that cannot take more steps needs no deadline
)

var errSlowSearch = errors.New("the regular expression takes too long on this input: simplify it")

// CompileRegexp is regexp.Compile, but refuses a pattern that needs much memory. For a list of patterns, use a RegexpBudget.
func CompileRegexp(pattern string) (*regexp.Regexp, error) { return new(RegexpBudget).Compile(pattern) }

// RegexpBudget limits the total memory of patterns that are in use together. The zero value is ready to use.
type RegexpBudget struct{ used int }

// Compile is regexp.Compile, but refuses a pattern that is too large by itself, or together with the earlier ones.
func (b *RegexpBudget) Compile(pattern string) (*regexp.Regexp, error) {
	if len(pattern) > maxPatternBytes || strings.Count(pattern, `\p`)+strings.Count(pattern, `\P`) > maxUnicodeClasses {
		return nil, errors.New(`the regular expression is too large: shorten it, or use fewer classes such as \pL`)
	}

	tree, err := syntax.Parse(pattern, syntax.Perl)
	if err != nil {
		return nil, err
	}

	n := countInstructions(tree)
	size := compiledSize(tree, n)
	if n > maxInstructions || n*tree.MaxCap() > maxGroupSlots || size > maxRegexpMemory {
		return nil, errors.New("the regular expression is too large: use fewer groups and classes, or smaller counts in {n,m}")
	}

	b.used += size
	if b.used > maxRegexpMemory {
		return nil, errors.New("the regular expressions are too large in total: " +
			"use fewer of them, fewer Unicode classes, or smaller counts in {n,m}")
	}
	return regexp.Compile(pattern)
}

// compiledSize estimates the bytes of a compiled pattern of n instructions.
func compiledSize(tree *syntax.Regexp, n int) int {
	const (
		baseBytes        = 512
		instructionBytes = 128
		runeBytes        = 12
		maxOnePass       = 1000
	)

	runes, copies := 0, 1
	var visit func(*syntax.Regexp)
	visit = func(node *syntax.Regexp) {
		switch node.Op {
		case syntax.OpCharClass:
			runes += len(node.Rune)
		case syntax.OpLiteral:
			runes += 2 // the range of its first rune
		case syntax.OpBeginText: // a short anchored pattern gets a one-pass program, with a table of ranges for each instruction
			copies = min(n, maxOnePass)
		default:
			for _, sub := range node.Sub {
				visit(sub)
			}
		}
	}
	visit(tree)

	return baseBytes + n*instructionBytes + copies*runes*runeBytes
}

// countInstructions estimates the size of the compiled program.
func countInstructions(tree *syntax.Regexp) int {
	n := 1
	if tree.Op == syntax.OpLiteral {
		n = len(tree.Rune)
	}
	for _, sub := range tree.Sub {
		n += countInstructions(sub)
	}
	if tree.Op == syntax.OpRepeat {
		n *= max(tree.Min, tree.Max, 1)
	}
	return n
}

// CheckSearch fails unless searching s for the first match, or for all matches, finishes before checkTime fails. Package regexp cannot
// interrupt a string search, and finding all matches can take quadratic time. A search that might be slow is therefore first tried on a
// reader that then returns EOF.
func CheckSearch(re *regexp.Regexp, s string, all bool, checkTime func() error) error {
	tree, err := syntax.Parse(re.String(), syntax.Perl)
	if err != nil {
		return err
	}

	steps := float64(countInstructions(tree)) * float64(len(s))
	// Each match starts with the prefix, and its search may read the rest of s. The search for a literal stops at its match.
	if prefix, isLiteral := re.LiteralPrefix(); all && !isLiteral {
		steps *= float64(strings.Count(s, prefix) + 1)
	}

	if steps > quickSteps {
		match := re.FindReaderSubmatchIndex(&deadlineReader{Reader: strings.NewReader(s), checkTime: checkTime})
		if all && match != nil {
			if err := searchRest(tree, s, match[1], checkTime); err != nil {
				return err
			}
		}
	}

	if checkTime() != nil {
		return errSlowSearch
	}
	return nil
}

// searchRest finds the matches after position. Each search starts one rune early, so that ^ and \b see their context.
func searchRest(tree *syntax.Regexp, s string, position int, checkTime func() error) error {
	re, err := regexp.Compile(`(?s:.)(?:` + tree.String() + `)`)
	if err != nil {
		return err
	}

	for checkTime() == nil {
		_, width := utf8.DecodeLastRuneInString(s[:position])
		start := position - width
		match := re.FindReaderSubmatchIndex(&deadlineReader{Reader: strings.NewReader(s[start:]), checkTime: checkTime})
		if match == nil || position == len(s) {
			break
		}

		_, width = utf8.DecodeRuneInString(s[position:])
		position = max(start+match[1], position+width) // even an empty match advances by one rune
	}
	return nil
}

type deadlineReader struct {
	*strings.Reader
	checkTime func() error
}

func (r *deadlineReader) ReadRune() (rune, int, error) {
	// Check about every 32 bytes. The window is as wide as the longest rune, so that no rune can skip it.
	isCheckDue := r.Len()%32 < utf8.UTFMax
	if isCheckDue && r.checkTime() != nil {
		return 0, 0, io.EOF
	}
	return r.Reader.ReadRune()
}

// ReplaceRegexp is re.ReplaceAllString, with a limit on the length and the time.
func (l Limit) ReplaceRegexp(re *regexp.Regexp, s, replacement string, checkTime func() error) (string, error) {
	if err := CheckSearch(re, s, true, checkTime); err != nil {
		return "", err
	}

	// Each match may become the replacement, with the whole match for each reference to a group.
	length := 0
	references := strings.Count(replacement, "$")
	worstCase := (len(s)+1)*len(replacement) + references*len(s) // with a match at every position
	if worstCase > argumentFactor*int(l) {
		// This pass only measures the actual matches.
		re.ReplaceAllStringFunc(s, func(match string) string {
			length += len(replacement) + references*len(match)
			return ""
		})
	}
	if length > argumentFactor*int(l) {
		return "", l.exceeded()
	}

	s = re.ReplaceAllString(s, replacement)
	return s, l.Check(len(s))
}
