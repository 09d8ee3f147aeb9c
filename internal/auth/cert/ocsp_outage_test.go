package cert

import (
	"bytes"
	"context"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/crypto/ocsp"

	"github.com/strongroom/strongroom/internal/base/timing"
	"github.com/strongroom/strongroom/internal/engine"
)

// fakeResponders serves http://STATUS/DELAY in memory. A status without a response hangs.
type fakeResponders struct {
	responses map[string][]byte
	requests  atomic.Int64
}

func newFakeResponders(t *testing.T) (_ *fakeResponders, leaf, ca identity) {
	ca = authority(t, nil, 1, "ca")
	leaf = issue(t, &ca, 10, nil)
	return &fakeResponders{responses: map[string][]byte{
		"good":    signResponse(t, ocsp.Good, leaf, ca, ca, nil),
		"revoked": signResponse(t, ocsp.Revoked, leaf, ca, ca, func(r *ocsp.Response) { r.NextUpdate = time.Time{} }),
		"busy":    ocsp.TryLaterErrorResponse,
	}}, leaf, ca
}

func (f *fakeResponders) RoundTrip(r *http.Request) (*http.Response, error) {
	f.requests.Add(1)
	der := f.responses[r.URL.Host]
	delay, _ := time.ParseDuration(strings.TrimPrefix(r.URL.Path, "/"))
	if der == nil || !timing.Sleep(r.Context(), delay) {
		return hangingTransport{}.RoundTrip(r)
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(bytes.NewReader(der))}, nil
}

func isRevocation(err error) bool { return strings.Contains(fmt.Sprint(err), "has been revoked") }

func TestOCSPOutageOfOneServer(t *testing.T) {
	for _, test := range []struct {
		servers                     string
		limit                       time.Duration
		failOpen, queryAll, revoked bool
		requests                    int64 // 0 is any number
	}{
		{servers: "hang revoked", limit: time.Minute, failOpen: true, revoked: true},
		{servers: "hang hang hang hang hang revoked/4s", limit: time.Minute, failOpen: true, revoked: true},
		{servers: "hang revoked", limit: time.Second, failOpen: true, revoked: true},
		{servers: "good hang revoked", limit: time.Minute, failOpen: true, queryAll: true, revoked: true},
		{servers: "revoked/4s good good", limit: 8 * time.Second, failOpen: true, revoked: true},
		{servers: "hang hang", limit: time.Second, failOpen: true},
		{servers: "hang good", limit: time.Minute},
		{servers: "busy good", limit: time.Second, requests: 2},
		{servers: "good/1s revoked", limit: time.Minute, requests: 1},
	} {
		t.Run(test.servers, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				responders, leaf, ca := newFakeResponders(t)
				chain := []*x509.Certificate{leaf.Certificate, ca.Certificate}
				checker := newOCSPChecker()
				checker.client.Transport = responders

				r := &role{FailOpen: test.failOpen, QueryAll: test.queryAll, Retries: 4}
				for server := range strings.FieldsSeq(test.servers) {
					r.Servers = append(r.Servers, "http://"+server)
				}

				ctx, cancel := context.WithTimeout(context.WithValue(t.Context(), timing.RequestLimitKey{}, test.limit), test.limit)
				defer cancel()
				err := checker.check(ctx, r, chain, chain, 0)
				if (err != nil) != test.revoked || isRevocation(err) != test.revoked {
					t.Errorf("got %v, want revoked: %t", err, test.revoked)
				}

				synctest.Wait()
				if got := responders.requests.Load(); test.requests != 0 && got != test.requests {
					t.Errorf("sent %d requests, want %d", got, test.requests)
				}
			})
		})
	}
}

func TestOCSPOutageDoesNotUndoARevocation(t *testing.T) {
	responders, leaf, ca := newFakeResponders(t)
	f := mount(t)
	f.Engine.(*Method).ocsp.client.Transport = responders
	for name, server := range map[string]string{"a": "http://revoked", "b": "http://busy"} {
		role := object{"certificate": ca.pem(), "ocsp_enabled": true, "ocsp_fail_open": true, "ocsp_servers_override": server}
		f.must(engine.Create, "certs/"+name, role)
	}

	if _, err := f.login("", leaf); !isRevocation(err) {
		t.Errorf("with a later role that fails open: %v", err)
	}

	responders.responses["revoked"] = responders.responses["busy"]
	if _, err := f.login("a", leaf); !isRevocation(err) {
		t.Errorf("after the cached revocation expired: %v", err)
	}

	responders.responses["revoked"] = responders.responses["good"]
	if _, err := f.login("a", leaf); err != nil {
		t.Errorf("after the CA released its hold: %v", err)
	}
}
