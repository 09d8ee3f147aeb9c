package render

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/base/reconnect"
	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/client/eventstream"
)

// eventsRetryInterval is the delay between attempts to subscribe. It applies when the server does not support events or the token
// lacks permission.
const eventsRetryInterval = 10 * time.Minute

// WatchEvents rereads secrets as soon as the server reports a change. Secrets without a lease are also polled, so a missed event
// only delays an update.
func (s *Store) WatchEvents(ctx context.Context) {
	var backoff time.Duration
	var loggedUnsupported, unreachable bool
	// The token is rechecked at most once between subscriptions. This limits logins if every token runs out of uses too early.
	rechecked := false
	onConnect := func() {
		if unreachable {
			s.logger.Info("the server is reachable again")
		}
		unreachable = false
		rechecked = false
	}

	for ctx.Err() == nil {
		token, tokenChanged := s.login.Token()
		if token == "" {
			select {
			case <-tokenChanged:
			case <-ctx.Done():
			}
			continue
		}

		start := time.Now()
		err := s.receiveEvents(ctx, token, tokenChanged, onConnect)
		if ctx.Err() != nil {
			return
		}

		backoff = timing.NextBackoff(backoff, 200*time.Millisecond, maxRetryDelay)
		wait := time.After(remote.Jitter(backoff))
		if time.Since(start) > time.Minute {
			backoff = 0
		}
		if errors.Is(err, eventstream.ErrInvalidToken) && !rechecked { // for example, after a restore
			s.login.RecheckToken()
			rechecked = true
			wait = time.After(eventsRetryInterval)
		} else if errors.Is(err, eventstream.ErrNone) {
			if !loggedUnsupported {
				s.logger.Info("events are not available from the server: polling secrets instead",
					"interval", s.config.Interval, "reason", err)
			}
			loggedUnsupported = true
			wait = time.After(eventsRetryInterval)
		}

		if errors.As(err, new(*eventstream.Away)) && !unreachable {
			unreachable = true
			s.logger.Warn("the server is unreachable: keeping the rendered output", "error", err)
		}
		s.logger.Debug("not subscribed to events", "error", err)

		select {
		case <-wait:
		case <-tokenChanged:
		case <-ctx.Done():
		}
	}
}

// receiveEvents receives events until the token is replaced or the stream closes. It calls onConnect once it has subscribed.
func (s *Store) receiveEvents(ctx context.Context, token string, tokenChanged <-chan struct{}, onConnect func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	client, err := webSocketClient(s.client)
	if err != nil {
		return err
	}

	header := s.client.Headers() // a copy that includes the namespace header
	header.Set("X-Vault-Token", token)
	openCtx, cancelOpen := context.WithTimeout(ctx, maxRetryDelay)
	stream, err := eventstream.Open(openCtx, client, s.client.Address(), header)
	cancelOpen()
	if err != nil {
		return err
	}
	defer stream.Close()

	go func() {
		select {
		case <-tokenChanged:
			cancel()
		case <-ctx.Done():
		}
	}()

	onConnect()
	s.logger.Debug("subscribed to events")
	s.Wake("") // secrets may have changed before the subscription

	tokenExpired, err := stream.Run(ctx, func(event eventstream.Event) { s.Wake(event.Path) })
	if tokenExpired {
		s.login.RecheckToken()
	}
	return err
}

// webSocketClient returns an HTTP client for WebSockets. It has the API client's transport settings, but no timeout.
func webSocketClient(client *api.Client) (*http.Client, error) {
	outer := client.CloneConfig().HttpClient.Transport
	if wrapper, ok := outer.(interface{ Unwrap() http.RoundTripper }); ok {
		outer = wrapper.Unwrap() // a CLI context's wrapper only restricts redirects, and this client follows none
	}

	transport, ok := reconnect.Base(outer)
	if !ok {
		return nil, errors.New("the client's transport does not support WebSockets")
	}
	return &http.Client{
		Transport:     eventstream.HTTP1(transport),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
