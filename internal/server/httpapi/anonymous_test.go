package httpapi_test

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/server/httpapi"
)

func TestPublicListenerLimitsRequestsWithoutAToken(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{Exposed: true}, hclog.NewNullLogger())
	large := fmt.Sprintf(`{%q:1}`, strings.Repeat("k", 900_000))

	send := func(source, token, request, body string) int {
		method, path, _ := strings.Cut(request, " ")
		r := httptest.NewRequest(method, "/v1/"+path, strings.NewReader(body))
		r.RemoteAddr = source + ":1"
		r.ContentLength = -1 // a client need not declare it
		r.Header.Set("X-Vault-Token", token)
		if path == "cubbyhole/agent" {
			r.Header.Set("User-Agent", strings.Repeat("<", 10_000))
		}

		w := httptest.NewRecorder()
		s.handler.ServeHTTP(w, r)
		return w.Code
	}

	// Each source sends the same request until it is refused.
	for source, flood := range map[string]struct {
		token, request, body string
		most                 int
	}{
		"192.0.2.1": {"", "PUT cubbyhole/a", large, 2},
		"192.0.2.2": {"hvs.invalid", "GET cubbyhole/a", "", 3000},
		"192.0.2.3": {"", "PUT sys/init", "{}", 3000},
		"192.0.2.5": {"", "GET cubbyhole/agent", "", 50},
		"192.0.2.6": {"", "PUT cubbyhole/values", `{"a":[` + strings.Repeat("1,", 250) + "1]}", 150},
		"192.0.2.4": {"", "GET sys/storage/raft/snapshot", "", 3000},
	} {
		// Another source may share this one's limit, so only the upper bound is certain.
		for sent := 0; send(source, flood.token, flood.request, flood.body) != 429; sent++ {
			if sent == flood.most {
				t.Fatalf("%s: more than %d requests were served", flood.request, sent)
			}
		}

		if code := send(source, s.root, "PUT cubbyhole/a", large); code != 204 {
			t.Errorf("after %s, a valid token got %d", flood.request, code)
		}
		if code := send(source, "", "GET sys/seal-status", ""); code != 200 {
			t.Errorf("after %s, the status got %d", flood.request, code)
		}
	}

	served := 0
	for i := range 100 {
		if send(fmt.Sprint("198.51.100.", i), "", "PUT cubbyhole/a", large) != 429 {
			served++
		}
	}
	if served < 5 || served > 30 {
		t.Errorf("%d of 100 other sources were served, want about 10", served)
	}
}
