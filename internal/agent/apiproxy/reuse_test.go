package apiproxy

import (
	"bytes"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strconv"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// Earlier releases stored all of these on disk, so the stored fields alone must decide.
func TestOnlyKnownResponsesAreReused(t *testing.T) {
	const token, leased = `{"auth":{"client_token":"t"}}`, `{"lease_id":"db/creds/app/1"}`
	for _, test := range []struct {
		path, body string
		want       reuse
	}{
		{"team/auth/approle/login", token, ifLoginSucceeds},
		{"auth/k3s/home/login/", token, ifLoginSucceeds},
		{"auth/userpass/login/ada", token, ifServerIsUp},
		{"auth/userpass/login/login", token, ifServerIsUp},
		{"auth/token/create-orphan", token, ifTokenIsValid},
		{"team/auth/token/create/login", token, ifTokenIsValid},
		{"db/creds/app", leased, ifTokenIsValid},

		{"auth/approle/login", `{"auth":{"client_token":"t","num_uses":3}}`, never},
		{"auth/oidc/oidc/callback", token, never},
		{"auth/oidc/oidc/poll", token, never},
		{"sys/mfa/validate", token, never},
		{"sys/wrapping/unwrap", token, never},
		{"team/sys/wrapping/unwrap", leased, never},
		{"ssh/creds/ops", `{"lease_id":"ssh/creds/ops/1","data":{"key_type":"otp"}}`, never},
	} {
		secret, err := api.ParseSecret(bytes.NewReader([]byte(test.body)))
		if err != nil {
			t.Fatal(err)
		}

		response := cachedResponse{Path: test.path, Token: "caller", Body: []byte(test.body), HeadersInKey: true}
		if got := reuseOf(response, secret); got != test.want {
			t.Errorf("%s %s: got %d, want %d", test.path, test.body, got, test.want)
		}

		response.HeadersInKey = false
		if reuseOf(response, secret) == ifLoginSucceeds {
			t.Errorf("%s: an earlier release's login may have had a code, and would be served in an outage", test.path)
		}
	}
}

// A client that closes only its sending side cancels the request, and can still read the response.
func TestClientCannotCancelTheCheck(t *testing.T) {
	server := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Context().Err() == nil {
			writeError(w, http.StatusForbidden, "invalid token")
		}
	})
	c := newCache(server, nil, nil, nil, hclog.NewNullLogger())

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := httptest.NewRequestWithContext(ctx, http.MethodPut, "/v1/any", nil)
	r.Header.Set("X-Vault-Token", "t")
	for _, reuse := range []reuse{ifTokenIsValid, ifLoginSucceeds, ifServerIsUp} {
		if c.confirm(r, nil, &entry{reuse: reuse}).mayServe {
			t.Errorf("%d: the response would be served", reuse)
		}
	}
}

func TestReplacedEntryIsStillRenewed(t *testing.T) {
	c := newCache(nil, nil, nil, nil, hclog.NewNullLogger())
	isRenewed := addEntry(c, "key", cachedResponse{Token: "t"}, &api.Secret{LeaseID: "db/creds/app/1"})
	addEntry(c, "key", cachedResponse{Token: "t"}, &api.Secret{LeaseID: "db/creds/app/2"})

	if !isRenewed() || c.lookup(t.Context(), "key").leaseID != "db/creds/app/2" {
		t.Errorf("want both leases to be renewed, and the second to be served: %v", c.entries)
	}
}

func TestUnwrapsDoNotEvictALease(t *testing.T) {
	c := newCache(nil, nil, nil, nil, hclog.NewNullLogger())
	isRenewed := addEntry(c, "lease", cachedResponse{Token: "t"}, &api.Secret{LeaseID: "db/creds/app/1"})
	for i := range maxEntries {
		addEntry(c, strconv.Itoa(i), cachedResponse{Path: "sys/wrapping/unwrap", At: time.Now()}, issued(strconv.Itoa(i), true))
	}

	if !isRenewed() || len(c.entries) != maxEntries {
		t.Errorf("renewed is %t, with %d entries", isRenewed(), len(c.entries))
	}
}

func TestCheckDoesNotWaitForASealedServer(t *testing.T) {
	attempts := 0
	sealed := handlerTransport(func(w http.ResponseWriter, _ *http.Request) {
		attempts++
		writeError(w, http.StatusServiceUnavailable, "Vault is sealed")
	})
	server := &httputil.ReverseProxy{Rewrite: func(*httputil.ProxyRequest) {}, Transport: &retryTransport{sealed, 12}}
	c := newCache(server, nil, nil, nil, hclog.NewNullLogger())

	got := c.confirm(httptest.NewRequest(http.MethodPut, "/v1/auth/approle/login", nil), nil, &entry{reuse: ifLoginSucceeds})
	if !got.mayServe || attempts != 1 {
		t.Errorf("served is %t, after %d attempts", got.mayServe, attempts)
	}
}

func TestTemporaryDenialDoesNotTurnTheCheckOff(t *testing.T) {
	isDisabled := false
	counter := metrics.New(metrics.Options{}).Counter("cache")
	c := newCache(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if isDisabled {
			isDisabled = false // someone enables the entity right after this request
			writeError(w, http.StatusForbidden, "permission denied")
			return
		}
		w.WriteHeader(http.StatusOK)
		io.WriteString(w, `{"lease_id":"db/creds/app/1"}`)
	}), nil, counter, counter, hclog.NewNullLogger())
	c.agentToken = func() remote.TokenInfo { return remote.TokenInfo{Token: "t", Policies: []string{"default"}} }
	defer c.clear(clearRequest{Type: "all"})

	for round := range 3 {
		isDisabled = round > 0
		r, w := httptest.NewRequest(http.MethodGet, "/v1/db/creds/app", nil), httptest.NewRecorder()
		r.Header.Set("X-Vault-Token", "t")
		c.ServeHTTP(w, r)
		if w.Header().Get("X-Cache") == "HIT" {
			t.Errorf("round %d: a disabled entity was served", round)
		}
	}
}
