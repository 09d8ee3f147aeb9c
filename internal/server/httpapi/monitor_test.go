package httpapi_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"testing"
	"time"

	"github.com/strongroom/strongroom/test/helpers/poll"
)

// A log stream ends soon after its token is revoked or the server is sealed.
func TestMonitorEnds(t *testing.T) {
	t.Parallel()
	p := cluster(t, 1)[0]
	shares, root := p.initialize()
	p.unseal(shares)
	for what, end := range map[string]func(token string){
		"the token is revoked": func(token string) {
			p.want(204, "", "POST", "auth/token/revoke", root, `{"token":"`+token+`"}`)
		},
		"the server is sealed": func(string) { p.want(204, "", "PUT", "sys/seal", root, "") },
	} {
		var made struct {
			Auth struct {
				ClientToken string `json:"client_token"`
			}
		}
		if err := json.Unmarshal([]byte(p.want(200, "", "POST", "auth/token/create", root, `{}`)), &made); err != nil {
			t.Fatal(err)
		}
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, p.api.URL+"/v1/sys/monitor", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Header.Set("X-Vault-Token", made.Auth.ClientToken)
		response, err := http.DefaultClient.Do(request)
		if err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("%s: %+v, %v", what, response, err)
		}
		over := make(chan struct{})
		go func() { _, _ = io.Copy(io.Discard, response.Body); close(over) }()
		select {
		case <-over:
			t.Errorf("%s: it ended before", what)
		case <-time.After(3 * time.Second):
		}
		end(made.Auth.ClientToken)
		select {
		case <-over:
		case <-time.After(20 * time.Second):
			t.Errorf("%s, and the log is still told", what)
		}
		response.Body.Close()
		if p.node.State().Sealed {
			p.unseal(shares)
		}
	}
}

// A standby cannot forward the stream. It must wait for a new token, and notice its expiry without a leader.
func TestMonitorOnStandby(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t)
	leader, follower := standby(t, peers)
	poll.Until(t, "the standby to serve reads", func() bool { return follower.node.Reader() != nil })

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, follower.api.URL+"/v1/sys/monitor", nil)
	if err != nil {
		t.Fatal(err)
	}
	request.Header.Set("X-Vault-Token", "log-reader")

	leader.want(200, "", "POST", "auth/token/create", root, `{"id":"log-reader","ttl":"10s"}`)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("right after a write: status %d", response.StatusCode)
	}

	for _, p := range peers {
		if p != follower {
			p.stop()
		}
	}
	if _, err := io.Copy(io.Discard, response.Body); err != nil {
		t.Errorf("the stream outlived its token: %v", err)
	}
}
