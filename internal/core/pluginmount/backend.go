package pluginmount

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage"
)

// backend is the engine.Plugin of a mount.
type backend struct {
	host *Host
	place
	id catalog.ID
}

// Routes returns nil, because only the plugin knows its routes.
func (b *backend) Routes() []engine.Route { return nil }

// Running implements engine.Plugin.
func (b *backend) Running() (version, sha256 string) {
	b.host.mu.Lock()
	r := b.host.backends[b.uuid]
	b.host.mu.Unlock()
	if r == nil {
		return "", ""
	}

	c, _ := r.Running()
	return c.Version, hex.EncodeToString(c.SHA256)
}

// withPlugin runs do on the plugin, and converts a failed call into an error for the client.
func (b *backend) withPlugin(ctx context.Context, do func(*pluginhost.Attachment) error) error {
	if b.host.Standby {
		return storage.ErrNotLeader
	}

	err := b.host.instance(b.place, b.id).withPlugin(ctx, do)
	err = pluginError(b.id, err)
	if failed, ok := errors.AsType[*engine.PluginError](err); ok {
		return engine.Errorf(engine.Upstream, "%s", failed.Text)
	}
	return err
}

// access is how a path is protected.
type access struct{ public, sudo bool }

func accessTo(a *pluginhost.Attachment, path string) access {
	special := a.State.(*pluginwire.Paths)
	matches := func(pattern string) bool { return matchesPath(pattern, path) }
	return access{public: slices.ContainsFunc(special.Public, matches), sudo: slices.ContainsFunc(special.Sudo, matches)}
}

// matchesPath matches path against a plugin's pattern. "+" matches one segment, and a final "*" matches the rest.
func matchesPath(pattern, path string) bool {
	pattern, isPrefix := strings.CutSuffix(pattern, "*")
	want, have := strings.Split(pattern, "/"), strings.Split(path, "/")
	if len(have) < len(want) {
		return false
	}
	if len(have) > len(want) && !isPrefix {
		return false
	}

	for i, segment := range want {
		if segment == "+" || segment == have[i] {
			continue
		}
		endsInWildcard := isPrefix && i == len(want)-1
		if !endsInWildcard || !strings.HasPrefix(have[i], segment) {
			return false
		}
	}
	return true
}

// Route implements engine.Plugin.
func (b *backend) Route(ctx context.Context, op engine.Operation, path string) (*engine.Route, error) {
	path = pluginPath(op, path)
	var admitted access
	err := b.withPlugin(ctx, func(a *pluginhost.Attachment) error {
		admitted = accessTo(a, path)
		return nil
	})
	if err != nil {
		return nil, cmp.Or(b.host.Gate.closedError(), err)
	}

	serve := func(ctx context.Context, req *engine.Request) (*engine.Response, error) {
		return b.serve(ctx, req, admitted)
	}
	route := &engine.Route{
		Path:     "{path...}",
		Public:   admitted.public && !admitted.sudo,
		Sudo:     admitted.sudo,
		External: true,
		FreeForm: true,
		Exists:   b.exists,
		Read:     serve,
		Write:    serve,
		Delete:   serve,
		List:     serve,
		Patch:    serve,
	}
	route.Role = func(ctx context.Context, req *engine.Request) string { return b.role(ctx, req, path) }
	return route, nil
}

// pluginPath adds the trailing slash that plugins expect on a list path.
func pluginPath(op engine.Operation, path string) string {
	if op.Lists() && path != "" && !strings.HasSuffix(path, "/") {
		return path + "/"
	}
	return path
}

func handle(ctx context.Context, a *pluginhost.Attachment, req *pluginwire.Request) (*pluginwire.RequestReply, error) {
	var reply pluginwire.RequestReply
	err := a.Call(ctx, backendService+"HandleRequest", &pluginwire.RequestArgs{Request: req}, &reply)
	return &reply, err
}

// send sends a request that the server originates. It also returns an error if the reply contains one.
func (b *backend) send(ctx context.Context, req *pluginwire.Request) (resp *pluginwire.Response, err error) {
	err = b.withPlugin(ctx, func(a *pluginhost.Attachment) error {
		reply, err := handle(ctx, a, req)
		if err != nil {
			return err
		}
		resp = reply.Response
		return replyError(reply)
	})
	return resp, err
}

// serve passes a client's request to the plugin. admitted is the protection that Route reported, which a reload may have changed.
func (b *backend) serve(ctx context.Context, req *engine.Request, admitted access) (*engine.Response, error) {
	in, err := clientRequest(req)
	if err != nil {
		return nil, err
	}
	in.Unauthenticated = admitted.public

	var reply *pluginwire.RequestReply
	err = b.withPlugin(ctx, func(a *pluginhost.Attachment) (err error) {
		if accessTo(a, in.Path) != admitted {
			return engine.Errorf(engine.Unavailable, "the %s was reloaded, and did not get the request: try again", b.id)
		}
		reply, err = handle(ctx, a, in)
		if failed, ok := errors.AsType[*pluginhost.CallError](err); ok && !failed.NotSent {
			a.Command.Log.Error("a request was interrupted, and the plugin may have created a secret that has no lease: "+
				"look for that secret in the plugin's external system",
				"path", req.Mount.Path+in.Path, "namespace_id", b.ns, "request_id", in.ID, "error", err)
		}
		return err
	})
	if err != nil {
		return nil, err
	}

	resp, err := clientResponse(req, in.Path, reply)
	if resp != nil && resp.Grant != nil && resp.Grant.Role == "" {
		resp.Grant.Role = b.role(ctx, req, in.Path)
	}
	return resp, err
}

func (b *backend) exists(ctx context.Context, req *engine.Request) (bool, error) {
	in, err := clientRequest(req)
	if err != nil {
		return false, err
	}

	var reply pluginwire.ExistenceReply
	err = b.withPlugin(ctx, func(a *pluginhost.Attachment) error {
		return a.Call(ctx, backendService+"HandleExistenceCheck", &pluginwire.RequestArgs{Request: in}, &reply)
	})
	if err == nil && reply.Err != nil && reply.Err.Type != pluginwire.ErrorUnsupportedPath { // the request itself reports a wrong path
		err = replyError(&pluginwire.RequestReply{Err: reply.Err})
	}

	exists := reply.Exists || !reply.Checked // on a path without an existence check, every write is an update
	return exists, cmp.Or(b.host.Gate.closedError(), err)
}

// Help implements engine.Plugin.
func (b *backend) Help(ctx context.Context, req *engine.Request) (*engine.Response, error) {
	resp, err := b.send(ctx, newRequest(req.Mount, "help", req.Path))
	if err != nil {
		return nil, err
	}
	if resp == nil || !json.Valid([]byte(resp.Data)) {
		return nil, engine.Errorf(engine.NotFound, "the %s has no help for this path", b.id)
	}
	return &engine.Response{Raw: &engine.Raw{Status: http.StatusOK, ContentType: "application/json", Body: []byte(resp.Data)}}, nil
}
