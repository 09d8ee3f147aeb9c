package gateway

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/storage"
)

// recordTimeout bounds the commit of a plugin's result, which continues if the client disconnects.
const recordTimeout = 30 * time.Second

func pluginOf(v *visit) engine.Plugin {
	if v.Mount == nil {
		return nil
	}
	p, _ := v.Mount.Engine.(engine.Plugin)
	return p
}

// routeToPlugin sets the route of a request to a plugin's mount. rest is the mount-relative path.
// If the plugin is not running, the route returns the reason. That may name files, so it needs a token; a login gets a generic error.
func routeToPlugin(ctx context.Context, v *visit, rest string) error {
	p := pluginOf(v)
	if p == nil {
		return nil
	}

	route, cause := p.Route(ctx, v.req.Operation, rest)
	if errors.Is(cause, storage.ErrNotLeader) {
		return cause
	}
	if cause != nil {
		route = &engine.Route{Path: "{path...}", External: true, FreeForm: true}
		mayBeLogin := v.req.Token == "" || rest == "login" || strings.HasPrefix(rest, "login/")
		if v.Mount.Entry.Auth() && mayBeLogin {
			route.Public = true
			cause = engine.Errorf(engine.Upstream,
				"the plugin of %s is not running: see the server's log for the reason", v.Mount.Entry.Path)
		}

		fail := func(context.Context, *engine.Request) (*engine.Response, error) { return nil, cause }
		route.Read = fail
		route.Write = fail
		route.Delete = fail
		route.List = fail
		route.Patch = fail
	}

	if v.req.Head { // a plugin's read may create a secret
		route.Read = nil
	}
	v.route = route
	return nil
}

// describeToPlugin passes the request's metadata and passthrough headers to a plugin, but never the token.
func describeToPlugin(v *visit, out *engine.Request) {
	out.Server = engine.Origin{RequestID: v.req.ID, Query: v.query(), WrapTTL: v.req.WrapTTL}

	carriesToken := func(name, value string) bool {
		isBearer := name == "Authorization" && strings.HasPrefix(strings.ToLower(value), "bearer ")
		if name == "X-Vault-Token" || isBearer {
			return true
		}
		return v.req.Token != "" && strings.Contains(value, v.req.Token)
	}

	out.Header = http.Header{}
	for _, name := range v.Mount.Entry.Config.PassthroughRequestHeaders {
		name = http.CanonicalHeaderKey(name)
		values := slices.DeleteFunc(slices.Clone(v.req.Header[name]), func(value string) bool { return carriesToken(name, value) })
		if len(values) > 0 {
			out.Header[name] = values
		}
	}
}

// mayCheckExistence keeps a request from a plugin if the caller may neither create nor update its path.
func mayCheckExistence(v *visit) bool {
	return pluginOf(v) == nil || v.route.Public || mayWrite(v)
}

// callPlugin sends a request to a plugin, at most once (ADR 38). One commit before the call spends a use of the token.
// Another one after it stores the lease, token or wrapped response.
func (g *Gateway) callPlugin(ctx context.Context, v *visit) (*Response, error) {
	leave, err := g.issuer.gate.Enter(ctx, v.Mount.Entry.UUID)
	if err != nil {
		return nil, err
	}
	defer leave()

	// A mount that was disabled since admission may already count as idle, so its data may be deleted.
	if _, err := (committer{g, v.Namespace, v.Mount.Entry.UUID}).mount(ctx, storage.Begin(g.store)); err != nil {
		return nil, err
	}

	if err := v.consumeTokenUse(ctx, v.Tx, v.Token); err != nil {
		return nil, err
	}
	if err := v.Tx.Commit(ctx); err != nil {
		return nil, err
	}

	storage.MarkExternal(ctx)
	result, err := v.handler(ctx, v.engReq)
	if err != nil {
		g.issuer.revokeUnrecorded(ctx, v, result)
		return nil, nonRetryable(err)
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordTimeout)
	defer cancel()
	var resp *Response
	err = retry(ctx, func() (err error) {
		resp, err = g.recordResult(ctx, *v, result)
		return err
	})
	if err != nil {
		g.issuer.revokeUnrecorded(ctx, v, result)
		return nil, nonRetryable(err)
	}

	if resp.LeaseID != "" { // if act is set, the lease is withdrawn when the response cannot be audited
		resp.act = func(context.Context) error { return nil }
		resp.acted = func() {}
	}
	return resp, nil
}

// recordResult makes one attempt to store the lease, token or wrapped response of a plugin's result. v is a copy.
func (g *Gateway) recordResult(ctx context.Context, v visit, result *engine.Response) (*Response, error) {
	v.Tx = storage.Begin(g.store)
	// commitResult runs the handler. This one replays the result, so that the plugin is not called again.
	v.handler = func(context.Context, *engine.Request) (*engine.Response, error) { return result, nil }
	if result == nil {
		return g.commitResult(ctx, &v)
	}

	isAuthMount := v.Mount.Entry.Auth()
	mayIssueToken := isAuthMount && v.route.Public
	if result.Grant != nil && !mayIssueToken {
		return nil, engine.Errorf(engine.Upstream,
			"no token was issued: only an auth method plugin can issue tokens, and only on an unauthenticated path")
	}

	leased := result.Lease != nil && len(result.Lease.Revoke) > 0
	mayIssueLease := !isAuthMount && v.Token != nil
	if leased && !mayIssueLease {
		return nil, engine.Errorf(engine.Upstream,
			"no secret was issued: only a secrets engine plugin can issue leases, and only on an authenticated path")
	}

	isStricter := v.Wrap.TTL == 0 || result.WrapTTL < v.Wrap.TTL
	if result.WrapTTL > 0 && isStricter {
		v.Wrap.TTL = result.WrapTTL
	}

	storesRecord := leased || result.Grant != nil || v.Wrap.TTL > 0
	if storesRecord {
		m, err := committer{g, v.Namespace, v.Mount.Entry.UUID}.mount(ctx, v.Tx)
		moved := err == nil && m.Entry.Path != v.Mount.Entry.Path
		if err == errNoMount || moved {
			return nil, engine.Errorf(engine.NotFound, "%s was disabled or moved while its plugin served the request", v.Mount.Entry.Path)
		}
		if err != nil {
			return nil, err
		}
		if err := v.stillThere(ctx); err != nil {
			return nil, err
		}
	}
	return g.commitResult(ctx, &v)
}

func (g *Gateway) commitResult(ctx context.Context, v *visit) (*Response, error) {
	resp, err := g.runHandler(ctx, v)
	if err != nil {
		return nil, err
	}
	if err := v.runBesideHook(ctx, resp); err != nil {
		return nil, err
	}
	return resp, v.Tx.Commit(ctx)
}

// revokeUnrecorded asks a plugin to revoke a secret whose lease was not stored.
func (l *leaseIssuer) revokeUnrecorded(ctx context.Context, v *visit, result *engine.Response) {
	if result == nil || result.Lease == nil || len(result.Lease.Revoke) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), revokeTimeout)
	defer cancel()
	req := &engine.Request{Mount: v.Mount.Mount, Server: engine.Origin{Issued: time.Now()}}
	if err := v.Mount.Engine.(engine.Revoker).Revoke(ctx, req, result.Lease.Revoke); err != nil {
		l.logger.Error("a secret's lease was not stored, and the plugin failed to revoke the secret: "+
			"remove the secret from the plugin's external system",
			"path", v.Here.Path+v.path, "request_id", v.req.ID, "error", err)
	}
}

// nonRetryable converts the error of a request that has reached a plugin, so that nothing repeats the request.
func nonRetryable(err error) error {
	causesRetry := errors.Is(err, storage.ErrConflict) || errors.Is(err, storage.ErrNotLeader)
	if e, ok := err.(*engine.Error); ok && !causesRetry && e != errContended {
		return e
	}

	return engine.Errorf(engine.Upstream, "the plugin served the request, but the result could not be stored (%v): "+
		"check what the plugin changed before you try again", err)
}

func pluginHelp(ctx context.Context, v *visit, rest string) (*Response, error) {
	resp, err := pluginOf(v).Help(ctx, &engine.Request{Path: rest, Mount: v.Mount.Mount})
	if engine.KindOf(err) == engine.Upstream { // every token may ask for help
		err = engine.Errorf(engine.Upstream, "the plugin of %s is not running: see the server's log for the reason", v.Mount.Entry.Path)
	}
	if err != nil {
		return nil, err
	}
	return &Response{Response: *resp}, nil
}

// MountAt returns the mount that serves path in this node's state, or nil.
func (g *Gateway) MountAt(ctx context.Context, namespace, path string) (m *mount.Mounted) {
	_ = retry(ctx, func() error {
		v, err := g.places.locate(ctx, &Request{Namespace: namespace, Path: path})
		if err != nil {
			return err
		}
		m, _, _ = v.Routing.Find(v.path)
		return nil
	})
	return m
}
