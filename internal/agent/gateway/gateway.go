// Package gateway owns the listeners of an agent or proxy: they pass requests on to the server, lend them the agent's token, and remember what was
// lent by a lease.
package gateway

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/agent/config"
	"github.com/strongroom/strongroom/internal/agent/kept"
	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/httplog"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

const (
	headerLimit = 10 * time.Second
	tokenWait   = 10 * time.Second // for the agent's first login
	farewell    = 5 * time.Second  // for requests under way at the end
)

// Login is where the token comes from that is lent; nil: there is none.
type Login interface {
	Token() (token string, next <-chan struct{})
	Doubt() // the token may have been revoked
}

// Host is the program that has the listeners.
type Host struct {
	Name    string // agent or proxy: its own API is below /NAME/v1/
	Login   Login  // nil: none
	Quit    func() // ends the program
	Metrics *metrics.Registry
	Kept    *kept.File // nil: what was lent is forgotten at the end
}

// Gateway serves the listeners of one configuration.
type Gateway struct {
	Host
	config *config.Config
	logger hclog.Logger
	cache  *cache // nil: none
	pass   *httputil.ReverseProxy
	open   []net.Listener
}

// New binds every listener.
func New(c *config.Config, host Host, logger hclog.Logger) (*Gateway, error) {
	g := &Gateway{Host: host, config: c, logger: logger}
	client, err := remote.New(c.Server, "proxying")
	if err != nil {
		return nil, err
	}
	transport := client.CloneConfig().HttpClient.Transport
	server, err := url.Parse(client.Address())
	if err != nil {
		return nil, err
	}
	g.pass = &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(server)
			r.SetXForwarded()
			maps.Copy(r.Out.Header, c.Server.Headers)
		},
		Transport:    &patient{transport, c.Server.Retries},
		ErrorHandler: g.unreachable,
		ModifyResponse: func(r *http.Response) error {
			what := ".proxy.success"
			if r.StatusCode >= 400 {
				what = ".proxy.client_error"
			}
			g.Metrics.Counter(g.Name + what).Add(1)
			g.checkToken(r)
			return nil
		},
		ErrorLog: logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
	}
	if c.Cache {
		g.cache = newCache(g.pass, client, g.Metrics.Counter(g.Name+".cache.hit"), g.Metrics.Counter(g.Name+".cache.miss"), logger)
		g.cache.inherit(g.Kept)
		if g.Login != nil {
			g.cache.owned = func() string { token, _ := g.Login.Token(); return token }
		}
	}
	for _, l := range c.Listeners {
		listener, err := listen(l)
		if err != nil {
			g.close()
			return nil, err
		}
		g.open = append(g.open, listener)
	}
	return g, nil
}

func (g *Gateway) close() {
	for _, l := range g.open {
		_ = l.Close()
	}
}

// Run serves until ctx ends.
func (g *Gateway) Run(ctx context.Context) {
	var running sync.WaitGroup
	for i, l := range g.open {
		server := &http.Server{
			Handler: httplog.Recovering(g.logger, g.handler(g.config.Listeners[i])), ReadHeaderTimeout: headerLimit,
			ErrorLog: g.logger.StandardLogger(&hclog.StandardLoggerOptions{ForceLevel: hclog.Debug}),
		}
		running.Go(func() {
			if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
				g.logger.Error("a listener has ended", "address", l.Addr(), "error", err)
			}
		})
		running.Go(func() {
			<-ctx.Done()
			ending, cancel := context.WithTimeout(context.Background(), farewell)
			defer cancel()
			if server.Shutdown(ending) != nil {
				_ = server.Close()
			}
		})
		g.logger.Info("listening", "address", l.Addr())
	}
	if g.cache != nil {
		running.Go(func() { g.cache.run(ctx) })
	}
	running.Wait()
}

func (g *Gateway) handler(l config.Listener) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /"+g.Name+"/v1/metrics", g.metrics)
	if l.OnlyMetrics {
		return mux
	}
	if l.Quit {
		mux.HandleFunc("POST /"+g.Name+"/v1/quit", func(http.ResponseWriter, *http.Request) {
			g.logger.Info("asked to quit")
			g.Quit()
		})
	}
	mux.HandleFunc("POST /"+g.Name+"/v1/cache-clear", g.clear)
	mux.HandleFunc("PUT /"+g.Name+"/v1/cache-clear", g.clear)
	mux.HandleFunc("/"+g.Name+"/", func(w http.ResponseWriter, r *http.Request) {
		refuse(w, http.StatusNotFound, "there is nothing at "+r.URL.Path)
	})
	mux.HandleFunc("/", g.forward)
	if !l.NeedHeader {
		return mux
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("X-Vault-Request") != "true" {
			refuse(w, http.StatusPreconditionFailed, "missing \"X-Vault-Request: true\" header")
			return
		}
		mux.ServeHTTP(w, r)
	})
}

// forward passes a request on, with the token that the configuration says.
func (g *Gateway) forward(w http.ResponseWriter, r *http.Request) {
	own := r.Header.Get("X-Vault-Token") != "" || strings.HasPrefix(r.Header.Get("Authorization"), "Bearer ")
	if g.Login != nil && (g.config.Token == config.ForcedToken || g.config.Token == config.LentToken && !own) {
		token := g.token(r.Context())
		if token == "" {
			refuse(w, http.StatusServiceUnavailable, "the "+g.Name+" has not logged in yet: its log says why")
			return
		}
		r.Header.Del("Authorization")
		r.Header.Set("X-Vault-Token", token)
	}
	if namespace := g.namespace(r.Header.Get("X-Vault-Namespace")); namespace != "" {
		r.Header.Set("X-Vault-Namespace", namespace)
	}
	if g.cache != nil {
		g.cache.ServeHTTP(w, r)
		return
	}
	g.pass.ServeHTTP(w, r)
}

// namespace returns the namespace for a request that names requested, which may be empty.
func (g *Gateway) namespace(requested string) string {
	configured := strings.Trim(g.config.Server.Namespace, "/")
	if g.config.PrependNamespace && configured != "" && strings.Trim(requested, "/") != configured {
		return strings.TrimSuffix(configured+"/"+strings.Trim(requested, "/"), "/")
	}
	return cmp.Or(requested, configured)
}

// checkToken has the login check its token if the server has called it invalid. A denial by policy is no reason: the check
// would cost a request, and one use of the token.
func (g *Gateway) checkToken(r *http.Response) {
	if r.StatusCode != http.StatusForbidden || g.Login == nil {
		return
	}
	if token, _ := g.Login.Token(); subtle.ConstantTimeCompare([]byte(token), []byte(bearer(r.Request))) == 0 {
		return
	}
	body := bufio.NewReader(r.Body)
	if start, _ := body.Peek(body.Size()); bytes.Contains(start, []byte("invalid token")) {
		g.Login.Doubt()
	}
	r.Body = struct {
		io.Reader
		io.Closer
	}{body, r.Body}
}

// token waits a while for the first login.
func (g *Gateway) token(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, tokenWait)
	defer cancel()
	for {
		token, next := g.Login.Token()
		if token != "" {
			return token
		}
		select {
		case <-next:
		case <-ctx.Done():
			return ""
		}
	}
}

func (g *Gateway) unreachable(w http.ResponseWriter, r *http.Request, err error) {
	if r.Context().Err() != nil {
		return // the client has gone
	}
	g.Metrics.Counter(g.Name + ".proxy.error").Add(1)
	g.logger.Warn("a request could not be passed on", "path", r.URL.Path, "error", err)
	refuse(w, http.StatusBadGateway, "the server cannot be reached: "+err.Error())
}

// metrics answers as sys/metrics of the server does.
func (g *Gateway) metrics(w http.ResponseWriter, r *http.Request) {
	kind, write := "application/json", g.Metrics.JSON
	if r.FormValue("format") == "prometheus" {
		kind, write = "text/plain; version=0.0.4; charset=utf-8", g.Metrics.Prometheus
	}
	text, err := write()
	if err != nil {
		refuse(w, http.StatusInternalServerError, err.Error())
		return
	}
	w.Header().Set("Content-Type", kind)
	_, _ = w.Write(text)
}

func (g *Gateway) clear(w http.ResponseWriter, r *http.Request) {
	var what clearance
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 1<<20)).Decode(&what); err != nil {
		refuse(w, http.StatusBadRequest, "the body must be JSON, such as {\"type\": \"all\"}")
		return
	}
	if err := what.check(); err != nil {
		refuse(w, http.StatusBadRequest, err.Error())
		return
	}
	if g.cache != nil {
		what.Namespace = g.namespace(what.Namespace)
		g.cache.clear(what)
	}
}

// refuse answers as the server does.
func refuse(w http.ResponseWriter, status int, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string][]string{"errors": {text}})
}
