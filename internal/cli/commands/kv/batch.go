package kv

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// forEachPath is cli.ForEach. It stops at an error that affects all paths.
func forEachPath[R any](ctx context.Context, names []string, work func(name string) (R, error), collect func(R, error)) error {
	return explainStop(ctx, cli.ForEach(names, work, collect, affectsAllPaths))
}

// explainStop returns the command's error for the cause that stopped its workers, which may be nil.
func explainStop(ctx context.Context, cause error) error {
	if cause != nil && ctx.Err() != nil {
		return cli.Responsef("Interrupted before the command finished")
	}
	return cli.APIError("Stopped", cause)
}

// affectsAllPaths reports whether continuing is pointless, as with a sealed server, an expired token or an interrupt.
func affectsAllPaths(err error) bool {
	_, isOwnCheck := errors.AsType[*cli.Error](err)
	if err == nil || isOwnCheck {
		return false
	}
	return !isPathDenied(err) && !cli.IsStatus(err, http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusRequestURITooLong)
}

func isPathDenied(err error) bool {
	e := cli.Explain(err)
	return e.Status == http.StatusForbidden && !e.HasReason("invalid token")
}

// errorLine returns err as one line of a report.
func errorLine(err error) string {
	text := err.Error()
	if response, ok := errors.AsType[*api.ResponseError](err); ok {
		reason := strings.Join(strings.Fields(strings.Join(response.Errors, " ")), " ")
		reason = strings.TrimPrefix(reason, "1 error occurred: * ")
		text = strings.Replace(text, response.Error(), fmt.Sprintf("%s (HTTP %d)", reason, response.StatusCode), 1)
	}
	return cli.Printable(text)
}

// reportPathErrors prints the errors of single paths. It returns an error if there are any.
func reportPathErrors(c *cli.Call, errs []error) error {
	if len(errs) == 0 {
		return nil
	}

	for _, err := range errs {
		c.Complain("Error: " + errorLine(err))
	}
	return cli.Responsef("The result is incomplete: %s could not be read", cli.CountOf(len(errs), "path"))
}
