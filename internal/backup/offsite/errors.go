package offsite

import (
	"errors"
	"fmt"
	"strings"
	"time"
)

// Reasons why no snapshot is usable, for [errors.Is]. Failed requests match the errors of package bucket instead.
var (
	// ErrEmpty means that the bucket was listed and has no trace of a snapshot, at any depth below the prefix.
	// Only after this error may a cluster initialize itself.
	ErrEmpty = errors.New("no snapshot")
	// ErrNoMatch means that there are snapshots, but none is valid, matches the query and is directly below the prefix.
	ErrNoMatch = errors.New("no matching snapshot")
	// ErrAmbiguous means that the user must choose between clusters or installations.
	ErrAmbiguous = errors.New("ambiguous snapshots")
	// ErrCopies is the ErrAmbiguous between installations of one cluster.
	ErrCopies = fmt.Errorf("%w of one cluster", ErrAmbiguous)
	// ErrDamaged means that a snapshot is missing or differs from its receipt, or that the receipt is invalid.
	ErrDamaged = errors.New("damaged snapshot")
)

var errTooManyObjects = errors.New("too many objects")

// CopiesError is an ErrCopies with the snapshots that the owner can choose from.
type CopiesError struct {
	error
	Choices []Snapshot
}

func newCopiesError(url string, choices []Snapshot) error {
	var described []string
	for _, s := range choices {
		described = append(described, fmt.Sprintf("%s (last change: %s)", s.URL, FormatTime(s.LastChange())))
	}

	parted := choices[0].Changes().LastShared(choices[1].Changes()).Time
	refusal := refusalError(ErrCopies, "at least two copies of the cluster wrote to %s, and each may have changes that the other lacks "+
		"(last shared change: %s); specify the snapshot to use: %s", url, FormatTime(parted), strings.Join(described, " or "))
	return &CopiesError{refusal, choices}
}

// FormatTime formats the time of a change, which old records lack.
func FormatTime(t time.Time) string {
	if t.IsZero() {
		return "unknown"
	}
	return t.UTC().Format(time.RFC3339)
}

// Unwrap returns the refusal.
func (e *CopiesError) Unwrap() error { return e.error }

// reasonError is one of the Err values with a message for the user.
type reasonError struct {
	reason  error
	message string
}

func (e *reasonError) Error() string { return e.message }
func (e *reasonError) Unwrap() error { return e.reason }

func refusalError(reason error, format string, args ...any) error {
	return &reasonError{reason, fmt.Sprintf(format, args...)}
}

func damagedError(s Snapshot, problem string) error {
	if s.Previous != "" {
		problem += "; to use the previous snapshot, specify " + s.Previous
	}
	return refusalError(ErrDamaged, "the snapshot %s is damaged: %s", s.URL, problem)
}

func tooManyObjectsError(url string, limit int) error {
	return refusalError(errTooManyObjects,
		"%s has more than %d objects; use a prefix that contains only snapshots, expire old object versions, or name one snapshot",
		url, limit)
}
