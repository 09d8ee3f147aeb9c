package github

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/enginetest"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/githubtest"
)

type object = map[string]any

type fixture struct {
	*enginetest.Mounted
	t      *testing.T
	method *Method
	github *githubtest.Server
}

// unconfigured mounts the method beside a stand-in.
func unconfigured(t *testing.T) *fixture {
	f := &fixture{Mounted: enginetest.New(t, storage.NewMem(), "auth/github/", Factory, nil), t: t, github: githubtest.New(t)}
	f.method = f.Engine.(*Method)
	f.Before = func(r *engine.Request) { r.Remote = netip.MustParseAddrPort("192.0.2.1:1") }
	return f
}

// acme is a mount for the organization Acme, in which each team and the user ada have a policy of their name.
func acme(t *testing.T) *fixture {
	f := unconfigured(t)
	f.must(engine.Update, "config", object{"organization": githubtest.Org, "base_url": f.github.URL})
	for _, path := range []string{"teams/dev", "teams/site-reliability", "teams/sales", "users/ada"} {
		_, name, _ := strings.Cut(path, "/")
		f.must(engine.Update, "map/"+path, object{"value": name})
	}
	return f
}

func (f *fixture) must(op engine.Operation, path string, body any) (data object) {
	f.t.Helper()
	resp, err := f.Do(op, path, body)
	if err == nil && resp != nil {
		err = json.Unmarshal([]byte(enginetest.JSON(f.t, resp)), &data)
	}
	if err != nil {
		f.t.Fatalf("%s %s: %v", op, path, err)
	}
	return data
}

// fails checks an error, and that neither it nor its cause has a token.
func (f *fixture) fails(kind engine.Kind, text string) func(*engine.Response, error) {
	return func(_ *engine.Response, err error) {
		f.t.Helper()
		if err == nil || engine.KindOf(err) != kind || !strings.Contains(err.Error(), text) {
			f.t.Errorf("got %v, want an error of kind %d with %q", err, kind, text)
		}
		if all := fmt.Sprint(err, errors.Unwrap(err)); strings.Contains(all, "stand-in-token") {
			f.t.Errorf("the error has a token: %s", all)
		}
	}
}

func (f *fixture) login(token string) (*engine.Response, error) {
	return f.Do(engine.Update, "login", object{"token": token})
}

// grants logs in, and checks the policies.
func (f *fixture) grants(token string, policies ...string) *engine.Response {
	f.t.Helper()
	resp, err := f.login(token)
	if err != nil {
		f.t.Fatal(err)
	}
	if got := slices.Sorted(slices.Values(resp.Grant.Policies)); !slices.Equal(got, policies) {
		f.t.Errorf("%s has the policies %q, want %q", token, got, policies)
	}
	return resp
}

func (f *fixture) wantOrganizationID(want float64) {
	f.t.Helper()
	if got := f.must(engine.Read, "config", nil)["organization_id"]; got != want {
		f.t.Errorf("organization_id is %v, want %v", got, want)
	}
}

// replace has respond serve the requests whose URI ends with suffix.
func (f *fixture) replace(suffix string, respond http.HandlerFunc) {
	f.github.Intercept(func(w http.ResponseWriter, r *http.Request) bool {
		matches := strings.HasSuffix(r.URL.RequestURI(), suffix)
		if matches {
			respond(w, r)
		}
		return matches
	})
}

// response responds with a status, a body, and pairs of header names and values.
func response(status int, body string, header ...string) http.HandlerFunc {
	return func(w http.ResponseWriter, _ *http.Request) {
		for pair := range slices.Chunk(header, 2) {
			w.Header().Add(pair[0], pair[1])
		}
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}
}

type inProcess struct{ http.Handler }

func (p inProcess) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	p.ServeHTTP(w, req)
	resp := w.Result()
	resp.Request = req
	return resp, nil
}

// FactoryServedBy creates methods that send every request to h and open no socket, whatever their base_url.
func FactoryServedBy(h http.Handler) engine.Factory {
	return func(env engine.Env) (engine.Engine, error) {
		e, err := Factory(env)
		e.(*Method).client.Transport = inProcess{h}
		return e, err
	}
}
