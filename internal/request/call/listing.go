package call

import (
	"context"
	"path"
	"strings"

	"github.com/strongroom/strongroom/internal/core/policy"
	"github.com/strongroom/strongroom/internal/engine"
)

// PassesFilters reports whether the caller may read each filter's path for key, or list that path if key is a folder.
func (c *Call) PassesFilters(ctx context.Context, filters []policy.ListFilter, folder, key string) (bool, error) {
	op := engine.Read
	if strings.HasSuffix(key, "/") {
		op = engine.List
	}

	for _, filter := range filters {
		checked, err := filter.Path(folder, key)
		if err != nil { // an error for one key would reveal that it exists
			return false, ctx.Err()
		}

		target, err := c.Places.Target(ctx, &c.Place, op, checked)
		if err != nil {
			return false, err
		}
		if !target.AllowsPlain(c.ACL, c.Prefix) {
			return false, ctx.Err()
		}
	}
	return true, ctx.Err()
}

// SeesInList reports whether the caller would see the KV secret at an API path, if it listed the secret's folder.
func (c *Call) SeesInList(ctx context.Context, secret string) bool {
	folder, key := path.Split(secret)
	list := Target{Operation: engine.List, Path: folder, Canonical: folder}
	if !list.AllowsPlain(c.ACL, c.Prefix) {
		return false
	}

	passes, err := c.PassesFilters(ctx, list.ListFilters(c.ACL, c.Prefix), folder, key)
	return passes && err == nil
}
