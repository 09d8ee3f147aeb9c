package login

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/cli"
)

// direct logs in by a browser that may be on another machine: the provider sends it to the server, which is asked for the outcome.
func (f *oidcLogin) direct(ctx context.Context, c *cli.Call, o oidcOptions) (*api.Secret, error) {
	server, err := url.Parse(f.client.Address())
	if err != nil {
		return nil, cli.Usagef("the server's address is not a valid URL: %w", err)
	}
	host, port := cmp.Or(o.host, server.Hostname()), cmp.Or(o.callbackPort, server.Port())
	if port != "" {
		host = net.JoinHostPort(host, port)
	}
	// The browser sends no header, so the namespace is in the path.
	callback := url.URL{Scheme: cmp.Or(o.scheme, server.Scheme), Host: host, Path: "/v1/" + namespacePath(f.client) + f.path + "callback"}
	where, interval, err := f.begin(ctx, o.role, callback.String())
	if err != nil {
		return nil, err
	}
	if interval == 0 {
		return nil, cli.Usagef("the role does not use direct mode: leave out callbackmode, or set callback_mode=direct on the role")
	}
	f.open(ctx, c, where, o.skipBrowser)
	return f.poll(ctx, interval)
}

func namespacePath(client *api.Client) string {
	if ns := cli.CleanPath(client.Namespace()); ns != "" {
		return ns + "/"
	}
	return ""
}

// poll asks the server until the login has ended.
func (f *oidcLogin) poll(ctx context.Context, interval time.Duration) (*api.Secret, error) {
	ctx, cancel := context.WithTimeout(ctx, cli.BrowserTimeout)
	defer cancel()
	for {
		if !timing.Sleep(ctx, interval) {
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				return nil, cli.Responsef("The login in the browser did not finish within five minutes: run the command again")
			}
			return nil, ctx.Err()
		}
		secret, err := f.client.Logical().WriteWithContext(ctx, f.path+"poll", map[string]any{"state": f.state, "client_nonce": f.clientNonce})
		refused, ok := errors.AsType[*api.ResponseError](err)
		switch {
		case ok && slices.Contains(refused.Errors, "authorization_pending"):
		case ok && slices.Contains(refused.Errors, "slow_down"):
			interval += time.Second
		default:
			return secret, err
		}
	}
}
