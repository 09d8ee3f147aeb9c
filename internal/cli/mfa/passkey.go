package mfa

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/cli"
)

// promptPasskey opens a browser to verify or enroll a passkey for a pending login. It returns the proof for sys/mfa/validate.
//
// The browser sends its response only to localhost, so an attacker gains nothing by sending a victim a link to the page.
func promptPasskey(ctx context.Context, c *cli.Call, client *api.Client, requestID string, method *api.MFAMethodID) (string, error) {
	step := "challenge"
	if method.SelfEnrollmentEnabled {
		step = "self-enroll"
	}
	challenge, err := client.Logical().WriteWithContext(ctx, "identity/mfa/method/webauthn/"+step, map[string]any{
		"mfa_request_id": requestID,
		"mfa_method_id":  method.ID,
	})
	if err != nil {
		return "", cli.APIError("Error requesting a passkey challenge", err)
	}
	if challenge == nil || challenge.Data["publicKey"] == nil {
		return "", cli.Responsef("The server's response contains no passkey challenge")
	}
	options, err := json.Marshal(challenge.Data["publicKey"])
	if err != nil {
		return "", err
	}

	// Prefer the port of -method=oidc, which the user may have forwarded.
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:8250")
	if err != nil {
		listener, err = new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	}
	if err != nil {
		return "", cli.Usagef("cannot listen for the browser's response: %w", err)
	}
	defer listener.Close()

	_, port, err := net.SplitHostPort(listener.Addr().String())
	if err != nil {
		return "", err
	}
	state := rand.Text()
	fragment := url.Values{"port": {port}, "state": {state}, "do": {step}, "options": {string(options)}}
	page := passkeyOrigin(client.Address(), challenge.Data["origins"]) + "/ui/passkey#" + fragment.Encode()

	cli.OpenBrowser(ctx, c, "This login needs your passkey.", page)
	return awaitPasskey(ctx, listener, state)
}

// passkeyOrigin returns the origin of the web UI: the server's address if origins is empty or contains it, or else the first origin.
func passkeyOrigin(address string, origins any) string {
	address = strings.TrimRight(address, "/")
	list, _ := origins.([]any)
	if len(list) == 0 || slices.Contains(list, any(address)) {
		return address
	}
	return fmt.Sprint(list[0])
}

// awaitPasskey serves HTTP on listener until the browser delivers a response with the expected state.
func awaitPasskey(ctx context.Context, listener net.Listener, state string) (string, error) {
	done := make(chan string, 1)
	server := &http.Server{ReadHeaderTimeout: 10 * time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		if q := r.URL.Query(); q.Get("state") == state && q.Get("answer") != "" {
			io.WriteString(w, "Go back to the terminal. You can close this window.\n")
			select {
			case done <- q.Get("answer"):
			default: // a response has already arrived
			}
			return
		}

		w.WriteHeader(http.StatusBadRequest)
		io.WriteString(w, "This response does not belong to the login in progress.\n")
	})}
	go server.Serve(listener) // returns on Shutdown or Close

	ctx, cancel := context.WithTimeout(ctx, cli.BrowserTimeout)
	defer cancel()
	select {
	case credential := <-done:
		shutdownCtx, cancel := context.WithTimeout(ctx, time.Second) // the browser is still reading its page
		defer cancel()
		_ = server.Shutdown(shutdownCtx)
		return credential, nil
	case <-ctx.Done():
		server.Close()
		if errors.Is(ctx.Err(), context.DeadlineExceeded) {
			return "", cli.Responsef("Timed out waiting for the browser: log in again")
		}
		return "", ctx.Err()
	}
}
