// Package identityapi serves entities, groups and their aliases at identity/ in every namespace.
package identityapi

import (
	"context"
	"time"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/core/identity"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
)

// Routes returns the routes of identity/ (https://developer.hashicorp.com/vault/api-docs/secret/identity). Other
// packages serve identity/oidc/ and identity/mfa/. Any path there that they lack is reported as not available.
func Routes() []engine.Route {
	var all []engine.Route
	all = append(all, entityRoutes()...)
	all = append(all, entityAliasRoutes()...)
	all = append(all, groupRoutes()...)
	all = append(all, groupAliasRoutes()...)
	all = append(all, lookupRoutes()...)
	never := engine.Answers{engine.Read: engine.Never{}, engine.Update: engine.Never{}, engine.Delete: engine.Never{}, engine.List: engine.Never{}}
	for _, path := range []string{"oidc/{rest...}", "mfa/{rest...}"} {
		all = append(all, engine.Route{Path: path, Help: "This endpoint is not available in this release.", Answers: never, Fields: []engine.Field{{Name: "rest", Help: "Any path."}},
			Read: notYet, Write: notYet, Delete: notYet, List: notYet})
	}
	return all
}

func notYet(_ context.Context, req *engine.Request) (*engine.Response, error) {
	return nil, engine.Errorf(engine.NotFound, "identity/%s is not available in this release", req.Path)
}

// traits are the parameters that entities and groups share; nil means not given.
type traits struct {
	Metadata *map[string]string `param:"metadata" help:"Metadata, which templated policies can use."`
	Policies *[]string          `param:"policies" help:"Policies that apply in addition to the token's own policies."`
}

// applyParams applies the parameters that were given.
func (t *traits) applyParams(metadata *map[string]string, policies, written *[]string) error {
	if t.Metadata != nil {
		if *metadata = *t.Metadata; len(*metadata) == 0 {
			*metadata = nil
		}
		if err := auth.CheckMetadata("metadata", *metadata); err != nil {
			return err
		}
	}
	if t.Policies != nil {
		var err error
		if *policies, err = identity.CheckPolicies(*t.Policies); err != nil {
			return err
		}
		*written = identity.Spelling(*t.Policies, *policies)
	}
	return nil
}

// shownPolicies returns policies as they were written, because Terraform compares them.
func shownPolicies(policies, written []string) []string {
	if written != nil {
		policies = written
	}
	return auth.Shown(policies)
}

var (
	idField     = engine.Field{Name: "id", Help: "ID of the entity or group."}
	nameField   = engine.Field{Name: "name", Help: "Name. It must be unique, ignoring case. If omitted, a name is generated."}
	foldedField = engine.Field{Name: "name", Type: engine.Name, Help: "Name. It is not case-sensitive."}
)

// pathName returns the name at the end of the path in its original case. The route's parameter is lowercased for policy checks.
func pathName(req *engine.Request, prefix string) string { return req.Path[len(prefix):] }

func formatTime(ns int64) string { return time.Unix(0, ns).UTC().Format(time.RFC3339Nano) }

func nullable(m map[string]string) any {
	if len(m) == 0 {
		return nil
	}
	return m
}

// keysResponse builds a LIST response. info, if not nil, supplies key_info.
func keysResponse(keys []string, err error, info func(key string) (map[string]any, error)) (*engine.Response, error) {
	if err != nil {
		return nil, err
	}
	if len(keys) == 0 {
		return nil, engine.ErrNotFound
	}
	data := map[string]any{"keys": keys}
	if info != nil {
		infos := make(map[string]any, len(keys))
		for _, k := range keys {
			about, err := info(k)
			if err != nil {
				return nil, err
			}
			if about != nil {
				infos[k] = about
			}
		}
		data["key_info"] = infos
	}
	return &engine.Response{Data: data}, nil
}

// aliasMount returns the path and type of the auth method with that accessor; both are empty if it was disabled.
func aliasMount(r *mount.Routing, accessor string) (path, kind string) {
	if m := r.ByAccessor(accessor); m != nil {
		return m.Entry.Path, m.Entry.Type
	}
	return "", ""
}

// isLocal reports whether the mount is local, and so its aliases too.
func isLocal(r *mount.Routing, accessor string) bool {
	m := r.ByAccessor(accessor)
	return m != nil && m.Entry.Local
}

// checkAccessor requires the accessor of an auth method.
func checkAccessor(r *mount.Routing, accessor string) error {
	if accessor == "" {
		return engine.Invalidf("missing mount_accessor")
	}
	if m := r.ByAccessor(accessor); m == nil || !m.Entry.Auth() {
		return engine.Invalidf("invalid mount accessor %q: \"auth list\" shows the accessor of each auth method", accessor)
	}
	return nil
}

func describeAlias(r *mount.Routing, owner string, a identity.Alias) map[string]any {
	path, kind := aliasMount(r, a.Accessor)
	return map[string]any{
		"canonical_id": owner, "creation_time": formatTime(a.Created), "custom_metadata": nullable(a.Custom), "id": a.ID, "last_update_time": formatTime(a.Updated),
		"local": isLocal(r, a.Accessor), "merged_from_canonical_ids": a.MergedFrom, "metadata": nullable(a.Metadata), "mount_accessor": a.Accessor, "mount_path": path,
		"mount_type": kind, "name": a.Name,
	}
}

func readAliasResponse(c *call.Call, owner string, a identity.Alias) *engine.Response {
	out := describeAlias(c.Routing, owner, a)
	out["namespace_id"], out["external_id"], out["issuer"] = c.Namespace, a.ExternalID, a.Issuer
	return &engine.Response{Data: out}
}

func listedAlias(r *mount.Routing, owner string, a identity.Alias) map[string]any {
	out := describeAlias(r, owner, a)
	for _, name := range []string{"id", "creation_time", "last_update_time", "merged_from_canonical_ids"} {
		delete(out, name)
	}
	return out
}
