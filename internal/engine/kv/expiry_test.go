package kv

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestExpirySettings(t *testing.T) {
	m, _ := mountV2(t)
	for _, step := range []struct{ call, body, want string }{
		{"PUT metadata/a", `{"rotate_after":"90d"}`, "2160h0m0s,"},
		{"PATCH metadata/a", `{"expires_at":"2030-01-31T12:00:00.5+02:00"}`, "2160h0m0s,2030-01-31T10:00:00Z"},
		{"PUT data/a", `{"data":{}}`, "2160h0m0s,2030-01-31T10:00:00Z"},
		{"PUT metadata/a", `{"max_versions":3}`, "2160h0m0s,2030-01-31T10:00:00Z"},
		{"PATCH metadata/a", `{"rotate_after":null}`, ",2030-01-31T10:00:00Z"},
		{"PUT metadata/a", `{"rotate_after":60,"expires_at":""}`, "1m0s,"},
		{"PUT metadata/a", `{"rotate_after":0,"expires_at":"9999-12-31"}`, ",9999-12-31T00:00:00Z"},
	} {
		do(m, step.call, step.body)
		var got Metadata
		if err := json.Unmarshal([]byte(do(m, "GET metadata/a", "")), &got); err != nil || got.RotateAfter+","+got.ExpiresAt != step.want {
			t.Errorf("%s %s: got %+v, %v", step.call, step.body, got, err)
		}
	}
	for _, body := range []string{`{"rotate_after":"-1h"}`, `{"expires_at":"2030-02-30"}`, `{"expires_at":"0001-01-01"}`, `{"expires_at":"9999-12-31T23:00:00-05:00"}`} {
		if got := do(m, "PUT metadata/a", body); !strings.HasPrefix(got, "error 1: invalid value") {
			t.Errorf("%s: got %s", body, got)
		}
	}
}
