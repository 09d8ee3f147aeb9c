package rpc

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// recorder serves calls in memory, and records the last exchange.
type recorder struct {
	mux               http.ServeMux
	request, response string
}

func (r *recorder) PeerTransport(string) http.RoundTripper { return r }

func (r *recorder) RoundTrip(req *http.Request) (*http.Response, error) {
	var body []byte
	if req.Body != nil {
		body, _ = io.ReadAll(req.Body)
	}
	req.Body = io.NopCloser(bytes.NewReader(body))
	r.request = fmt.Sprintf("%s %s %v %d %s", req.Method, req.URL, req.Header, req.ContentLength, body)

	w := httptest.NewRecorder()
	r.mux.ServeHTTP(w, req)
	r.response = fmt.Sprintf("%d %s %s", w.Code, w.Header()["Content-Type"], w.Body)
	return w.Result(), nil
}

func exchange[Req, Resp any](t *testing.T, req Req, resp Resp, failure error, wantRequest, wantResponse string) (Resp, error) {
	t.Helper()
	var r recorder
	route := Route[Req, Resp]{Method: "POST", Path: "/p", MaxResponse: 64}
	route.Handle(&r.mux, func(context.Context, Request[Req]) (Resp, error) { return resp, failure })

	got, err := route.WithQuery("q=1").Call(t.Context(), &r, "peer", req)
	if r.request != "POST https://peer/p?q=1 map[] "+wantRequest || r.response != wantResponse {
		t.Errorf("got %q and %q, want %q and %q", r.request, r.response, wantRequest, wantResponse)
	}
	return got, err
}

func TestWireForm(t *testing.T) {
	if _, err := exchange(t, None{}, None{}, nil, "0 ", "200 [] "); err != nil {
		t.Error(err)
	}

	box, err := exchange(t, Raw("a"), []byte("b"), nil, "1 a", "200 [application/json] \"Yg==\"\n")
	if err != nil || string(box) != "b" {
		t.Errorf("got %q, %v", box, err)
	}

	text := strings.Repeat("k", 32)
	sent := Key{[]byte(text)}
	key, err := exchange(t, struct{ A int }{1}, sent, nil, `7 {"A":1}`, "200 [application/octet-stream] "+text)
	if err != nil || string(key.Bytes) != text {
		t.Errorf("the key did not arrive: %v", err)
	}
	if !bytes.Equal(sent.Bytes, make([]byte, 32)) {
		t.Error("the server did not zero the key")
	}

	if _, err := exchange(t, None{}, text+text, nil, "0 ", "200 [application/json] \""+text+text+"\"\n"); err == nil {
		t.Error("a response beyond the limit was accepted")
	}

	_, refusal := exchange(t, None{}, Key{}, Error(423, "no"), "0 ", "423 [text/plain; charset=utf-8] no\n")
	if Status(refusal) != 423 {
		t.Errorf("got %v, want status 423", refusal)
	}
	exchange(t, None{}, None{}, refusal, "0 ", "503 [text/plain; charset=utf-8] 423 Locked: no\n")
}
