package server

import (
	"encoding/json"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestWrapSingleKey(t *testing.T) {
	s := startFullServer(t)
	reader := s.tokenWithRules(map[string]any{"allowed_parameters": map[string]any{"none": []any{}}})
	const value = "9007199254740993"

	secret := map[string]any{"other": "private value"}
	keys := []string{"", " a ", "a,b", "12", "null", `"a"`, "only_key", "ü&=#"}
	for _, key := range keys {
		secret[key] = json.Number(value)
	}
	s.write("sys/mounts/plain", map[string]any{"type": "kv"})
	s.write("plain/app", secret)
	s.write("secret/data/app", map[string]any{"data": secret})

	type wrapInfo struct {
		Token     string `json:"token"`
		SingleKey bool   `json:"single_key"`
	}
	wrap := func(path string) wrapInfo {
		t.Helper()
		w := s.send("GET", path, reader, "", "X-Vault-Wrap-TTL", "60")
		var response struct {
			WrapInfo wrapInfo `json:"wrap_info"`
		}
		if err := json.Unmarshal(w.Body.Bytes(), &response); err != nil || w.Code != http.StatusOK {
			t.Fatalf("%s: %d %s", path, w.Code, w.Body)
		}
		return response.WrapInfo
	}

	for _, path := range []string{"plain/app", "secret/data/app"} {
		for _, key := range keys {
			info := wrap(path + "?only_key=" + url.QueryEscape(key))
			if !info.SingleKey {
				t.Errorf("%s, key %q: single_key is not set", path, key)
			}

			got := s.send("POST", "sys/wrapping/unwrap", info.Token, "").Body.String()
			if want := `"data":` + toJSON(map[string]any{key: json.Number(value)}); !strings.Contains(got, want) {
				t.Errorf("%s, key %q: unwrapped %s, want %s", path, key, got, want)
			}
		}

		if wrap(path).SingleKey {
			t.Errorf("%s: single_key is set for the whole secret", path)
		}
		if w := s.send("GET", path+"?only_key=missing", reader, "", "X-Vault-Wrap-TTL", "60"); w.Code != http.StatusBadRequest {
			t.Errorf("%s, a missing key: %d %s", path, w.Code, w.Body)
		}
	}

	// The cubbyhole ignores the parameter.
	s.send("POST", "cubbyhole/app", reader, `{"none":"a"}`)
	if wrap("cubbyhole/app?only_key=none").SingleKey {
		t.Error("single_key is set for a cubbyhole")
	}
}
