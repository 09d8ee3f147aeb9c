package pluginmount

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/strongroom/strongroom/internal/core/catalog"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/pluginhost/pluginwire"
	"github.com/strongroom/strongroom/internal/storage/storagetest"
)

func TestStored(t *testing.T) {
	storagetest.Vectors(t, "../../../docs/format/vectors/core.txt",
		&catalog.Entry{Versions: []catalog.Plugin{{Version: "v1.0.0", Command: "aws-1.0.0", SHA256: bytes.Repeat([]byte{0xab}, 32), Args: []string{"-a"}, Env: []string{"A=b"}}}, Pinned: "v1.0.0"},
		&mount.Entry{Path: "aws/", Type: "aws", Accessor: "aws_0a1b2c3d", UUID: "6c2ba10a-7d3f-4a44-9d3c-1b2e3f405162", Plugin: &mount.Plugin{Version: "v1.0.0", Backend: "0f1e2d3c-4b5a-4978-8695-a4b3c2d1e0f0"}},
		&secret{Path: "creds/app", Internal: []byte(`{"secret_type":"user","user":"u"}`), Data: []byte(`{"password":"p"}`), TTL: time.Second, MaxTTL: 2 * time.Second},
		&login{Path: "login", Internal: []byte(`{"role":"app"}`), DisplayName: "alice", Alias: "alice", Groups: []string{"admins"}, TTL: time.Second, MaxTTL: 2 * time.Second, Period: 3 * time.Second})
}

func TestMatchesPath(t *testing.T) {
	for _, c := range []struct{ pattern, matching, other string }{
		{"login", "login", "login/ login/a log logins Login"},
		{"login/*", "login/ login/a login/a/b", "login logins/a"},
		{"config*", "config config/root configure", "conf a/config"},
		{"a/+/key", "a/b/key", "a/key a/b/c/key a/b/key/ a/b/keys"},
		{"a/+/*", "a/b/ a/b/c/d", "a/b b/c/d"},
		{"*", "a a/b", ""},
	} {
		for path := range strings.FieldsSeq(c.matching) {
			if !matchesPath(c.pattern, path) {
				t.Errorf("%q does not match %q", c.pattern, path)
			}
		}
		for path := range strings.FieldsSeq(c.other) {
			if matchesPath(c.pattern, path) {
				t.Errorf("%q matches %q", c.pattern, path)
			}
		}
	}
}

// A policy's parameter rules see the last member of a name, so the plugin must not get an earlier one.
func TestRequestDataHasEachNameOnce(t *testing.T) {
	got, err := requestData([]byte(`{"a":{"x":1},"a":{"y":12345678901234567890},"b":"body"}`), map[string][]string{"b": {"query"}, "c": {"1", "2"}, "list": {"true"}})
	if want := `{"a":{"y":12345678901234567890},"b":"query","c":["1","2"]}`; got != want || err != nil {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestGrantKeepsLimits(t *testing.T) {
	g, err := newGrant("login", &pluginwire.Auth{Metadata: map[string]string{"team": "a"}, Alias: &pluginwire.Alias{Name: "alice"}})
	if err != nil || !g.NotRenewable || len(g.MetadataOfAlias()) != 0 {
		t.Errorf("got %+v, %v", g, err)
	}
	for _, auth := range []*pluginwire.Auth{{NumUses: -1}, {ExplicitMaxTTL: -1}, {Period: -1}, {TokenType: 9}, {Alias: &pluginwire.Alias{Name: " "}}} {
		if g, err := newGrant("login", auth); err == nil {
			t.Errorf("granted %+v", g)
		}
	}
}

func FuzzConvert(f *testing.F) {
	f.Add(`{"keys":[]}`, uint32(0), int64(0))
	f.Add(`{"error":"no"}`, uint32(pluginwire.ErrorWithStatus), int64(401))
	f.Add(`{"http_status_code":99,"http_raw_body":"YQ=="}`, uint32(0), int64(-1))
	f.Add("{\"a\":\"\xff\"}", uint32(0), int64(0))
	f.Fuzz(func(t *testing.T, data string, kind uint32, status int64) {
		if sent, err := requestData([]byte(data), nil); err == nil && (!utf8.ValidString(sent) || !json.Valid([]byte(sent))) {
			t.Errorf("the plugin would get %q", sent)
		}
		reply := &pluginwire.RequestReply{Response: &pluginwire.Response{Data: data, Secret: &pluginwire.Secret{Internal: data}}}
		if kind != 0 {
			reply.Err = &pluginwire.Error{Type: kind, Status: status}
		}
		resp, err := clientResponse(&engine.Request{Operation: engine.List}, "a/", reply)
		if err != nil {
			return
		}
		if resp.Raw != nil && (resp.Raw.Status < 200 || resp.Raw.Status > 599) || kind != 0 && resp.Raw == nil {
			t.Errorf("the client would get %+v", resp)
		}
		if _, err := json.Marshal(resp.Data); err != nil {
			t.Error(err)
		}
	})
}
