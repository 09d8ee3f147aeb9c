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

// noEvents lies between two tries to follow a server that has no events, or none for this login.
const noEvents = 10 * time.Minute

// Follow has secrets read again the moment they change, where the server tells. Secrets without a lease are also read at their interval, so that
// nothing depends on it.
func (s *Store) Follow(ctx context.Context) {
	pause := remote.Pause{Least: 200 * time.Millisecond, Most: longestOutage}
	said, away := false, false
	begun := func() {
		if away {
			s.logger.Info("the server is back")
		}
		away = false
	}
	for ctx.Err() == nil {
		token, next := s.login.Token()
		if token == "" {
			select {
			case <-next:
			case <-ctx.Done():
			}
			continue
		}
		began := time.Now()
		err := s.stream(ctx, token, next, begun)
		if ctx.Err() != nil {
			return
		}
		wait := time.After(pause.Next())
		if time.Since(began) > time.Minute {
			pause.Reset()
		}
		if errors.Is(err, eventstream.ErrNone) {
			if !said {
				s.logger.Info("the server tells of no changes: secrets are read again at their interval", "interval", s.config.Interval, "reason", err)
			}
			said = true
			wait = time.After(noEvents)
		}
		if errors.As(err, new(*eventstream.Away)) && !away {
			away = true
			s.logger.Warn("the server is away: what was rendered stays", "error", err)
		}
		s.logger.Debug("changes are not followed", "error", err)
		select {
		case <-wait:
		case <-next:
		case <-ctx.Done():
		}
	}
}

// stream follows events with one token until that is replaced, or the stream ends. It calls begun once they flow.
func (s *Store) stream(ctx context.Context, token string, next <-chan struct{}, begun func()) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client, err := upgrading(s.client)
	if err != nil {
		return err
	}
	header := s.client.Headers() // a copy, with the namespace
	header.Set("X-Vault-Token", token)
	opening, opened := context.WithTimeout(ctx, longestOutage)
	stream, err := eventstream.Open(opening, client, s.client.Address(), header)
	opened()
	if err != nil {
		return err
	}
	defer stream.Close()
	go func() {
		select {
		case <-next:
			cancel()
		case <-ctx.Done():
		}
	}()
	begun()
	s.logger.Debug("following changes")
	s.Wake("") // something may have changed before
	ended, err := stream.Run(ctx, func(event eventstream.Event) { s.Wake(event.Path) })
	if ended {
		s.login.Doubt()
	}
	return err
}

// upgrading is an HTTP client like that of the API, for WebSockets: one that lasts.
func upgrading(client *api.Client) (*http.Client, error) {
	transport, ok := reconnect.Base(client.CloneConfig().HttpClient.Transport)
	if !ok {
		return nil, errors.New("the client's transport cannot carry a WebSocket")
	}
	return &http.Client{
		Transport:     eventstream.HTTP1(transport),
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}, nil
}
