package gateway

import (
	"context"
	"encoding/json"
	"maps"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

var errUnfilterable = engine.Invalidf("the policy sets list_scan_response_keys_filter_path for this path, " +
	"but that filter requires a response that contains only a list of keys: " +
	"remove that filter from the policy's rule for this path")

// listFilter removes the keys that the caller cannot use from the response to a list or scan.
type listFilter struct {
	visit   *visit
	filters []policy.ListFilter
	list    engine.Handler
	limit   int // of visible keys; 0: all
}

// applyListFilters wraps the handler if the caller's policies filter its response. params are the path parameters.
func applyListFilters(v *visit, params map[string]string) error {
	if !v.req.Operation.Lists() {
		return nil
	}
	filters := targetOf(v, v.req.Operation).ListFilters(v.ACL, v.Prefix)
	if len(filters) == 0 {
		return nil
	}

	f := &listFilter{visit: v, filters: filters, list: v.handler}
	v.handler = f.serve
	v.filtersList = true
	return f.takeLimit(params)
}

// takeLimit moves the parameter limit from the handler to the filter. Otherwise a page of hidden keys
// would look like the end of the list, and a search with after and limit would reveal their names.
func (f *listFilter) takeLimit(params map[string]string) error {
	v := f.visit
	paging, _, err := engine.Decode([]engine.Field{{Name: "limit", Type: engine.Int}}, v.req.Body, v.query(), nil)
	if err != nil {
		return err
	}
	if !paging.Has("limit") {
		return nil
	}
	f.limit = int(paging.Int("limit"))

	query := maps.Clone(v.query())
	delete(query, "limit")
	var body map[string]json.RawMessage
	if err := json.Unmarshal(v.req.Body, &body); err == nil {
		delete(body, "limit")
		v.engReq.Body, _ = json.Marshal(body) // it was decoded from JSON
	}

	if origin, ok := v.engReq.Server.(engine.Origin); ok {
		origin.Query = query
		v.engReq.Server = origin
	}
	v.engReq.Data, _, err = engine.Decode(v.route.Fields, v.engReq.Body, query, params)
	return err
}

func (f *listFilter) serve(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	resp, err := f.list(ctx, req)
	if err != nil {
		return resp, err
	}
	if resp == nil {
		return nil, nil
	}
	hasRawResult := resp.Raw != nil && resp.Raw.Err == nil
	if resp.Data == nil && !hasRawResult {
		return resp, nil
	}

	// Decode the response twice: for its keys, and for any other field, which might reveal a hidden key.
	encoded, err := json.Marshal(resp.Data)
	if err != nil || resp.Raw != nil {
		return nil, errUnfilterable
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(encoded, &fields); err != nil {
		return nil, errUnfilterable
	}
	var listed engine.Named[json.RawMessage]
	if err := json.Unmarshal(encoded, &listed); err != nil {
		return nil, errUnfilterable
	}

	visible, err := f.filter(ctx, listed)
	if err != nil {
		return nil, err
	}

	data := map[string]any{}
	for name, value := range fields {
		switch {
		case name == "key_info":
			data[name] = visible.Info
		case string(value) == string(fields["keys"]): // sys/policies/acl repeats the keys as "policies"
			data[name] = visible.Keys
		default:
			return nil, errUnfilterable
		}
	}

	if len(visible.Keys) == 0 { // the same response as for an empty folder
		return nil, engine.ErrNotFound
	}
	resp.Data = data
	return resp, nil
}

func (f *listFilter) filter(ctx context.Context, listed engine.Named[json.RawMessage]) (engine.Named[json.RawMessage], error) {
	out := engine.Named[json.RawMessage]{Info: map[string]json.RawMessage{}}
	folder := strings.TrimSuffix(f.visit.path, "/") + "/"
	for _, key := range listed.Keys {
		visible, err := f.visit.PassesFilters(ctx, f.filters, folder, key)
		if err != nil {
			return out, err
		}
		if !visible {
			continue
		}

		if info, ok := listed.Info[key]; ok {
			out.Info[key] = info
		}
		out.Keys = append(out.Keys, key)
		if len(out.Keys) == f.limit {
			break
		}
	}
	return out, nil
}
