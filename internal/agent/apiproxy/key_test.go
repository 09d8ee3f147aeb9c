package apiproxy

import (
	"encoding/hex"
	"net/http"
	"net/http/httptest"
	"testing"
)

func keyWith(query string, headers ...string) string {
	r := httptest.NewRequest(http.MethodPut, "/v1/pki/issue/app"+query, nil)
	r.Header.Set("X-Vault-Token", "t")
	for _, name := range headers {
		r.Header.Set(name, "1")
	}
	return hex.EncodeToString([]byte(cacheKey(r, []byte("{}"))))
}

func TestKeyOfAnOrdinaryRequestIsThatOfEarlierReleases(t *testing.T) {
	const want = "bc0ebe4fc28df33188215b6d9c58c5a60640be54525869a6f5001dfa06049fa1"
	if got := keyWith("", "User-Agent", "Accept-Encoding", "X-Vault-Request", "Traceparent", "X-B3-TraceId"); got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestKeyCoversWhatTheServerUses(t *testing.T) {
	seen := map[string]string{keyWith(""): "no header", keyWith("?recover_snapshot_id=1"): "a query"}
	for _, name := range []string{
		"Authorization", "Origin", "X-Vault-MFA", "X-Vault-Namespace", "X-Vault-Wrap-TTL", "X-Vault-Wrap-Format", "X-Vault-Index",
		"X-Vault-Recover-Snapshot-Id", "X-Vault-Recover-Source-Path", "X-For-A-Plugin",
	} {
		key := keyWith("", name)
		if other, ok := seen[key]; ok {
			t.Errorf("%s has the same key as %s", name, other)
		}
		seen[key] = name
	}
}
