// Package eventstream owns the client's side of a server's events: the WebSocket, and what a message says has changed. The operator follows
// them, and so does the agent.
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

// streams are tried in this order. The first is Strongroom's: every change that the login may read, including rotations of
// static roles. The others carry only KV events and need the subscribe capability: one is what Vault's own operator asks for,
// and one is for policies that grant no more.
var streams = []string{"follow/*", "subscribe/kv*", "subscribe/" + onlyKV2}

// ErrNone says that the login may not subscribe to events, or that the server has none.
var ErrNone = errors.New("the token is not allowed to subscribe to events, or the server does not support events")

// ErrInvalidToken comes with ErrNone if the server does not know the token, for example after a restore. A new login may subscribe.
var ErrInvalidToken = errors.New("the server does not recognize the token: log in again")

// Away is the error of a server that cannot be reached, or answers that it is not ready.
type Away struct {
	Status int   // 0: there was no answer
	Err    error // then
}

func (a *Away) Error() string {
	if a.Err != nil {
		return a.Err.Error()
	}
	return fmt.Sprintf("the server returned HTTP %d", a.Status)
}

func (a *Away) Unwrap() error { return a.Err }

// Event says that something changed on a server; it never holds a value.
type Event struct {
	Path  string // of the API, where the change is read: secret/data/app
	At    time.Time
	Index string // of the state that has it
}

// Stream is a subscription that is open.
type Stream struct {
	// Follows is whether it tells of all that the login may read, and not of what its policies let it subscribe to.
	Follows bool
	conn    *websocket.Conn
}

// Open subscribes at the server's address with the first of the types that the login may have. ctx bounds the beginning alone. The client's transport
// must speak HTTP/1.1, see HTTP1.
func Open(ctx context.Context, client *http.Client, address string, header http.Header) (*Stream, error) {
	denied := false
	for i, stream := range streams {
		url := strings.TrimSuffix(address, "/") + "/v1/sys/events/" + stream + "?json=true"
		conn, response, err := websocket.Dial(ctx, url, &websocket.DialOptions{HTTPClient: client, HTTPHeader: header})
		if err == nil {
			conn.SetReadLimit(maxEvent)
			return &Stream{i == 0, conn}, nil
		}
		switch {
		case response == nil:
			return nil, &Away{Err: err}
		case response.StatusCode == http.StatusServiceUnavailable, response.StatusCode == http.StatusBadGateway, response.StatusCode == http.StatusGatewayTimeout:
			return nil, &Away{Status: response.StatusCode}
		case response.StatusCode == http.StatusTooManyRequests:
			return nil, fmt.Errorf("the server has no capacity for another event stream (HTTP %d)", response.StatusCode)
		case i == 0 && invalidToken(response): // later, the first attempt may have spent the token's last use
			return nil, fmt.Errorf("%w: %w", ErrNone, ErrInvalidToken)
		case response.StatusCode == http.StatusForbidden:
			denied = true
			continue
		case i == 0:
			continue // a server that is no Strongroom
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

// HTTP1 is a transport like t for WebSockets, which HTTP/2 cannot carry. It reuses no connection, so the attempt
// after a sealed server's refusal can reach another server.
func HTTP1(t *http.Transport) *http.Transport {
	t = t.Clone()
	t.ForceAttemptHTTP2, t.DisableKeepAlives = false, true
	t.TLSNextProto = map[string]func(string, *tls.Conn) http.RoundTripper{}
	if t.TLSClientConfig != nil {
		t.TLSClientConfig.NextProtos = []string{"http/1.1"}
	}
	return t
}

// Run calls told for each event, one after the other, until the stream ends. ended is whether the login is the reason.
func (s *Stream) Run(ctx context.Context, told func(Event)) (ended bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go keepAlive(ctx, cancel, s.conn)
	for {
		_, message, err := s.conn.Read(ctx)
		if err != nil {
			return websocket.CloseStatus(err) == websocket.StatusPolicyViolation, fmt.Errorf("the event stream ended: %w", err)
		}
		if event, ok := parse(message); ok {
			told(event)
		}
	}
}

// Close ends the stream.
func (s *Stream) Close() { _ = s.conn.CloseNow() }

// keepAlive notices that the other side is gone: a stream on which nothing happens looks like one that is cut.
func keepAlive(ctx context.Context, dead context.CancelFunc, conn *websocket.Conn) {
	ticker := time.NewTicker(pingEvery)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return
		}
		answer, cancel := context.WithTimeout(ctx, pingTimeout)
		err := conn.Ping(answer)
		cancel()
		if err != nil {
			dead()
			return
		}
	}
}

// parse reads a message in the documented JSON form, and gives where the change is read. It is false for what
// changes no secret, and for what it does not understand.
func parse(message []byte) (Event, bool) {
	var body struct {
		Time time.Time `json:"time"`
		Data struct {
			Type  string `json:"event_type"`
			Event struct {
				Metadata map[string]any `json:"metadata"`
			} `json:"event"`
			Plugin struct {
				Mount string `json:"mount_path"`
			} `json:"plugin_info"`
		} `json:"data"`
	}
	if json.Unmarshal(message, &body) != nil {
		return Event{}, false
	}
	text := func(name string) string { value, _ := body.Data.Event.Metadata[name].(string); return value }
	kind, what, _ := strings.Cut(body.Data.Type, "/")
	path := text("path")
	if path == "" {
		path = text("data_path")
	}
	mount := body.Data.Plugin.Mount
	key, below := strings.CutPrefix(path, mount)
	switch {
	case path == "" || what == "config-write" || text("modified") == "false":
		return Event{}, false
	case kind == "database":
		return Event{Path: mount + "static-creds/" + text("name"), At: body.Time, Index: text("vault_index")}, what == "rotate"
	case kind == "ldap":
		return Event{Path: mount + "static-cred/" + text("name"), At: body.Time, Index: text("vault_index")}, what == "rotate"
	case kind == "kv-v2":
		// The path is the one that was called: secret/data/app, secret/undelete/app, secret/metadata/app, …
		if !below || mount == "" {
			return Event{}, false
		}
		_, name, ok := strings.Cut(key, "/")
		return Event{Path: mount + "data/" + name, At: body.Time, Index: text("vault_index")}, ok && name != ""
	}
	return Event{Path: path, At: body.Time, Index: text("vault_index")}, true
}
