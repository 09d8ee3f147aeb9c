package heartbeat

import (
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestRequestsSuitEachMonitor(t *testing.T) {
	requests := make(chan string, 1)
	monitor := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		requests <- strings.TrimSpace(fmt.Sprintf("%s %s %s", r.Method, r.URL, body))
	}))
	defer monitor.Close()

	expect := func(err error, want string) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		if got := <-requests; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	const kuma = "/api/push/token?status=up&msg=OK&ping="
	s := New(nil, nil)
	expect(s.sendPing(t.Context(), monitor.URL+kuma), "GET "+kuma)
	expect(s.sendFailure(t.Context(), monitor.URL+kuma, "a b"), "GET /api/push/token?msg=a+b&ping=&status=down")
	expect(s.sendFailure(t.Context(), monitor.URL+"/uuid/fail", "a b"), "POST /uuid/fail a b")
}

func TestErrorsNameTheCauseButNoURL(t *testing.T) {
	expect := func(server *httptest.Server, want string) {
		t.Helper()
		defer server.Close()

		text := fmt.Sprint(New(nil, nil).sendPing(t.Context(), server.URL+"/"+secret))
		if !strings.Contains(text, want) || strings.Contains(text, secret) || strings.Contains(text, "127.0.0.1") {
			t.Errorf("got %q, want %q", text, want)
		}
	}

	for response, want := range map[string]string{
		"HTTP/1.0 307 Moved\nLocation: /other\n\n":            "redirect (307)",
		"HTTP/1.0 307 Moved\nLocation: /%z" + secret + "\n\n": "no valid response",
		"HTTP/1.0 404 " + secret + "\n\n" + secret:            "404",
		"HTTP/1.0 200 OK\n\nOK (not found)":                   "no check",
		"HTTP/1.0 200 OK\n\nOK (rate limited)":                "rate limit",
		"HTTP/1.0 200 OK\n\n<!DOCTYPE html>":                  "web page",
		secret + "\n\n":                                       "no valid response",

		// ntfy, when built without its web app
		"HTTP/1.0 200 OK\nContent-Type: text/html\nLast-Modified: Fri, 01 Jan 2027 22:07:02 GMT\n\n": "web page",
	} {
		expect(httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			conn, _, err := http.NewResponseController(w).Hijack()
			if err != nil {
				t.Error(err)
				return
			}
			defer conn.Close()

			if r.URL.Path != "/"+secret {
				t.Error("a redirect was followed")
			}
			fmt.Fprint(conn, response)
		})), want)
	}

	untrusted := httptest.NewUnstartedServer(http.NotFoundHandler())
	untrusted.Config.ErrorLog = log.New(io.Discard, "", 0)
	untrusted.StartTLS()
	expect(untrusted, "certificate")
}
