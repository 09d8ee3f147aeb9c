package ldap

import (
	"context"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/auth"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/collection"
	"github.com/strongroom/strongroom/internal/engine/param"
)

const (
	groupFolder = "group/" // + name
	userFolder  = "user/"  // + name
)

// groupInfo and userInfo are the answers about an entry.
type (
	groupInfo struct {
		Policies []string `json:"policies"`
	}
	userInfo struct {
		Policies []string `json:"policies"`
		Groups   string   `json:"groups" help:"Group names, separated by commas."`
	}
)

// entry is what a group or a user of the directory has here, as it is stored.
type entry struct {
	Policies []string `json:"policies"`
	Groups   []string `json:"groups,omitempty"` // of a user
}

// folder serves the routes of groups/ or of users/.
type folder struct {
	m       *Method
	entries *collection.Stored[entry]
	prefix  string
	param   string
}

// key is what the policies of name, as the directory has it, are stored by.
func (c *config) key(name string) string {
	if c.CaseSensitive {
		return tidy(name)
	}
	return fold(name)
}

// name is the one in the request's path. The parameter is in lower case, so that the
// caller's rules hold for every spelling; where case counts, the path has the other.
func (f folder) name(ctx context.Context, req *engine.Request) (string, error) {
	c, err := f.m.loadConfig(ctx, req)
	if err != nil || c == nil || !c.CaseSensitive {
		return req.Data.String(f.param), err
	}
	_, name, _ := strings.Cut(req.Path, "/")
	return name, nil
}

func (f folder) load(ctx context.Context, req *engine.Request) (string, *entry, error) {
	name, err := f.name(ctx, req)
	if err != nil {
		return "", nil, err
	}
	e, err := f.entries.Load(ctx, req, name)
	return name, e, err
}

// list responds with whole names: a slash is part of a name, not a folder.
func (f folder) list(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	var names []string
	after, limit := req.Data.String("after"), int(req.Data.Int("limit"))
	for key, err := range req.Storage.Keys(ctx, f.prefix, "") {
		if err != nil {
			return nil, err
		}
		if name := strings.TrimPrefix(key, f.prefix); name > after {
			if names = append(names, name); len(names) == limit {
				break
			}
		}
	}
	if len(names) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{"keys": names}}, nil
}

func (f folder) exists(ctx context.Context, req *engine.Request) (bool, error) {
	_, e, err := f.load(ctx, req)
	return e != nil, err
}

func (f folder) read(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	_, e, err := f.load(ctx, req)
	if err != nil {
		return nil, err
	}
	if e == nil {
		return nil, engine.ErrNotFound
	}
	data := map[string]any{"policies": auth.Shown(slices.Sorted(slices.Values(e.Policies)))}
	if f.prefix == userFolder {
		data["groups"] = strings.Join(slices.Compact(slices.Sorted(slices.Values(e.Groups))), ",")
	}
	return &engine.Response{Data: data}, nil
}

// write makes an entry, or changes what the caller gives of one.
func (f folder) write(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name, old, err := f.load(ctx, req)
	if err != nil {
		return nil, err
	}
	if len(name) > maxName || tidy(name) != name { // what is not tidy, no name of the directory comes to
		return nil, engine.Invalidf("a name must be at most %d bytes long, must be in Unicode form NFKC, and must not have leading, trailing or repeated spaces", maxName)
	}
	if strings.HasSuffix(name, "/") {
		return nil, engine.Invalidf("a name cannot end with a slash: remove the trailing slash from the path")
	}
	e := &entry{Policies: []string{}}
	if old != nil {
		*e = *old
	}
	if err := param.Update(req.Data, e); err != nil {
		return nil, err
	}
	e.Policies = append([]string{}, auth.FoldPolicies(e.Policies)...)
	if slices.Contains(e.Policies, "root") {
		return nil, engine.Invalidf("a login cannot grant the policy \"root\"; write a dedicated policy instead")
	}
	return nil, f.entries.Put(req, name, e)
}

func (f folder) delete(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	name, err := f.name(ctx, req)
	if err != nil {
		return nil, err
	}
	req.Storage.Delete(f.prefix + name)
	return nil, nil
}
