package httpapi_test

import (
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/server/httpapi"
)

func TestForms(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{}, hclog.NewNullLogger())
	form := []string{"Content-Type", "application/x-www-form-urlencoded"}
	s.want(204, "", "POST", "sys/mounts/secret", s.root, "type=kv", form...)
	for body, want := range map[string]string{
		"a=1&a=2&b=x+y%21&c=": `{"a":"1,2","b":"x y!","c":""}`,
		`a={"b":1}`:           `{"a":"{\"b\":1}"}`,
		` {"a":"b=c&d=e+f"}`:  `{"a":"b=c&d=e+f"}`,
		"\uFEFF{\"a\":1}":     `{"a":1}`,
	} {
		for _, method := range []string{"POST", "PUT"} {
			s.want(204, "", method, "secret/a", s.root, body, form...)
			s.want(200, `"data":`+want, "GET", "secret/a", s.root, "")
		}
	}
	s.want(204, "", "POST", "secret/a", s.root, "kept=yes", form...)
	for _, body := range []string{"payload.json", `'{"a":"b=c"}'`, `{a=1}`, `["a=b"]`, "=a", "a=hunter2;b=2", "a=hunter2%", "a=hunter2%ff",
		"-----BEGIN PRIVATE KEY-----hunter2==-----END PRIVATE KEY-----", "password: hunter2=", "hunter2\nhunter2=="} {
		if w := s.want(400, "", "POST", "secret/a", s.root, body, form...); strings.Contains(w.Body.String(), "hunter2") {
			t.Errorf("the error quotes the body: %s", w.Body)
		}
	}
	s.want(400, "JSON", "POST", "secret/a", s.root, "a=1")
	s.want(200, `"data":{"kept":"yes"}`, "GET", "secret/a", s.root, "")
}

func TestStringLimitCountsDecodedBytes(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{JSON: httpapi.JSONLimits{String: 120}}, hclog.NewNullLogger())
	for escape, size := range map[string]int{`\n`: 1, `\u0041`: 1, `\u044f`: 2, `\u20ac`: 3, `\ud83d\ude00`: 4} {
		full := strings.Repeat(escape, 120/size)
		s.want(204, "", "POST", "cubbyhole/a", s.root, `{"v":"`+full+`"}`)
		s.want(400, "max_json_string_value_length", "POST", "cubbyhole/a", s.root, `{"v":"`+full+`x"}`)
	}
	s.want(204, "", "POST", "cubbyhole/a", s.root, `{"v":"vault:v1:`+strings.Repeat("A", 120+88)+`"}`)
	s.want(400, "max_json_string_value_length", "POST", "cubbyhole/a", s.root, `{"v":"vault:v1:`+strings.Repeat("A", 400)+`"}`)
	for _, end := range []string{`\`, `\u`, `\u12`, `\uzzzz`} {
		s.want(400, "", "POST", "cubbyhole/a", s.root, `{"v":"`+strings.Repeat(`\n`, 100)+end)
	}
}

func TestEscapesDoNotCountAgainstASecretsSize(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{}, hclog.NewNullLogger())
	s.want(204, "", "POST", "cubbyhole/a", s.root, `{"v":"`+strings.Repeat(`\u044f`, 200_000)+`"}`)
	if w := s.ask("GET", "cubbyhole/a", s.root, ""); !strings.Contains(w.Body.String(), `{"v":"`+strings.Repeat("я", 200_000)+`"}`) {
		t.Errorf("read back %.100s", w.Body)
	}
}

func TestEmptyFlagDoesNotStopKeyRotation(t *testing.T) {
	t.Parallel()
	s := alone(t, httpapi.Config{}, hclog.NewNullLogger())
	s.want(400, "the value is empty", "POST", "sys/rotate/config", s.root, `{"enabled":""}`)
	s.want(204, "", "POST", "sys/rotate/config", s.root, `{"enabled":false}`)
	s.want(204, "", "POST", "sys/rotate/config", s.root, `{"interval":"48h"}`)
	s.want(200, `"enabled":false`, "GET", "sys/rotate/config", s.root, "")
}
