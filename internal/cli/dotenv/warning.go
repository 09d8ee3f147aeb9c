package dotenv

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Warning names an assignment that may not be read as it was meant. It contains no value.
type Warning struct {
	Line          int
	Name, Problem string
	Differing     []Dialect // these would read another value
	Cures         []Dialect // if any differ, Parse reads the line exactly with each of these
}

func (w Warning) String() string { return fmt.Sprintf("Line %d, %s: %s", w.Line, w.Name, w.Problem) }

// HashKept is the Problem of an unquoted value that contains "#".
const HashKept = "“#” was kept as part of the value. To start a comment, put a space before the “#”."

const (
	notExpanded = "“$” was kept, because variables are not expanded. " +
		"Write the full value, or use single quotes if the “$” belongs to it."
	dollarsKept   = "“$$” was kept, but Docker Compose reads it as one “$”. To keep both, use single quotes."
	backslashRead = `a backslash was read as an escape, such as \n for a line break. To keep the backslash, use single quotes.`
	quotesKept    = "the quotes were kept as part of the value. To quote a value, use straight single quotes."
	invisibleKept = "the value begins or ends with an invisible character, such as a no-break space. That character was kept in the value."
	wrappedBase64 = "the next line may be the rest of this base64 value, but was read as a key. If so, join the two lines."
	commentRead   = "“#” was read as the start of a comment, but Docker Compose keeps it in the value. Move the comment to its own line."
	crlfConverted = "the Windows line ends in this value were read as LF, but Docker Compose keeps them."
	repeatedKey   = "this key is set more than once. The last value is used."
)

// compareDialects returns the warning for a value that readDefault read, with an empty Problem if there is none. The assignment
// has LF line ends: a shell would keep the CR of a Windows file in every value, but nobody means that.
func compareDialects(a assignment, value, problem string, hadCRLF bool) Warning {
	warning := Warning{Name: a.name, Problem: problem}
	if isUniversal(a) {
		return warning
	}

	lostCR := hadCRLF && strings.Contains(strings.TrimSuffix(a.text, "\n"), "\n")

	var cures []Dialect
	keepsComment := false
	for _, dialect := range []Dialect{Compose, Node, Shell} {
		theirs, rest, err := dialect.read(a)
		if errors.Is(err, errNotAssignment) {
			continue
		}

		isExact := err == nil && rest == ""
		keepsCR := lostCR && dialect == Compose
		if !isExact || theirs != value || keepsCR {
			warning.Differing = append(warning.Differing, dialect)
		}

		if dialect == Compose {
			keepsComment = strings.Contains(theirs, "#") && !strings.Contains(value, "#")
		}

		refusesFile := hadCRLF && dialect == Shell
		if isExact && !refusesFile {
			cures = append(cures, dialect)
		}
	}
	if len(warning.Differing) == 0 {
		return warning
	}

	warning.Cures = cures
	if _, _, err := Literal.read(a); err == nil && !a.isQuoted() { // a file for Literal has no reason to quote
		warning.Cures = append(warning.Cures, Literal)
	}

	composeInterpolates := slices.Contains(warning.Differing, Compose) && !startsWithAny(trimIndent(a.text), "'")
	switch {
	case composeInterpolates && strings.Contains(value, "$$"):
		warning.Problem = dollarsKept
	case problem != "":
	case composeInterpolates && hasDollarBefore(value, letters+"_"):
		warning.Problem = notExpanded
	case keepsComment:
		warning.Problem = commentRead
	case lostCR:
		warning.Problem = crlfConverted
	default:
		warning.Problem = describeDifference(warning.Differing)
		if !a.isQuoted() && !isPlain(value) {
			warning.Problem += " To keep the value as it is, use single quotes."
		}
	}
	return warning
}

// isUniversal recognizes the most common line, NAME=word, which every dialect reads alike. It saves most of the time for a large file.
func isUniversal(a assignment) bool {
	hasPlainName := isVariableName(a.name) && !a.exported && !a.spaceAfterName
	return hasPlainName && isPlain(strings.TrimSuffix(a.text, "\n"))
}

func describeDifference(differing []Dialect) string {
	var readers []string
	for _, dialect := range differing {
		readers = append(readers, dialect.Reader())
	}
	return strings.Join(readers, " or ") + " may read this line differently."
}
