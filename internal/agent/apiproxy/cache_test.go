package apiproxy

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/internal/agent/remote"
	"github.com/strongroom/strongroom/internal/observe/metrics"
)

// cacheBefore returns a cache that forwards to server, and a function that sends it a write with the auto-auth token.
func cacheBefore(server http.HandlerFunc, client *api.Client) (c *cache, put func(path string)) {
	counter := metrics.New(metrics.Options{}).Counter("cache")
	c = newCache(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "lookup-self") {
			server(w, r)
		}
	}), client, counter, counter, hclog.NewNullLogger())
	c.agentToken = func() remote.TokenInfo { return remote.TokenInfo{Token: "t"} }

	return c, func(path string) {
		r := httptest.NewRequest(http.MethodPut, "/v1/"+path, nil)
		r.Header.Set("X-Vault-Token", "t")
		c.ServeHTTP(httptest.NewRecorder(), r)
	}
}

func TestEveryRenewalReachesTheServer(t *testing.T) {
	for path, want := range map[string]int{
		"auth/token/renew": 2, "auth/token/renew-self": 2, "auth/token/renew-accessor": 2, "team/auth/token/renew-self/": 2,
		"sys/renew": 2, "sys/leases/renew": 2, "sys/leases/renew/db/creds/app/1": 2, "db/creds/renew": 1,
	} {
		requests := 0
		c, put := cacheBefore(func(w http.ResponseWriter, _ *http.Request) {
			requests++
			io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":60}`)
		}, nil)
		for range 2 {
			put(path)
		}
		if c.clear(clearRequest{Type: "all"}); requests != want {
			t.Errorf("%s: the server got %d requests, want %d", path, requests, want)
		}
	}
}

func TestRenewalThatShortensALeaseEvictsItInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:0"}) // the lease is not renewable, so nothing is sent
		if err != nil {
			t.Fatal(err)
		}
		issued := 0
		c, put := cacheBefore(func(w http.ResponseWriter, r *http.Request) {
			seconds := "3"
			if !strings.HasSuffix(r.URL.Path, "renew") {
				issued, seconds = issued+1, "3600"
			}
			io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":`+seconds+`}`)
		}, client)
		go c.run(t.Context())
		for _, path := range []string{"db/creds/app", "db/creds/app", "sys/leases/renew", "db/creds/app"} {
			put(path)
			time.Sleep(4 * time.Second)
		}
		if issued != 2 {
			t.Errorf("the server issued %d leases, want 2", issued)
		}
	})
}

// A renewal that fails before its entry is added evicts nothing, so the entry would be served forever.
func TestRenewalStartsAfterTheEntryIsAdded(t *testing.T) {
	counter := metrics.New(metrics.Options{}).Counter("cache")
	client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:0"})
	if err != nil {
		t.Fatal(err)
	}
	c := newCache(nil, client, counter, counter, hclog.NewNullLogger())
	c.ctx = t.Context()
	defer c.clear(clearRequest{Type: "all"})

	c.next = http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		io.WriteString(w, `{"lease_id":"db/creds/app/1","lease_duration":60,"renewable":true}`)

		c.mu.Lock() // blocks add
		go func() {
			defer c.mu.Unlock()
			select {
			case c.started <- struct{}{}: // only renew receives
				t.Error("renew started before the entry was added")
			case <-time.After(50 * time.Millisecond): // synctest cannot wait for a mutex
			}
		}()
	})
	c.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/v1/db/creds/app", nil))
}

// evictedBy caches a token and a lease in each of three namespaces. It then sends r, to which the server responds with status.
// It returns the names of the evicted entries.
func evictedBy(r *http.Request, status int) string {
	counter := metrics.New(metrics.Options{}).Counter("cache")
	client, _ := api.NewClient(&api.Config{Address: "http://127.0.0.1:0"})
	c := newCache(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(status)
	}), client, counter, counter, hclog.NewNullLogger())

	var evicted []string
	add := func(name string, response cachedResponse, secret *api.Secret) {
		_, e := newEntry(response, secret)
		e.key = name
		e.cancel = func() { evicted = append(evicted, name) }
		c.add(e)
	}
	for _, ns := range []struct{ id, header, path string }{{"0", "", ""}, {"1", "team", ""}, {"2", "team", "sub/"}} {
		add("token"+ns.id, cachedResponse{Namespace: ns.header, Path: ns.path + "auth/approle/login"},
			&api.Secret{Auth: &api.SecretAuth{ClientToken: "t" + ns.id, Accessor: "a" + ns.id}})
		add("lease"+ns.id, cachedResponse{Namespace: ns.header, Path: ns.path + "db/creds/app", Token: "t" + ns.id},
			&api.Secret{LeaseID: "db/creds/app/" + ns.id})
	}

	c.ServeHTTP(httptest.NewRecorder(), r)
	slices.Sort(evicted)
	return strings.Join(evicted, " ")
}

func TestTokenRevocationKeepsUnrelatedEntries(t *testing.T) {
	for _, test := range []struct{ method, path, body, want string }{
		{"PUT", "revoke", `{"token":"t0"}`, "lease0 token0"},
		{"PUT", "revoke", "\ufeff" + `{"token":"t0"}`, "lease0 token0"},
		{"PUT", "revoke", "token=t0\n", "lease0 token0"},
		{"PUT", "revoke-accessor", "accessor=a0", "lease0 token0"},
		{"PUT", "revoke", `{"token":1}`, ""},
		{"PUT", "revoke-accessor", `{"accessor":1}`, ""},
		{"GET", "revoke?help=1", "", ""},
	} {
		r := httptest.NewRequest(test.method, "/v1/auth/token/"+test.path, strings.NewReader(test.body))
		if got := evictedBy(r, http.StatusOK); got != test.want {
			t.Errorf("%s %q evicted %q, want %q", test.path, test.body, got, test.want)
		}
	}
}

func TestRevocationEvictsWhatTheServerRevokes(t *testing.T) {
	for _, test := range []struct {
		namespace, path, body string
		status                int
		want                  string
	}{
		{"", "team/auth/token/revoke-self", "", 204, "lease1 token1"},
		{"root", "team/auth/token/revoke", `{"token":"t2"}`, 204, "lease2 token2"},
		{"team/", "sub/auth/token/revoke-accessor", `{"accessor":"a2"}`, 204, "lease2 token2"},
		{"", "team/sys/leases/revoke", `{"lease_id":"db/creds/app/2"}`, 204, "lease2"},
		{"", "team/sub/sys/revoke/db/creds/app/2", "", 500, "lease2"},
		{"", "team/sys/leases/revoke-prefix/db", "", 204, "lease1"},
		{"", "team/sys/leases/revoke-prefix/db", "", 403, ""},
		{"", "team/auth/token/revoke", `{"token":"t1"}`, 500, ""},
		{"", "team/auth/token/revoke", `{"token":"t0"}`, 204, ""},
		{"", "sys/leases/revoke/db/creds/app/0", "", 500, "lease0"},
		{"", "sys/leases/revoke/db/creds/app/1", `{"lease_id":"db/creds/app/0"}`, 204, "lease0"},
		{"", "sys/leases/revoke", `{"lease_id":"/db/creds/app/0/"}`, 204, "lease0"},
		{"", "sys/leases/revoke/db/creds", "", 204, ""},
		{"", "sys/leases/revoke-prefix/db/", "", 204, "lease0"},
		{"team/sub", "sys/revoke-force/db/creds/app/2", "", 204, "lease2"},
		{"", "sys/leases/revoke-prefix/db/creds/a", "", 204, ""},
		{"", "sys/leases/revoke-prefix/", "", 404, ""},
		{"", "sys/leases/revoke-prefix/auth/approle", "", 204, "lease0 token0"},
		{"", "sys/leases/revoke-prefix/auth/approle", "", 503, ""},
		{"team/sub", "sys/leases/revoke-prefix/auth/approle/login/", "", 204, "lease2 token2"},

		// These paths start with a mount.
		{"", "secret/sys/leases/revoke-prefix/db", "", 204, ""},
		{"", "team/secret/auth/token/revoke-self", "", 204, ""},
		{"team", "secret/auth/token/revoke-accessor", `{"accessor":"a1"}`, 204, ""},
		{"team", "team/sys/leases/revoke-prefix/db", "", 204, ""},
		{"", "db/sys/leases/revoke-prefix/db", "", 404, ""},
	} {
		r := httptest.NewRequest(http.MethodPut, "/v1/"+test.path, strings.NewReader(test.body))
		r.Header.Set("X-Vault-Namespace", test.namespace)
		r.Header.Set("X-Vault-Token", "t1")
		if got := evictedBy(r, test.status); got != test.want {
			t.Errorf("%+v: evicted %q", test, got)
		}
	}
}

func TestBearerSchemeIgnoresCase(t *testing.T) {
	for header, want := range map[string]string{"Bearer t": "t", "bearer t": "t", "BEARER  t": "t", "Basic t": "Basic t"} {
		if got := requestToken(&http.Request{Header: http.Header{"Authorization": {header}}}); got != want {
			t.Errorf("%q: got %q, want %q", header, got, want)
		}
	}
}

func TestRevokeOrphanKeepsRenewingChildTokens(t *testing.T) {
	c := newCache(nil, nil, nil, nil, hclog.NewNullLogger())
	add := func(key, token string, auth *api.SecretAuth) func() error {
		ctx, e := newEntry(cachedResponse{Token: token}, &api.Secret{Auth: auth})
		e.key = key
		c.add(e)
		return ctx.Err
	}
	add("parent", "", &api.SecretAuth{ClientToken: "p", Accessor: "pa"})
	add("parent's lease", "p", nil)
	add("batch", "p", &api.SecretAuth{ClientToken: "b"})
	childErr := add("child", "p", &api.SecretAuth{ClientToken: "c", Accessor: "ca"})
	leaseErr := add("child's lease", "c", nil)

	c.evictRevoked(httptest.NewRequest(http.MethodPut, "/v1/auth/token/revoke-orphan", nil), []byte("token=p"), http.StatusNoContent)
	if childErr() != nil || leaseErr() != nil || len(c.entries) != 2 {
		t.Errorf("want only the child and its lease to be renewed, got %v", c.entries)
	}
	if c.lookup(t.Context(), "child") != nil {
		t.Error("the revoked parent can still read the child token")
	}
}

type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	h(w, r)
	response := w.Result()
	response.Request = r
	return response, nil
}

// cacheWithServer returns a started cache. Only the cache's own requests reach handler.
func cacheWithServer(t *testing.T, handler http.HandlerFunc) *cache {
	client, err := api.NewClient(&api.Config{Address: "http://127.0.0.1:0", HttpClient: &http.Client{Transport: handlerTransport(handler)}})
	if err != nil {
		t.Fatal(err)
	}

	c := newCache(nil, client, nil, nil, hclog.NewNullLogger())
	c.ctx = t.Context()
	close(c.started)
	return c
}

func TestRenewalWithNamespaceInPath(t *testing.T) { synctest.Test(t, testRenewalWithNamespaceInPath) }

func testRenewalWithNamespaceInPath(t *testing.T) {
	for _, tokenNamespace := range []string{"", "team"} {
		var renewals atomic.Int32
		c := cacheWithServer(t, func(w http.ResponseWriter, r *http.Request) {
			if strings.Trim(r.Header.Get("X-Vault-Namespace"), "/") != tokenNamespace || renewals.Add(1) > 1 {
				w.WriteHeader(http.StatusForbidden)
				return
			}
			io.WriteString(w, `{"lease_duration":1,"renewable":true}`)
		})

		body := []byte(`{"lease_id":"db/creds/app/1","renewable":true}`)
		c.restoreEntry("key", cachedResponse{Path: "team/db/creds/app", Token: "t", Body: body}, func() {})
		if got := renewals.Load(); got != 2 {
			t.Errorf("namespace %q got %d renewals, want one at the restart and one on schedule", tokenNamespace, got)
		}
	}
}

func TestChunkedRevocation(t *testing.T) {
	r := httptest.NewRequest(http.MethodPut, "/v1/auth/token/revoke", strings.NewReader(`{"token":"t0"}`))
	r.ContentLength = -1
	if got := evictedBy(r, http.StatusNoContent); got != "lease0 token0" {
		t.Errorf("evicted %q", got)
	}
}

// addEntry caches a response. The result reports whether it is still renewed.
func addEntry(c *cache, key string, response cachedResponse, secret *api.Secret) (isRenewed func() bool) {
	ctx, e := newEntry(response, secret)
	e.key = key
	c.add(e)
	return func() bool { return ctx.Err() == nil }
}

func revoke(c *cache, path, body string) {
	r := httptest.NewRequest(http.MethodPut, "/v1/"+path, nil)
	r.Header.Set("X-Vault-Token", "creator")
	c.evictRevoked(r, []byte(body), http.StatusNoContent)
}

func issued(token string, orphan bool) *api.Secret {
	return &api.Secret{Auth: &api.SecretAuth{ClientToken: token, Accessor: token + "-accessor", Orphan: orphan}}
}

func TestOrphanOutlivesItsCreator(t *testing.T) {
	for name, removeCreator := range map[string]func(*cache){
		"token":    func(c *cache) { revoke(c, "auth/token/revoke", "token=creator") },
		"self":     func(c *cache) { revoke(c, "auth/token/revoke-self", "") },
		"accessor": func(c *cache) { revoke(c, "auth/token/revoke-accessor", "accessor=creator-accessor") },
		"prefix":   func(c *cache) { revoke(c, "sys/leases/revoke-prefix/auth/approle", "") },
		"invalid":  func(c *cache) { c.evictIfInvalid(t.Context(), "creator") },
		"expired":  func(c *cache) { c.evict(c.entries["creator"], nil) },
	} {
		c := cacheWithServer(t, func(w http.ResponseWriter, _ *http.Request) { writeError(w, http.StatusForbidden, "invalid token") })
		addEntry(c, "creator", cachedResponse{Path: "auth/approle/login"}, issued("creator", true))
		addEntry(c, "child", cachedResponse{Token: "creator"}, issued("child", false))
		renewsOrphan := addEntry(c, "orphan", cachedResponse{Token: "creator"}, issued("orphan", true))
		renewsLease := addEntry(c, "lease", cachedResponse{Token: "orphan"}, &api.Secret{LeaseID: "db/creds/app/1"})

		removeCreator(c)
		if !renewsOrphan() || !renewsLease() || len(c.entries) != 2 {
			t.Errorf("%s: want only the orphan and its lease to be renewed, got %v", name, c.entries)
		}
		if c.lookup(t.Context(), "orphan") != nil {
			t.Errorf("%s: the creator can still read the orphan", name)
		}

		revoke(c, "auth/token/revoke", "token=orphan")
		if len(c.entries) != 0 {
			t.Errorf("%s: the revoked orphan is still cached", name)
		}
	}
}

func TestClearingEverythingEvictsOrphans(t *testing.T) {
	c := cacheWithServer(t, nil)
	for n := range 100 {
		creator := strings.Repeat("t", n)
		addEntry(c, creator, cachedResponse{Token: creator}, issued(creator+"t", true))
	}

	c.clear(clearRequest{Type: "all"})
	if len(c.entries) != 0 {
		t.Errorf("%d entries remain", len(c.entries))
	}
}

func TestPrefixRevocationOfALeaseInAnUnknownNamespace(t *testing.T) {
	c := cacheWithServer(t, nil)
	isRenewed := addEntry(c, "lease", cachedResponse{Path: "sys/wrapping/unwrap"}, &api.Secret{LeaseID: "db/creds/app/1"})

	r := httptest.NewRequest(http.MethodPut, "/v1/sys/leases/revoke-prefix/db", nil)
	r.Header.Set("X-Vault-Namespace", "team")
	c.evictRevoked(r, nil, http.StatusNoContent)
	if c.lookup(t.Context(), "lease") != nil {
		t.Error("a lease that may be revoked is still served")
	}
	if !isRenewed() {
		t.Error("a lease that may be valid is no longer renewed")
	}
}

func TestFailedPrefixRevocationStopsRenewals(t *testing.T) {
	c := newCache(nil, nil, nil, nil, hclog.NewNullLogger())
	isRenewed := addEntry(c, "lease", cachedResponse{Path: "sys/wrapping/unwrap"}, &api.Secret{LeaseID: "db/creds/app/1"})

	c.evictRevoked(httptest.NewRequest(http.MethodPut, "/v1/sys/leases/revoke-prefix/db", nil), nil, http.StatusInternalServerError)
	if isRenewed() {
		t.Error("the lease is still renewed, so it will not expire")
	}
}
