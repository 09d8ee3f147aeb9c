package dotenv

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Risk is how probable it is that a value is not the one that was meant.
type Risk int

const (
	Unlikely Risk = iota // only a shell differs, and the line cannot have been written for one
	Possible
	Likely
)

// Warning names an assignment that may not be read as it was meant. It contains no value.
type Warning struct {
	Line      int
	Name      string // empty if it may be part of a value
	Problem   string
	Risk      Risk
	Differing []Dialect // these would read another value
}

func (w Warning) String() string { return "Line " + locate(w.Line, w.Name) + ": " + w.Problem }

func locate(line int, name string) string {
	if name == "" {
		return fmt.Sprint(line)
	}
	return fmt.Sprintf("%d, %s", line, name)
}

// HashKept is the Problem of an unquoted value that contains "#".
const HashKept = "“#” was kept, but Node.js cuts the value there."

const (
	notExpanded   = "“$” was kept, because variables are not expanded."
	dollarsKept   = "“$$” was kept, but Docker Compose reads it as one “$”."
	backslashRead = `a backslash was read as an escape, such as \n for a line break.`
	quotesKept    = "the quotes were kept, because they are not straight single or double quotes."
	invisibleKept = "an invisible character at the start or end of the value was kept."
	wrappedBase64 = "the next line may be the rest of this base64 value, but was read as a key. If so, join the two lines."
	commentRead   = "“#” started a comment, but Docker Compose keeps it in the value."
	crlfConverted = "the Windows line ends in this value were read as LF, but Docker Compose keeps them."
	shellSyntax   = "a space or a special character was kept, but a shell interprets it."
	repeatedKey   = "this key is set more than once. The last value is used."
)

// Summarize returns the first ten warnings, the first of each further kind, and a count of the others.
func Summarize(warnings []Warning) (lines []string) {
	const limit = 10

	isShown := map[string]bool{}
	for _, warning := range warnings {
		if len(lines) < limit || !isShown[warning.Problem] {
			lines = append(lines, warning.String())
			isShown[warning.Problem] = true
		}
	}

	if more := len(warnings) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("… and %d more like these.", more))
	}
	return lines
}

// differences are how the other programs read an assignment.
type differences struct {
	dialects     []Dialect
	keepsComment bool  // in Compose
	changesName  bool  // in any of them
	shellErr     error // nil if a shell reads one exact value
}

func findDifferences(a assignment, value string, lostCR bool) (d differences) {
	for _, dialect := range []Dialect{Compose, Node, Shell} {
		theirs, rest, err := dialect.read(a)
		if errors.Is(err, errNotAssignment) {
			continue
		}

		keepsCR := lostCR && dialect == Compose
		if err != nil || rest != "" || theirs != value || keepsCR {
			d.dialects = append(d.dialects, dialect)
		}

		d.changesName = d.changesName || errors.Is(err, errName)
		switch dialect {
		case Compose:
			d.keepsComment = strings.Contains(theirs, "#") && !strings.Contains(value, "#")
		case Shell:
			d.shellErr = err
		}
	}
	return d
}

// compareDialects returns the warning for a value that readDefault read, with an empty Problem if there is none. The assignment
// has LF line ends: a shell would keep the CR of a Windows file in every value, but nobody means that.
func compareDialects(a assignment, value, problem string, hadCRLF bool) Warning {
	lostCR := hadCRLF && strings.Contains(strings.TrimSuffix(a.text, "\n"), "\n")
	d := findDifferences(a, value, lostCR)

	warning := Warning{Problem: problem, Risk: Likely, Differing: d.dialects}
	if len(d.dialects) == 0 {
		return warning
	}

	composeInterpolates := slices.Contains(d.dialects, Compose) && !startsWithAny(trimIndent(a.text), "'")
	onlyShellDiffers := d.dialects[0] == Shell
	switch {
	case composeInterpolates && strings.Contains(value, "$$"):
		warning.Problem = dollarsKept
	case problem != "":
	case composeInterpolates && hasDollarBefore(value, letters+"_"):
		warning.Problem = notExpanded
	case d.keepsComment:
		warning.Problem, warning.Risk = commentRead, Possible
	case lostCR:
		warning.Problem, warning.Risk = crlfConverted, Possible
	case onlyShellDiffers && !a.isQuoted():
		warning.Problem, warning.Risk = shellSyntax, riskOfShellSyntax(a, value, d.shellErr)
	default:
		warning.Problem, warning.Risk = d.describe(a), Possible
	}
	return warning
}

func riskOfShellSyntax(a assignment, value string, shellErr error) Risk {
	hasOperator := errors.Is(shellErr, errShellSyntax) && strings.ContainsAny(value, "&|<>")
	worksInShell := shellErr == nil || strings.HasPrefix(value, "~")
	switch {
	case hasOperator:
		return Unlikely
	case a.exported && worksInShell:
		return Likely
	}
	return Possible
}

func (d differences) describe(a assignment) string {
	var readers []string
	for _, dialect := range d.dialects {
		readers = append(readers, dialect.Reader())
	}

	part := "the spaces or special characters"
	switch {
	case d.changesName:
		part = "the name"
	case strings.Contains(a.text, `\`):
		part = "a backslash"
	}
	return strings.Join(readers, " or ") + " may read " + part + " differently."
}
