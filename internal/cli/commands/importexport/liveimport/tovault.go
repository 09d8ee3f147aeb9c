package liveimport

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/cli"
)

// isTooLargeForVault reports whether Vault's storage refused an entry for its size. Vault responds with a 500, but no retry can succeed.
func isTooLargeForVault(err error) bool {
	return cli.IsStatus(err, http.StatusInternalServerError) && strings.Contains(err.Error(), "value being too large")
}

// withoutSnapshotAdvice removes the advice to import a snapshot from an entry of the report, because only Strongroom can import one.
func withoutSnapshotAdvice(text string) string {
	return strings.NewReplacer(
		"import a snapshot, or ", "",
		", or import a snapshot", "",
		". Or import a snapshot", "",
		" and import a snapshot of the old server", " and mount it again",
	).Replace(text)
}

// dropUnsupportedOptions deletes the policyOptions that the new server would ignore from body, and reports them. OpenBao has these
// options, but Vault does not.
func (r *namespaceCopy) dropUnsupportedOptions(ctx context.Context, apiPath string, body map[string]any) error {
	for _, option := range policyOptions {
		if body[option] == nil {
			continue
		}

		known, err := r.supportedParameters(ctx, apiPath)
		if err != nil {
			return fatalOnly(err) // the write reports a denial
		}
		if !slices.Contains(known, option) {
			delete(body, option)
			r.reportLoss(apiPath, "copied without "+option+", which the new server does not support")
		}
	}
	return nil
}
