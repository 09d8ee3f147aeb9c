package login

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// oidcLogin is a login by browser: the provider sends the browser back to a
// listener on this machine, which only takes the answer to the question asked.
type oidcLogin struct {
	client      *api.Client
	path        string // of the method: "auth/oidc/"
	state       string
	clientNonce string
	done        chan oidcResult // of one
}

type oidcResult struct {
	secret *api.Secret
	err    error
}

// oidcOptions are the key=value arguments of -method=oidc.
type oidcOptions struct {
	role, listen, port, scheme, host, callbackPort string
	mode                                           string // client, or direct: the browser goes to the server
	skipBrowser                                    bool
}

func oidcArguments(data map[string]any) (oidcOptions, error) {
	text := func(name, otherwise string) string {
		s, _ := data[name].(string)
		delete(data, name)
		return cmp.Or(s, otherwise)
	}
	o := oidcOptions{
		role: text("role", ""), listen: text("listenaddress", "localhost"), port: text("port", "8250"),
		mode: text("callbackmode", "client"), scheme: text("callbackmethod", ""), host: text("callbackhost", ""), callbackPort: text("callbackport", ""),
	}
	if o.mode != "client" && o.mode != "direct" {
		return o, cli.Usagef("callbackmode must be client or direct, not %q", o.mode)
	}
	var err error
	if o.skipBrowser, err = strconv.ParseBool(text("skip_browser", "false")); err != nil {
		return o, cli.Usagef("skip_browser must be true or false")
	}
	for _, ignored := range []string{"mount", "show_qr", "abort_on_error"} {
		delete(data, ignored)
	}
	for name := range data {
		return o, cli.Usagef("-method=oidc has no argument %q: it takes role, port, listenaddress, callbackmode, callbackhost, callbackport, callbackmethod and skip_browser", name)
	}
	return o, nil
}

// withOIDC logs in by browser.
func (l *login) withOIDC(ctx context.Context, c *cli.Call, client *api.Client) (*api.Secret, error) {
	data, err := l.readArguments(c)
	if err != nil {
		return nil, err
	}
	o, err := oidcArguments(data)
	if err != nil {
		return nil, err
	}
	f := &oidcLogin{client: client, path: "auth/" + l.path + "/oidc/", clientNonce: rand.Text(), done: make(chan oidcResult, 1)}
	if o.mode == "direct" {
		return f.direct(ctx, c, o)
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(o.listen, o.port))
	if err != nil {
		return nil, cli.Usagef("Cannot listen for the browser's redirect: %w. Free the port, or add port=NUMBER", err)
	}
	defer listener.Close()
	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return nil, err
	}
	redirect := cmp.Or(o.scheme, "http") + "://" + net.JoinHostPort(cmp.Or(o.host, "localhost"), cmp.Or(o.callbackPort, port)) + "/oidc/callback"
	where, interval, err := f.begin(ctx, o.role, redirect)
	if err != nil {
		return nil, err
	}
	if interval > 0 {
		return nil, cli.Usagef("the role requires direct mode: add callbackmode=direct")
	}
	f.open(ctx, c, where, o.skipBrowser)
	return f.await(ctx, listener)
}

// begin asks the server where to send the browser, and in direct mode how often to ask for the outcome.
func (f *oidcLogin) begin(ctx context.Context, role, redirect string) (where string, interval time.Duration, err error) {
	secret, err := f.client.Logical().WriteWithContext(ctx, f.path+"auth_url", map[string]any{"role": role, "redirect_uri": redirect, "client_nonce": f.clientNonce})
	if err != nil {
		return "", 0, err
	}
	if secret != nil {
		where, _ = secret.Data["auth_url"].(string)
		if n, ok := secret.Data["poll_interval"].(json.Number); ok {
			seconds, _ := n.Int64()
			interval = time.Duration(max(seconds, 1)) * time.Second
		}
	}
	if where == "" {
		roleName := "the default role"
		if role != "" {
			roleName = fmt.Sprintf("role %q", role)
		}
		return "", 0, cli.Responsef("The server does not allow the redirect URI %s for %s: add that URI to the role's allowed_redirect_uris", redirect, roleName)
	}
	u, err := url.Parse(where)
	if err != nil || (u.Scheme != "https" && u.Scheme != "http") {
		return "", 0, cli.Responsef("the server returned a login URL that is not an HTTP or HTTPS URL")
	}
	f.state = u.Query().Get("state")
	return where, interval, nil
}

// open shows where to log in, and goes there.
func (f *oidcLogin) open(ctx context.Context, c *cli.Call, where string, byHand bool) {
	if byHand {
		fmt.Fprintf(c.Stderr, "To log in, open this link in a browser within five minutes:\n\n    %s\n\n", where)
		return
	}
	cli.OpenBrowser(ctx, c, "Log in at your identity provider within five minutes.", where)
}

// await serves the browser until it brings the answer.
func (f *oidcLogin) await(ctx context.Context, listener net.Listener) (*api.Secret, error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /oidc/callback", f.callback)
	mux.HandleFunc("POST /oidc/callback", f.callback) // oidc_response_mode=form_post
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	go server.Serve(listener) // ends with Shutdown
	ctx, cancel := context.WithTimeout(ctx, cli.BrowserTimeout)
	defer cancel()
	select {
	case r := <-f.done:
		last, cancel := context.WithTimeout(ctx, time.Second) // the browser is still reading its page
		defer cancel()
		_ = server.Shutdown(last)
		return r.secret, r.err
	case <-ctx.Done():
		server.Close()
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return nil, cli.Responsef("The login in the browser did not finish within five minutes: run the command again")
		}
		return nil, ctx.Err()
	}
}

// callback takes what the browser brings from the provider to the server. Its
// page is plain text, without anything of what it was given.
func (f *oidcLogin) callback(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	q := r.URL.Query()
	if r.Method == http.MethodPost && r.ParseForm() == nil {
		q = r.PostForm
	}
	if f.state == "" || q.Get("state") != f.state {
		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, "This page is not part of the login that is running in your terminal. Use the link that the terminal shows.\n")
		return
	}
	data := map[string][]string{"client_nonce": {f.clientNonce}}
	for _, name := range []string{"state", "code", "id_token", "error", "error_description"} {
		if v := q.Get(name); v != "" {
			data[name] = []string{v}
		}
	}
	secret, err := f.client.Logical().ReadWithDataWithContext(r.Context(), f.path+"callback", data)
	if err == nil && secret == nil {
		err = cli.Responsef("The server sent no token: check that -method and -path refer to the same auth method")
	}
	if err != nil {
		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, "The login failed. See the terminal for the reason. You can close this window.\n")
	} else {
		io.WriteString(w, "You are logged in. Close this tab and return to the terminal.\n")
	}
	select {
	case f.done <- oidcResult{secret, err}:
	default: // answered before
	}
}
