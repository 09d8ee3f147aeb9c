package sys

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/acl"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/core/token"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/call"
	"github.com/strongroom/strongroom/internal/storage"
)

// namespaceRoutes serve sys/namespaces
// (https://developer.hashicorp.com/vault/api-docs/system/namespaces).
func namespaceRoutes(leases Leases) []engine.Route {
	remove := func(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
		return deleteNamespace(ctx, c, req, leases)
	}
	path := engine.Field{Name: "path", Help: "Name of a direct child of the request's namespace."}
	force := engine.Field{Name: "force", Type: engine.Bool, Help: "When deleting, abandon the leases that cannot be revoked. Their credentials may keep working. This needs sudo."}
	subpath := engine.Field{Name: "subpath", Help: "Path of a namespace, relative to the request's namespace. The default is the request's namespace."}
	unlock := engine.Field{Name: "unlock_key", Help: "The key that was returned when the namespace was locked. A root token can unlock the namespace without this key."}
	metadata := engine.Field{Name: "custom_metadata", Type: engine.Object, Help: "Custom metadata for the namespace. In a PATCH, null removes a key."}
	routes := []engine.Route{
		{Path: "namespaces", Help: "List the direct children of the request's namespace.", AnyNode: true, Answers: engine.Answers{engine.List: engine.Named[namespaceInfo]{}}, List: call.Handle(listNamespaces)},
		{Path: "namespaces/{path...}", Help: "Create, read, change or delete a namespace." + engine.Replaces, Fields: []engine.Field{path, metadata, force}, AnyNode: true,
			Exists: call.Handle(namespaceExists), VaultCreatesWith: engine.Update,
			Answers: engine.Answers{engine.Read: namespaceInfo{}, engine.Update: namespaceInfo{}, engine.Patch: namespaceInfo{}, engine.Delete: engine.Maybe{Data: namespaceEnding{}}},
			Read:    call.Handle(readNamespace), Write: call.Handle(createNamespace), Patch: call.Handle(patchNamespace), Delete: call.Handle(remove)},
	}
	for _, sub := range []string{"", "/{subpath...}"} {
		routes = append(routes,
			engine.Route{Path: "namespaces/api-lock/lock" + sub, Help: "Lock the API of a namespace and all its descendants.", Fields: []engine.Field{subpath}, Answers: engine.Answers{engine.Update: namespaceLocked{}}, Write: call.Handle(lockNamespace)},
			engine.Route{Path: "namespaces/api-lock/unlock" + sub, Help: "Unlock the API of a namespace.", Fields: []engine.Field{subpath, unlock}, Answers: engine.Answers{engine.Update: engine.Nothing{}}, Write: call.Handle(unlockNamespace)})
	}
	return routes
}

type namespaceInfo struct {
	ID             string            `json:"id"`
	Path           string            `json:"path"`
	CustomMetadata map[string]string `json:"custom_metadata"`
}

type namespaceEnding struct {
	Status string `json:"status"`
}

type namespaceLocked struct {
	UnlockKey string `json:"unlock_key"`
}

func describeNamespace(ctx context.Context, c *call.Call, n *namespace.Namespace) (map[string]any, error) {
	rec, err := namespace.Read(ctx, c.Tx, n.ID)
	if rec.CustomMetadata == nil {
		rec.CustomMetadata = map[string]string{}
	}
	return map[string]any{"id": n.ID, "path": n.Path, "custom_metadata": rec.CustomMetadata}, err
}

func listNamespaces(ctx context.Context, c *call.Call, _ *engine.Request) (*engine.Response, error) {
	keys, info := []string{}, map[string]any{}
	for _, n := range c.Tree.Below(c.Here, true) {
		if n.Deleting {
			continue
		}
		told, err := describeNamespace(ctx, c, n)
		if err != nil {
			return nil, err
		}
		keys = append(keys, n.Name())
		info[n.Name()] = told
	}
	if len(keys) == 0 {
		return nil, engine.ErrNotFound
	}
	return &engine.Response{Data: map[string]any{"keys": keys, "key_info": info}}, nil
}

// targetNamespaceName returns the name of the request's target namespace, which must be a direct child. Requests for deeper namespaces
// must go to their parent, so that its policies apply.
func targetNamespaceName(req *engine.Request) (string, error) {
	name := strings.Trim(req.Data.String("path"), "/")
	if strings.Contains(name, "/") {
		return "", engine.Invalidf("%q is not a direct child of this namespace: use X-Vault-Namespace (-namespace) to send the request to the target namespace's parent", name)
	}
	return name, nil
}

// childNamespace returns the namespace in tree that a request names, or nil.
func childNamespace(ctx context.Context, c *call.Call, tree *namespace.Tree, req *engine.Request) (*namespace.Namespace, error) {
	name, err := targetNamespaceName(req)
	if err != nil {
		return nil, err
	}
	return tree.Child(tree.ByID(c.Namespace), name), nil
}

func namespaceExists(ctx context.Context, c *call.Call, req *engine.Request) (bool, error) {
	n, err := childNamespace(ctx, c, c.Tree, req)
	return n != nil, err
}

func readNamespace(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	n, err := childNamespace(ctx, c, c.Tree, req)
	if err != nil {
		return nil, err
	}
	if n == nil || n.Deleting {
		return nil, engine.ErrNotFound
	}
	told, err := describeNamespace(ctx, c, n)
	return &engine.Response{Data: told}, err
}

// givenMetadata returns the parameter custom_metadata; a nil value deletes its key.
func givenMetadata(req *engine.Request) (map[string]*string, error) {
	var given map[string]*string
	if raw := req.Data.Raw("custom_metadata"); len(raw) > 0 {
		if err := json.Unmarshal(raw, &given); err != nil {
			return nil, engine.Invalidf("custom_metadata must be an object of strings")
		}
	}
	return given, nil
}

func mergeMetadata(have map[string]string, given map[string]*string) map[string]string {
	out := maps.Clone(have)
	if out == nil {
		out = map[string]string{}
	}
	for k, v := range given {
		if v == nil {
			delete(out, k)
		} else {
			out[k] = *v
		}
	}
	return out
}

func createNamespace(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	name, err := targetNamespaceName(req)
	if err != nil {
		return nil, err
	}
	given, err := givenMetadata(req)
	if err != nil {
		return nil, err
	}
	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	table, err := mount.Load(ctx, c.Tx, c.Namespace)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(table.Entries, func(e mount.Entry) bool { return strings.HasPrefix(e.Path, name+"/") }); i >= 0 {
		return nil, engine.Invalidf("path is already in use at %s: the new namespace would make the mount at that path unreachable", table.Entries[i].Path)
	}
	n, fresh, err := tree.Create(ctx, c.Tx, tree.ByID(c.Namespace), name, mergeMetadata(nil, given))
	if err != nil {
		return nil, err
	}
	if fresh {
		if err := mount.System().Save(c.Tx, n.ID); err != nil {
			return nil, err
		}
		token.Initialize(c.Tx, n.ID)
		acl.Initialize(c.Tx, n.ID)
	}
	told, err := describeNamespace(ctx, c, n)
	return &engine.Response{Data: told}, err
}

func patchNamespace(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	n, err := childNamespace(ctx, c, tree, req)
	if err != nil {
		return nil, err
	}
	if n == nil || n.Deleting {
		return nil, engine.ErrNotFound
	}
	given, err := givenMetadata(req)
	if err != nil {
		return nil, err
	}
	rec, err := namespace.Read(ctx, c.Tx, n.ID)
	if err != nil {
		return nil, err
	}
	if req.Data.IsNull("custom_metadata") {
		rec.CustomMetadata = nil
	}
	if err := tree.SetMetadata(ctx, c.Tx, n, mergeMetadata(rec.CustomMetadata, given)); err != nil {
		return nil, err
	}
	told, err := describeNamespace(ctx, c, n)
	return &engine.Response{Data: told}, err
}

// deleteNamespace marks a namespace for deletion by gateway.NamespaceDeleter.
// A missing namespace is not an error, so callers can retry. It gets a warning, because the caller may be in the wrong namespace.
func deleteNamespace(ctx context.Context, c *call.Call, req *engine.Request, leases Leases) (*engine.Response, error) {
	if req.Data.Bool("force") && !c.Sudo { // as sys/leases/revoke-force does
		return nil, engine.Errorf(engine.Denied, "permission denied: force abandons leases, so it needs the sudo capability on %q", c.Prefix+"sys/"+req.Path)
	}

	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	n, err := childNamespace(ctx, c, tree, req)
	if err != nil {
		return nil, err
	}
	if n == nil {
		path := tree.ByID(c.Namespace).Path + strings.Trim(req.Data.String("path"), "/") + "/"
		return &engine.Response{Warnings: []string{fmt.Sprintf("The namespace %q does not exist, so nothing was deleted.", path)}}, nil
	}
	if err := tree.Doom(ctx, c.Tx, n); err != nil {
		return nil, err
	}
	store := c.Tx.Store()
	if req.Data.Bool("force") {
		c.AfterCommit, err = leases.StartRevocation(ctx, c.Tx, n.ID, "", lease.Revocation{Force: true, Essential: true})
	} else {
		c.AfterCommit, err = watchNamespace(ctx, store, n, leases)
	}
	if err != nil {
		return nil, err
	}
	c.Settled = func(ctx context.Context) (bool, error) {
		for id, err := range namespace.Doomed(ctx, store) {
			if err != nil || id == n.ID {
				return false, err
			}
		}
		return true, nil
	}
	return &engine.Response{Data: map[string]any{"status": "in-progress"}}, nil
}

// watchNamespace returns a function that warns of the leases that keep n from being deleted.
func watchNamespace(ctx context.Context, store storage.Store, n *namespace.Namespace, leases Leases) (call.AfterCommit, error) {
	queues, err := lease.Queues(ctx, store)
	if err != nil {
		return nil, err
	}
	var mounts []string
	for _, q := range queues {
		if q.Namespace == n.ID {
			mounts = append(mounts, q.Mount)
		}
	}
	return leases.Watch(ctx, n.ID, mounts, "", "The server keeps retrying, and then finishes the deletion. "+n.ForceAdvice()+".")
}

// namespaceAtSubpath returns the request's namespace, or the one below it that subpath names.
func namespaceAtSubpath(ctx context.Context, c *call.Call, tree *namespace.Tree, req *engine.Request) (*namespace.Namespace, error) {
	here := tree.ByID(c.Namespace)
	path := strings.Trim(req.Data.String("subpath"), "/")
	n := here
	if path != "" {
		n = tree.ByPath(here.Path + path)
	}
	if n == nil || n.Deleting {
		return nil, engine.Invalidf("namespace %q does not exist", here.Path+path+"/")
	}
	return n, nil
}

func lockNamespace(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	n, err := namespaceAtSubpath(ctx, c, tree, req)
	if err != nil {
		return nil, err
	}
	if n.Root() {
		return nil, engine.Invalidf(`the root namespace cannot be locked: name the namespace to lock, as in "vault namespace lock team-a"`)
	}

	key, err := tree.Lock(ctx, c.Tx, n)
	if err != nil {
		return nil, err
	}
	return &engine.Response{Data: map[string]any{"unlock_key": key}}, nil
}

func unlockNamespace(ctx context.Context, c *call.Call, req *engine.Request) (*engine.Response, error) {
	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return nil, err
	}
	n, err := namespaceAtSubpath(ctx, c, tree, req)
	if err != nil {
		return nil, err
	}
	return nil, tree.Unlock(ctx, c.Tx, n, req.Data.String("unlock_key"), c.Token.Root() && c.Home.Here.Root())
}

// rejectShadowedPath refuses a mount path inside a child namespace. It reads the tree in the transaction, to conflict with any change to it.
func rejectShadowedPath(ctx context.Context, c *call.Call, path string) error {
	tree, err := c.Tree.Reload(ctx, c.Tx)
	if err != nil {
		return err
	}
	if n := tree.Shadowed(tree.ByID(c.Namespace), path); n != nil {
		return engine.Invalidf("%q is in the namespace %q: use X-Vault-Namespace (-namespace) to send the request to that namespace. A mount cannot be moved to another namespace", path, n.Path)
	}
	return nil
}
