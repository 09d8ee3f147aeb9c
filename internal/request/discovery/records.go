package discovery

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/strongroom/strongroom/internal/engine"
)

// visitRecords calls found for the names that a list of the collection's folder would show to the caller.
func (s source) visitRecords(ctx context.Context, folder string, found func(string)) error {
	c := s.call
	path := s.collection.path + "/" + folder
	target, err := c.Places.Target(ctx, &c.Place, engine.List, s.mount.Entry.Path+path)
	if err != nil {
		return err
	}
	if !target.AllowsPlain(c.ACL, c.Prefix) {
		return nil
	}

	keys, err := s.list(ctx, path)
	if err != nil {
		return err
	}

	filters := target.ListFilters(c.ACL, c.Prefix)
	for _, key := range keys {
		visible, err := c.PassesFilters(ctx, filters, target.Path, key)
		if err != nil {
			return err
		}
		if !visible {
			continue
		}

		switch {
		case !strings.HasSuffix(key, "/"):
			found(folder + key)
		case s.collection.nested:
			if err := s.visitRecords(ctx, folder+key, found); err != nil {
				return err
			}
		}
	}
	return nil
}

// list runs the mount's own list handler, so that the search need not know how records are stored.
func (s source) list(ctx context.Context, path string) (_ []string, err error) {
	route, params, _ := s.mount.Router.Match(engine.List, path)
	if route == nil || route.List == nil {
		return nil, nil
	}

	req := s.request()
	req.Path = path
	if s.mount.Entry.Fixed() {
		req.Server = s.call
	}
	req.Data, _, err = engine.Decode(route.Fields, nil, nil, params)
	if err != nil {
		return nil, err
	}

	resp, err := route.List(ctx, req)
	if errors.Is(err, engine.ErrNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if resp == nil {
		return nil, nil
	}

	raw, err := json.Marshal(resp.Data) // each route has its own response type
	if err != nil {
		return nil, err
	}
	var listed struct{ Keys []string }
	err = json.Unmarshal(raw, &listed)
	return listed.Keys, err
}
