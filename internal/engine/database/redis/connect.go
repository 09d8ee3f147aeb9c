package redis

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gomodule/redigo/redis"

	"github.com/strongroom/strongroom/internal/base/egress"
	"github.com/strongroom/strongroom/internal/engine/database/dbms"
	"github.com/strongroom/strongroom/internal/usertext"
)

const (
	maxSessions = 8
	dialTimeout = 10 * time.Second
)

var hostName = regexp.MustCompile(`^[A-Za-z0-9_.-]+$`)

// Server is a Redis or Valkey server. Each operation opens its own connection, so it never uses a stale login
// or a node that a failover has replaced. Safe for concurrent use.
type Server struct {
	settings dbms.Settings
	tls      *tls.Config // nil: plain TCP
	slots    chan struct{}
	maySave  atomic.Bool
}

// Open validates the settings. It does no I/O.
func Open(s dbms.Settings) (*Server, error) {
	r := s.Redis
	_, err := netip.ParseAddr(r.Host)
	isIP := err == nil
	isHostName := len(r.Host) <= 253 && hostName.MatchString(r.Host)
	switch {
	case r.Host == "":
		return nil, errors.New("host cannot be empty: specify the database's host name or IP address")
	case !isIP && !isHostName:
		return nil, errors.New("host must be a host name or an IP address, without scheme or port")
	case r.Port < 1 || r.Port > 65535:
		return nil, errors.New("port must be between 1 and 65535; the usual port is 6379")
	case s.Username == "":
		return nil, errors.New("username cannot be empty: specify a user that can run the @admin commands")
	case s.Password == "":
		return nil, errors.New("password cannot be empty")
	case !slices.Contains([]string{"", PersistAuto, PersistACLFile, PersistRewrite, PersistNone}, r.Persistence):
		return nil, errors.New("persistence_mode must be auto, aclfile, rewrite or none")
	}

	config, err := tlsConfig(s)
	if err != nil {
		return nil, err
	}
	return &Server{settings: s, tls: config, slots: make(chan struct{}, maxSessions)}, nil
}

func tlsConfig(s dbms.Settings) (config *tls.Config, err error) {
	if !s.Redis.TLS {
		if s.CA != "" || s.Certificate != "" || s.Key != "" {
			return nil, errors.New("ca_cert, tls_certificate and private_key need tls=true")
		}
		return nil, nil
	}

	config = &tls.Config{MinVersion: tls.VersionTLS12, ServerName: s.Redis.Host, InsecureSkipVerify: s.Redis.InsecureTLS}
	if s.CA != "" && !s.Redis.InsecureTLS { // Vault demands a ca_cert even with insecure_tls, so it may be a placeholder
		config.RootCAs, err = usertext.CertPool(string(s.CA), usertext.Servers)
		if err != nil {
			return nil, fmt.Errorf("ca_cert: %w", err)
		}
	}

	if s.Certificate != "" || s.Key != "" {
		pair, err := usertext.ParseKeyPair(string(s.Certificate), string(s.Key))
		if err != nil {
			return nil, fmt.Errorf("tls_certificate and private_key must be a matching pair in PEM: %w", err)
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// Close does nothing, because no connection outlives its operation.
func (*Server) Close() {}

// session is one logged-in connection.
type session struct {
	conn     redis.Conn
	settings dbms.Redis
	deadline time.Time    // zero: none
	hello    any          // the reply to HELLO
	skipped  bool         // a safeguard was skipped for lack of permission
	maySave  *atomic.Bool // shared with the Server
}

// connect logs in under a client name, and calls use. The connection is closed when ctx is done.
func (s *Server) connect(ctx context.Context, client string, use func(*session) error) error {
	if err := egress.Check(ctx); err != nil { // a tls.Dialer accepts only a net.Dialer
		return connectFailure(err)
	}

	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
	case <-ctx.Done():
		return connectFailure(ctx.Err())
	}

	dial := (&net.Dialer{Timeout: dialTimeout}).DialContext
	if s.tls != nil {
		dial = (&tls.Dialer{NetDialer: &net.Dialer{Timeout: dialTimeout}, Config: s.tls}).DialContext
	}
	socket, err := dial(ctx, "tcp", net.JoinHostPort(s.settings.Redis.Host, strconv.Itoa(s.settings.Redis.Port)))
	if err != nil {
		return connectFailure(err)
	}
	defer socket.Close()
	stop := context.AfterFunc(ctx, func() { socket.Close() })
	defer stop()

	c := &session{conn: redis.NewConn(limitReplies(socket), 0, 0), settings: s.settings.Redis, maySave: &s.maySave}
	c.deadline, _ = ctx.Deadline()
	// Unlike AUTH and CLIENT SETNAME, HELLO needs no permission and reports whether the server is in a cluster.
	c.hello, err = c.conn.Do("HELLO", 2, "AUTH", s.settings.Username, string(s.settings.Password), "SETNAME", client)
	if err != nil {
		return connectFailure(err)
	}
	return use(c)
}

// runCommand runs a command, such as "ACL SAVE". Its errors are *dbms.Failure.
func (c *session) runCommand(command string, args ...string) (any, error) {
	replies, err := c.runPipeline(command, args...)
	if err != nil {
		return nil, err
	}
	return replies[0], nil
}

// runPipeline flushes the commands queued with Send, followed by this one, and returns all replies.
func (c *session) runPipeline(command string, args ...string) ([]any, error) {
	// A process that was frozen may get here before the timer of its context fires.
	if !c.deadline.IsZero() && time.Now().After(c.deadline) {
		return nil, commandFailure(command, context.DeadlineExceeded)
	}

	words := strings.Fields(command)
	if err := c.conn.Send(words[0], redis.Args{}.AddFlat(words[1:]).AddFlat(args)...); err != nil {
		return nil, commandFailure(command, err)
	}

	replies, err := redis.Values(c.conn.Do("")) // the empty command flushes, and reads the pending replies
	if err != nil {
		return nil, commandFailure(command, err)
	}
	if refusal, ok := replies[len(replies)-1].(redis.Error); ok {
		return nil, commandFailure(command, refusal)
	}
	return replies, nil
}

// replyField returns the value for key in a reply of alternating keys and values, or nil.
func replyField(reply any, key string) any {
	list, _ := reply.([]any)
	for i := 0; i+1 < len(list); i += 2 {
		if stringOf(list[i]) == key {
			return list[i+1]
		}
	}
	return nil
}

func stringOf(reply any) string {
	s, _ := redis.String(reply, nil)
	return s
}

func stringList(reply any) []string {
	list, _ := redis.Strings(reply, nil)
	return list
}
