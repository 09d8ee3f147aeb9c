package render

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/reconnect"
	"github.com/strongroom/strongroom/operator/eventstream"
)

// eventsRetryInterval lies between two tries to follow a server that has no events, or none for this login.
const eventsRetryInterval = 10 * time.Minute

// WatchEvents has secrets read again the moment they change, where the server tells. Secrets without a lease are also read at their interval, so that
// nothing depends on it.
func (s *Store) WatchEvents(ctx context.Context) {
	backoff := remote.Backoff{Min: 200 * time.Millisecond, Max: maxRetryDelay}
	loggedUnsupported, unreachable := false, false
	onConnect := func() {
		if unreachable {
			s.logger.Info("the server is back")
		}
		unreachable = false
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
		err := s.stream(ctx, token, tokenChanged, onConnect)
		if ctx.Err() != nil {
			return
		}
		wait := time.After(backoff.Next())
		if time.Since(start) > time.Minute {
			backoff.Reset()
		}
		if errors.Is(err, eventstream.ErrNone) {
			if !loggedUnsupported {
				s.logger.Info("the server tells of no changes: secrets are read again at their interval", "interval", s.config.Interval, "reason", err)
			}
			loggedUnsupported = true
			wait = time.After(eventsRetryInterval)
		}
		if errors.As(err, new(*eventstream.Away)) && !unreachable {
			unreachable = true
			s.logger.Warn("the server is away: what was rendered stays", "error", err)
		}
		s.logger.Debug("changes are not followed", "error", err)
		select {
		case <-wait:
		case <-tokenChanged:
		case <-ctx.Done():
		}
	}
}

// stream follows events with one token until that is replaced, or the stream ends. It calls begun once they flow.
func (s *Store) stream(ctx context.Context, token string, tokenChanged <-chan struct{}, onConnect func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client, err := webSocketClient(s.client)
	if err != nil {
		return err
	}
	header := s.client.Headers() // a copy, with the namespace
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
	s.logger.Debug("following changes")
	s.Wake("") // something may have changed before
	tokenExpired, err := stream.Run(ctx, func(event eventstream.Event) { s.Wake(event.Path) })
	if tokenExpired {
		s.login.RecheckToken()
	}
	return err
}

// webSocketClient is an HTTP client like that of the API, for WebSockets: one that lasts.
func webSocketClient(client *api.Client) (*http.Client, error) {
	transport, ok := reconnect.Base(client.CloneConfig().HttpClient.Transport)
	if !ok {
		return nil, errors.New("the client's transport cannot carry a WebSocket")
	}
	return &http.Client{
		Transport:     eventstream.HTTP1(transport),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
