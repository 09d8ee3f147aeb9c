package liveimport

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func list(ctx context.Context, client *api.Client, apiPath string) ([]string, error) {
	data, err := cli.DataOf(client.Logical().ListWithContext(ctx, apiPath))
	return asStrings(data["keys"]), err
}

// read returns the data at a path, or nil if the path does not exist.
func read(ctx context.Context, client *api.Client, apiPath string) (map[string]any, error) {
	return cli.DataOf(client.Logical().ReadWithContext(ctx, apiPath))
}

// summarizeError describes a failed request in one line.
func summarizeError(err error) string {
	respErr, ok := errors.AsType[*api.ResponseError](err)
	if !ok {
		return strings.Join(strings.Fields(err.Error()), " ")
	}
	if respErr.StatusCode == http.StatusForbidden {
		return "permission denied"
	}

	summary := fmt.Sprintf("HTTP %d %s", respErr.StatusCode, strings.Join(respErr.Errors, "; "))
	return strings.Join(strings.Fields(summary), " ")
}

// isFatal reports whether err stops the sync: a connection failure, a 5xx or a 429.
func isFatal(err error) bool {
	if err == nil || isTooLargeForVault(err) {
		return false
	}

	status := cli.Explain(err).Status
	return status == 0 || status >= http.StatusInternalServerError || status == http.StatusTooManyRequests
}

// isNotConfigured reports whether err means that a feature is not configured, or that the server has no such path.
func isNotConfigured(err error) bool {
	return cli.IsStatus(err, http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed)
}

// listSource lists a path on the old server. If the token cannot list it, listedAll is false and the path is reported as not copied.
func (r *namespaceCopy) listSource(ctx context.Context, apiPath string) (found []string, listedAll bool, err error) {
	found, err = list(ctx, r.from, apiPath)
	if isFatal(err) {
		return nil, false, fmt.Errorf("list %s%s on the old server: %w", r.path, apiPath, err)
	}
	if err != nil {
		r.reportLoss(apiPath, "cannot list it on the old server: "+summarizeError(err))
	}
	return found, err == nil, nil
}

// write writes data to a path on the new server, and counts the write.
func (r *namespaceCopy) write(ctx context.Context, apiPath string, data map[string]any) error {
	_, err := r.to.Logical().WriteWithContext(ctx, apiPath, data)
	if err == nil {
		r.countWrite()
	}
	return err
}

// writeOrReport writes data to a path on the new server, and adds any failure to the report. It returns whether the write succeeded.
func (r *namespaceCopy) writeOrReport(ctx context.Context, apiPath string, data map[string]any) bool {
	err := r.writeIfChanged(ctx, apiPath, data)
	if err != nil {
		r.reportLoss(apiPath, "the new server rejected it: "+summarizeError(err))
	}
	return err == nil
}

// writeIfChanged writes data to a path on the new server, unless the server already has that data.
func (r *namespaceCopy) writeIfChanged(ctx context.Context, apiPath string, data map[string]any) error {
	readCopy := func() (map[string]any, error) { return read(ctx, r.to, apiPath) }
	return r.updateCopy(apiPath, data, readCopy, func() error { return r.write(ctx, apiPath, data) })
}

// updateCopy calls write, unless the last sync or load shows that the new server has data.
func (r *namespaceCopy) updateCopy(apiPath string, data map[string]any, load func() (map[string]any, error), write func() error) error {
	current := stateOf(data)
	if r.lastState(apiPath).sum == current.sum {
		return nil
	}

	existing, err := load()
	upToDate := err == nil && existing != nil && containsFields(existing, data)
	if !upToDate {
		if err := write(); err != nil {
			return err
		}
	}

	r.saveState(apiPath, current)
	return nil
}

// containsFields reports whether existing has every field of want, with the same value, and no other policyOptions.
func containsFields(existing, want map[string]any) bool {
	for _, option := range policyOptions {
		if asBool(existing[option]) && !asBool(want[option]) {
			return false
		}
	}

	for name, value := range want {
		if got, ok := existing[name]; !ok || !cli.SameJSON(got, value) {
			return false
		}
	}
	return true
}

func withoutNils(data map[string]any) map[string]any {
	out := maps.Clone(data)
	maps.DeleteFunc(out, func(_ string, v any) bool { return v == nil })
	return out
}

func asBool(v any) bool {
	typed, _ := v.(bool)
	return typed
}

func asString(v any) string {
	typed, _ := v.(string)
	return typed
}

// asInt returns 0 if v is not an integer.
func asInt(v any) int64 {
	typed, _ := v.(json.Number)
	n, err := typed.Int64()
	if err != nil {
		return 0
	}
	return n
}

func asMap(v any) map[string]any {
	typed, _ := v.(map[string]any)
	return typed
}

func asStrings(v any) (all []string) {
	items, _ := v.([]any)
	for _, item := range items {
		all = append(all, asString(item))
	}
	return all
}

// isZero reports whether a response value means "unset", such as null, 0 or "".
func isZero(v any) bool {
	encoded, _ := json.Marshal(v) // cannot fail, because v was decoded from JSON
	return slices.Contains([]string{"null", "false", "0", `""`, `"0s"`, "[]", "{}"}, string(encoded))
}
