package run

import (
	"errors"
	"fmt"
	"strings"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/agent/render"
	"github.com/strongroom/strongroom/internal/cli"
)

// unusableError means that a secret was read, but does not yield the program's variables.
type unusableError struct{ error }

// problem identifies a reason why -watch cannot update a secret.
type problem struct {
	kind problemKind
	path string // empty if the problem affects all secrets
}

type problemKind int

const (
	serverUnavailable problemKind = iota
	tokenInvalid
	secretUnreadable
	secretUnusable
)

// problemReporter warns once for each problem, however many secrets it affects, and however long it lasts.
type problemReporter struct {
	sys      cli.IO
	reported map[problem]bool
}

// report takes the current failures by path.
func (r *problemReporter) report(failures map[string]error) {
	if len(failures) == 0 && len(r.reported) > 0 {
		r.sys.Note("All secrets can be read again.")
	}

	current := map[problem]bool{}
	for _, path := range cli.SortedKeys(failures) {
		p, warning := describeFailure(path, failures[path])
		if !r.reported[p] && !current[p] {
			r.sys.Warn("WARNING! The program keeps running with its last values. " + warning)
		}
		current[p] = true
	}
	r.reported = current
}

func describeFailure(path string, err error) (_ problem, warning string) {
	switch {
	case errors.As(err, new(unusableError)):
		return problem{secretUnusable, path}, err.Error()
	case remote.IsInvalidToken(err):
		return problem{kind: tokenInvalid}, "The token and its leases are no longer valid: log in, and run this command again."
	case render.IsPermanent(err):
		return problem{secretUnreadable, path}, fmt.Sprintf("Cannot read %s, and will keep trying: %s", path, shortCause(err))
	}
	return problem{kind: serverUnavailable}, fmt.Sprintf("Cannot read %s, and will keep trying: %s", path, shortCause(err))
}

// shortCause fits an error on one line, because it appears amid the program's output.
func shortCause(err error) string {
	text := err.Error()
	if e := cli.Explain(err); e.Status != 0 {
		text = fmt.Sprintf("%s (HTTP %d)", strings.Join(e.Reasons, ", "), e.Status)
	}
	return strings.Join(strings.Fields(text), " ")
}
