package logical

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/url"
	"strconv"
	"strings"

	"github.com/coder/websocket"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

func EventsGroup() *cli.Command {
	return &cli.Command{
		Name: "events", Synopsis: "Subscribe to events",
		Help: "The server publishes an event for each change.",
		Sub:  []*cli.Command{eventsSubscribeCommand()},
	}
}

func eventsSubscribeCommand() *cli.Command {
	return &cli.Command{
		Name: "subscribe", Synopsis: "Print events as they happen",
		Usage: "[options] TYPE", Min: 1, Max: 1, Output: cli.Plain,
		Help: `
Prints one line of JSON for each event that matches TYPE, until you interrupt the command. In TYPE, "*" is a
wildcard.

  $ {cmd} 'kv-v2/data-*'
  $ {cmd} -filter='data_path == secret/data/app' 'kv*'

The token needs the read capability on sys/events/subscribe/TYPE, and the subscribe capability on the paths of the
events. The command exits with an error if it misses events, for example during a failover. In that case, read the
watched paths again and resubscribe.`,
		Setup: func(f *flag.FlagSet) cli.Action {
			var timeout cli.TTL
			var namespaces cli.List
			var filter string
			f.Var(&timeout, "timeout", "Stop after this long. 0 means no timeout.")
			f.Var(&namespaces, "namespaces", "Also print events from the child namespaces that match this `pattern`. May be repeated.")
			f.StringVar(&filter, "filter", "", "Print only events that match this expression. The expression can use event_type, operation, source_plugin_mount, data_path and namespace.")
			return cli.Request(func(ctx context.Context, c *cli.Call, client *api.Client) error {
				query := url.Values{"json": {"true"}, "namespaces": namespaces}
				if filter != "" {
					query.Set("filter", filter)
				}
				if timeout.Duration > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, timeout.Duration)
					defer cancel()
				}
				err := subscribe(ctx, c, client, strings.TrimPrefix(c.Args[0], "/"), query)
				if ctx.Err() != nil {
					return nil // it was to stop
				}
				return cli.APIError("Error subscribing to events", err)
			}).Action()
		},
	}
}

// subscribe prints events until there are no more.
func subscribe(ctx context.Context, c *cli.Call, client *api.Client, kind string, query url.Values) error {
	path := "sys/events/subscribe/" + kind
	if c.Options.Curl || c.Options.Policy {
		_, err := client.Logical().ReadWithDataWithContext(ctx, path, query)
		return err
	}
	req := client.NewRequest("GET", "/v1/"+path)
	req.Params = query
	where := *req.URL
	where.RawQuery = query.Encode()
	header := req.Headers.Clone()
	header.Set("X-Vault-Token", req.ClientToken)
	header.Set("X-Vault-Request", strconv.FormatBool(true))
	plain := *client.CloneConfig().HttpClient
	plain.Timeout = 0 // of one request; this one goes on
	conn, resp, err := websocket.Dial(ctx, where.String(), &websocket.DialOptions{HTTPClient: &plain, HTTPHeader: header})
	if err != nil {
		if resp != nil && resp.StatusCode >= 400 {
			return (&api.Response{Response: resp}).Error()
		}
		return err
	}
	defer func() { _ = conn.CloseNow() }() // after an error there is nobody to say goodbye to
	conn.SetReadLimit(1 << 20)
	for {
		_, event, err := conn.Read(ctx)
		if closed, ok := errors.AsType[websocket.CloseError](err); ok {
			return fmt.Errorf("the server closed the subscription (%d): %s", closed.Code, closed.Reason)
		}
		if err != nil {
			return fmt.Errorf("the connection to the server was lost: %w", err)
		}
		if _, err := fmt.Fprintf(c.Stdout, "%s\n", event); err != nil {
			return err
		}
	}
}
