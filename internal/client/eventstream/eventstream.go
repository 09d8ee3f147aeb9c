// Package eventstream is the WebSocket client for a server's events, shared by the operator, the agent and the CLI. It falls back from
// Strongroom's stream to Vault's, and reduces each event to the API path that must be read again.
package eventstream

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"
)

const (
	onlyKV2     = "kv-v2/*"
	maxEvent    = 1 << 20 // bytes of one message
	pingEvery   = 20 * time.Second
	pingTimeout = 10 * time.Second
)

// streams are tried in order. Strongroom's comes first, and carries every change that the token may read, including static role rotations.
// The others carry only KV events and need the subscribe capability. Vault's operator uses kv*, and some policies grant only kv-v2/*.
var streams = []string{"follow/*", "subscribe/kv*", "subscribe/" + onlyKV2}

// ErrNone means that the token may not subscribe, or that the server does not support events.
var ErrNone = errors.New("the token is not allowed to subscribe to events, or the server does not support events")

// ErrInvalidToken accompanies ErrNone if the server does not know the token, for example after a restore. A new login may help.
var ErrInvalidToken = errors.New("the server does not recognize the token: log in again")

// Away is the error for a server that is unreachable or not ready.
type Away struct {
	Status int   // 0 if there was no response
	Err    error // set if Status is 0
}

func (a *Away) Error() string {
	if a.Err != nil {
		return a.Err.Error()
	}
	return fmt.Sprintf("the server returned HTTP %d", a.Status)
}

func (a *Away) Unwrap() error { return a.Err }

// Event reports a change on a server. It never contains a secret value.
type Event struct {
	Path  string // API path to read again, such as secret/data/app
	At    time.Time
	Index string // X-Vault-Index of a state that includes the change
}

// Stream is an open subscription.
type Stream struct {
	// Follows is true if the stream covers everything that the token may read, regardless of the subscribe capability.
	Follows bool
	conn    *websocket.Conn
}

// Open subscribes to the first of streams that the server allows. ctx bounds only the handshake. The client must use an [HTTP1] transport.
func Open(ctx context.Context, client *http.Client, address string, header http.Header) (*Stream, error) {
	denied := false
	for i, stream := range streams {
		isFollowStream := i == 0
		url := strings.TrimSuffix(address, "/") + "/v1/sys/events/" + stream + "?json=true"
		conn, response, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client, HTTPHeader: header})
		if err == nil {
			conn.SetReadLimit(maxEvent)
			return &Stream{Follows: isFollowStream, conn: conn}, nil
		}

		switch {
		case response == nil:
			return nil, &Away{Err: err}
		case response.StatusCode == http.StatusServiceUnavailable,
			response.StatusCode == http.StatusBadGateway,
			response.StatusCode == http.StatusGatewayTimeout:
			return nil, &Away{Status: response.StatusCode}
		case response.StatusCode == http.StatusTooManyRequests:
			return nil, fmt.Errorf("the server has no capacity for another event stream (HTTP %d)", response.StatusCode)
		case isFollowStream && invalidToken(response): // on a later attempt, the first one may have spent the token's last use
			return nil, fmt.Errorf("%w: %w", ErrNone, ErrInvalidToken)
		case response.StatusCode == http.StatusForbidden:
			denied = true
			continue
		case isFollowStream:
			continue // not a Strongroom server
		}
		return nil, fmt.Errorf("%w (HTTP %d)", ErrNone, response.StatusCode)
	}

	if denied {
		return nil, fmt.Errorf("%w: the token's policies lack the read capability on sys/events/subscribe/%s", ErrNone, onlyKV2)
	}
	return nil, ErrNone
}

// invalidToken reports whether a handshake was refused because of the token itself, not its policies.
func invalidToken(response *http.Response) bool {
	if response.StatusCode != http.StatusForbidden || response.Body == nil {
		return false
	}
	body, _ := io.ReadAll(response.Body) // websocket.Dial has buffered its first kilobyte
	return strings.Contains(string(body), "invalid token")
}

// HTTP1 clones t for WebSockets, which need HTTP/1.1. It disables keep-alives, so a retry after a sealed server can reach another node.
func HTTP1(t *http.Transport) *http.Transport {
	t = t.Clone()
	t.ForceAttemptHTTP2 = false
	t.DisableKeepAlives = true
	t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{}
	if t.TLSClientConfig != nil {
		t.TLSClientConfig.NextProtos = []string{"http/1.1"}
	}
	return t
}

// Run calls onEvent for each event, in order, until the stream closes. ended is true if the token expired or lost its access.
func (s *Stream) Run(ctx context.Context, onEvent func(Event)) (ended bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go keepAlive(ctx, cancel, s.conn)

	for {
		_, message, err := s.conn.Read(ctx)
		if err != nil {
			return websocket.CloseStatus(err) == websocket.StatusPolicyViolation, fmt.Errorf("the event stream ended: %w", err)
		}
		if event, ok := parse(message); ok {
			onEvent(event)
		}
	}
}

// Close closes the connection without a handshake.
func (s *Stream) Close() { _ = s.conn.CloseNow() }

// keepAlive pings the server, because an idle stream is otherwise indistinguishable from a broken one.
func keepAlive(ctx context.Context, stopStream context.CancelFunc, conn *websocket.Conn) {
	ticker := time.NewTicker(pingEvery)
	defer ticker.Stop()

	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}

		pingCtx, cancel := context.WithTimeout(ctx, pingTimeout)
		err := conn.Ping(pingCtx)
		cancel()
		if err != nil {
			stopStream()
			return
		}
	}
}

// parse converts a message in Vault's JSON event format. It returns false if the message is malformed or changes no secret.
func parse(message []byte) (Event, bool) {
	var body struct {
		Time time.Time `json:"time"`
		Data struct {
			Type  string `json:"event_type"`
			Event struct {
				Metadata map[string]json.RawMessage `json:"metadata"` // nested values would take far more memory decoded
			} `json:"event"`
			Plugin struct {
				Mount string `json:"mount_path"`
			} `json:"plugin_info"`
		} `json:"data"`
	}
	if err := json.Unmarshal(message, &body); err != nil {
		return Event{}, false
	}

	metadata := func(name string) (value string) {
		_ = json.Unmarshal(body.Data.Event.Metadata[name], &value) // anything but a string counts as empty
		return value
	}
	eventFor := func(path string) Event {
		return Event{Path: path, At: body.Time, Index: metadata("vault_index")}
	}

	engine, operation, _ := strings.Cut(body.Data.Type, "/")
	path := metadata("path")
	if path == "" {
		path = metadata("data_path")
	}
	if path == "" || operation == "config-write" || metadata("modified") == "false" {
		return Event{}, false
	}

	mount := body.Data.Plugin.Mount
	switch engine {
	case "database":
		return eventFor(mount + "static-creds/" + metadata("name")), operation == "rotate"
	case "ldap":
		return eventFor(mount + "static-cred/" + metadata("name")), operation == "rotate"
	case "kv-v2":
		// path is the request's path, such as secret/undelete/app or secret/metadata/app.
		key, inMount := strings.CutPrefix(path, mount)
		if !inMount || mount == "" {
			return Event{}, false
		}
		_, name, ok := strings.Cut(key, "/")
		return eventFor(mount + "data/" + name), ok && name != ""
	}
	return eventFor(path), true
}
