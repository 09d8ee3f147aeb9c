package mirror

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
)

// list are the names at a path.
func list(ctx context.Context, client *api.Client, at string) ([]string, error) {
	secret, err := client.Logical().ListWithContext(ctx, at)
	if err != nil || secret == nil {
		return nil, err
	}
	return texts(secret.Data["keys"]), nil
}

// read is what stands at a path; nil: nothing.
func read(ctx context.Context, client *api.Client, at string) (map[string]any, error) {
	secret, err := client.Logical().ReadWithContext(ctx, at)
	if err != nil || secret == nil {
		return nil, err
	}
	return secret.Data, nil
}

// short is why a request failed, in one line.
func short(err error) string {
	var answer *api.ResponseError
	if !errors.As(err, &answer) {
		return strings.Join(strings.Fields(err.Error()), " ")
	}
	if answer.StatusCode == http.StatusForbidden {
		return "permission denied"
	}
	return strings.Join(strings.Fields(fmt.Sprintf("HTTP %d %s", answer.StatusCode, strings.Join(answer.Errors, "; "))), " ")
}

// broken reports whether err is a failure of a server, or a rate limit, and not its decision on one request. Then the copy cannot go on.
func broken(err error) bool {
	var answer *api.ResponseError
	return err != nil && (!errors.As(err, &answer) || answer.StatusCode >= http.StatusInternalServerError || answer.StatusCode == http.StatusTooManyRequests)
}

// unset reports whether err is how a server says that something is not configured, or that it has no such path.
func unset(err error) bool {
	refusal, ok := errors.AsType[*api.ResponseError](err)
	return ok && slices.Contains([]int{http.StatusBadRequest, http.StatusNotFound, http.StatusMethodNotAllowed}, refusal.StatusCode)
}

// names lists a path of the old server. If the token may not list it, names reports a loss and whole is false.
func (r *realm) names(ctx context.Context, at string) (found []string, whole bool, err error) {
	found, err = list(ctx, r.from, at)
	if broken(err) {
		return nil, false, fmt.Errorf("list %s%s on the old server: %w", r.path, at, err)
	}
	if err != nil {
		r.lose(at, "the old server does not list it: "+short(err))
	}
	return found, err == nil, nil
}

// put has the new server hold data at a path, and reports a loss if it refuses. It returns whether it has succeeded.
func (r *realm) put(ctx context.Context, at string, data map[string]any) bool {
	err := r.write(ctx, at, data)
	if err != nil {
		r.lose(at, "the new server refuses it: "+short(err))
	}
	return err == nil
}

// write has the new server hold data at a path, unless it does.
func (r *realm) write(ctx context.Context, at string, data map[string]any) error {
	now := stateOf(data)
	if r.before(at).sum == now.sum {
		return nil
	}
	if have, err := read(ctx, r.to, at); err != nil || have == nil || !holds(have, data) {
		if _, err := r.to.Logical().WriteWithContext(ctx, at, data); err != nil {
			return err
		}
		r.wrote()
	}
	r.remember(at, now)
	return nil
}

// holds says whether have has all that want has.
func holds(have, want map[string]any) bool {
	for name, value := range want {
		if is, ok := have[name]; !ok || !same(is, value) {
			return false
		}
	}
	return true
}

// same compares values as JSON has them.
func same(a, b any) bool {
	one, err1 := json.Marshal(a)
	other, err2 := json.Marshal(b)
	return err1 == nil && err2 == nil && string(one) == string(other)
}

// given is data without what says nothing.
func given(data map[string]any) map[string]any {
	out := maps.Clone(data)
	maps.DeleteFunc(out, func(_ string, v any) bool { return v == nil })
	return out
}

// flag is a truth in an answer.
func flag(v any) bool { is, _ := v.(bool); return is }

// text is a text in an answer.
func text(v any) string { is, _ := v.(string); return is }

// number is a whole number in an answer.
func number(v any) int64 {
	is, ok := v.(json.Number)
	if !ok {
		return 0
	}
	n, err := is.Int64()
	if err != nil {
		return 0
	}
	return n
}

// object is an object in an answer.
func object(v any) map[string]any { is, _ := v.(map[string]any); return is }

// texts are the strings of a list in a response.
func texts(v any) (all []string) {
	items, _ := v.([]any)
	for _, item := range items {
		all = append(all, text(item))
	}
	return all
}

// isZero reports whether a value of a response is what an unset parameter has.
func isZero(v any) bool {
	encoded, _ := json.Marshal(v) // it was decoded from JSON
	return slices.Contains([]string{"null", "false", "0", `""`, `"0s"`, "[]", "{}"}, string(encoded))
}
