package gateway_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/observe/audit"
	"github.com/strongroom/strongroom/internal/request/gateway"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/race"
)

// record is what the tests look at.
type record struct {
	Type  string
	Error string
	Auth  struct {
		DisplayName   string `json:"display_name"`
		PolicyResults struct{ Allowed bool }
	}
	Request struct {
		ID, Operation, Path string
		MountType           string         `json:"mount_type"`
		ClientToken         string         `json:"client_token"`
		RemoteAddress       string         `json:"remote_address"`
		Data                map[string]any `json:"data"`
	}
	Response struct {
		Auth map[string]any
		Data map[string]any
	}
}

func records(t *testing.T, lines []string) (out []record) {
	t.Helper()
	for _, l := range lines {
		var r record
		if err := json.Unmarshal([]byte(l), &r); err != nil {
			t.Fatalf("%v: %s", err, l)
		}
		out = append(out, r)
	}
	return out
}

// said is each record in one line: type, operation, path, and whether it tells of an error.
func said(t *testing.T, lines []string) (out []string) {
	for _, r := range records(t, lines) {
		text := r.Type + " " + r.Request.Operation + " " + r.Request.Path
		if r.Error != "" {
			text += " ERROR"
		}
		out = append(out, text)
	}
	return out
}

func TestEverythingIsRecorded(t *testing.T) {
	s, c := activetest.StartAudited(t)
	want := func(lines ...string) {
		t.Helper()
		if got := said(t, c.DrainRecords()); !slices.Equal(got, lines) {
			t.Errorf("recorded %q\nwant %q", got, lines)
		}
	}
	s.Must(s.Root, engine.Update, "secret/data/new", `{"data":{"k":"v"}}`)
	want("request create secret/data/new", "response create secret/data/new")
	s.Must(s.Root, engine.Read, "secret/data/new", "")
	want("request read secret/data/new", "response read secret/data/new")
	s.Must(s.Root, engine.List, "secret/metadata", "")
	want("request list secret/metadata", "response list secret/metadata")
	tok, _ := s.Login(`{"policies":"reader"}`)
	want("request update auth/login/login", "response update auth/login/login")
	for _, refused := range []struct {
		token string
		op    engine.Operation
		path  string
	}{
		{tok, engine.Read, "secret/data/other"}, {tok, engine.Update, "secret/data/app/db"}, {"", engine.Read, "secret/data/app/db"}, {"hvs.x", engine.Read, "secret/data/app/db"},
		{s.Root, engine.Read, "nowhere/at/all"}, {s.Root, engine.Delete, "sys/capabilities-self"}, {s.Root, engine.Delete, "sys/policy/default"},
	} {
		if _, err := s.Do(refused.token, refused.op, refused.path, ""); err == nil {
			t.Errorf("%+v is served", refused)
		}
		got := said(t, c.DrainRecords())
		if len(got) != 2 || !strings.HasPrefix(got[0], "request ") || !strings.HasPrefix(got[1], "response ") || !strings.HasSuffix(got[1], refused.path+" ERROR") {
			t.Errorf("%+v: recorded %q", refused, got)
		}
	}
	if _, err := s.Serve(t.Context(), &gateway.Request{ID: "h", Operation: engine.Read, Path: "secret/data/x", Token: s.Root, Query: map[string][]string{"help": {"1"}}}); err != nil {
		t.Fatal(err)
	}
	want("request read secret/data/x", "response read secret/data/x")
	if err := s.Session.Authorize(t.Context(), &gateway.Request{ID: "s", Operation: engine.Read, Path: "sys/storage/raft/snapshot", Token: s.Root}); err != nil {
		t.Fatal(err)
	}
	want("request read sys/storage/raft/snapshot", "response read sys/storage/raft/snapshot")
	acted := 0
	outside := &gateway.Request{ID: "o", Operation: engine.Update, Path: "sys/rekey/update", Body: []byte(`{"key":"a share"}`), Remote: netip.MustParseAddrPort("10.0.0.9:1")}
	if err := s.Session.Record(t.Context(), outside, func() (json.RawMessage, error) { acted++; return json.RawMessage(`{"keys":["a share"]}`), nil }); err != nil || acted != 1 {
		t.Fatalf("acted %d times, %v", acted, err)
	}
	lines := c.DrainRecords()
	if got := records(t, lines); len(got) != 2 || got[1].Response.Data["keys"] == nil || got[0].Request.RemoteAddress != "10.0.0.9" || strings.Contains(strings.Join(lines, ""), "a share") {
		t.Errorf("recorded %q", lines)
	}
}

// The answer to the request that enables the first device is the first record;
// what disables the last one has no record of its answer.
func TestEnableAndDisable(t *testing.T) {
	s := activetest.Start(t)
	log, err := audit.Open(nil, audit.Options{AllowAPI: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { log.Close() })
	s.Session.Close()
	s.Audit = log
	s.Reopen()
	path := filepath.Join(t.TempDir(), "audit.log")
	s.Must(s.Root, engine.Update, "sys/audit/file", fmt.Sprintf(`{"type":"file","options":{"file_path":%q}}`, path))
	got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/audit", ""))
	if one, ok := got["file/"].(map[string]any); !ok || one["type"] != "file" || one["options"].(map[string]any)["file_path"] != path {
		t.Errorf("sys/audit: %v", got)
	}
	hash := activetest.Data(t, s.Must(s.Root, engine.Update, "sys/audit-hash/file", `{"input":"x"}`))["hash"].(string)
	s.Must(s.Root, engine.Delete, "sys/audit/file", "")
	s.Must(s.Root, engine.Read, "sys/audit", "")
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	want := []string{"response update sys/audit/file", "request read sys/audit", "response read sys/audit", "request update sys/audit-hash/file", "response update sys/audit-hash/file", "request delete sys/audit/file"}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	if got := said(t, lines); !slices.Equal(got, want) {
		t.Errorf("recorded %q", got)
	}
	if got := records(t, lines)[3].Request.Data["input"]; got != hash {
		t.Errorf("the hash of the log is %v, that of sys/audit-hash %v", got, hash)
	}
	s.Fails(engine.Invalid, "the audit device cannot be enabled", s.Root, engine.Update, "sys/audit/x", `{"type":"file","options":{"file_path":"/etc/x"}}`)
	s.Fails(engine.Invalid, "unknown audit backend", s.Root, engine.Update, "sys/audit-hash/file", `{"input":"x"}`)
	reader := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["default"]}`).Auth.ClientToken
	for _, path := range []string{"sys/audit", "sys/internal/audit/search", "sys/config/auditing/request-headers"} {
		s.Fails(engine.Denied, "permission denied", reader, engine.Read, path, "")
	}
}

// With no device able to record, nothing happens and nothing is answered.
func TestUnrecordedIsNotServed(t *testing.T) {
	s, c := activetest.StartAudited(t)
	twice := s.Must(s.Root, engine.Update, "auth/token/create", `{"policies":["root"],"num_uses":2}`).Auth.ClientToken
	c.RejectRecords(func(string) bool { return true })
	before := dump(t, s.Store)
	for _, try := range []struct {
		token string
		op    engine.Operation
		path  string
		body  string
	}{
		{s.Root, engine.Read, "secret/data/app/db", ""}, {s.Root, engine.List, "secret/metadata/app", ""}, {s.Root, engine.Update, "secret/data/app/db", `{"data":{"k":"w"}}`},
		{"", engine.Update, "auth/login/login", `{"policies":"reader"}`}, {twice, engine.Read, "secret/data/app/db", ""}, {"nobody", engine.Read, "secret/data/app/db", ""},
		{s.Root, engine.Update, "sys/seal", ""}, {s.Root, engine.Update, "auth/token/create", "{}"},
	} {
		s.Fails(engine.Internal, "no audit device could record the request", try.token, try.op, try.path, try.body)
	}
	err := s.Session.Record(t.Context(), &gateway.Request{Path: "sys/rekey/init", Operation: engine.Update}, func() (json.RawMessage, error) {
		t.Error("it acts unrecorded")
		return nil, nil
	})
	if err == nil {
		t.Error("an unrecorded ceremony is no error")
	}
	if err := s.Session.Authorize(t.Context(), &gateway.Request{Operation: engine.Read, Path: "sys/storage/raft/snapshot", Token: s.Root}); err == nil {
		t.Error("an unrecorded snapshot is no error")
	}
	if after := dump(t, s.Store); after != before {
		t.Errorf("something was written:\n%s\nbefore:\n%s", after, before)
	}
	// Requests are recorded, answers are not: what was done stays, and is not told.
	c.RejectRecords(func(line string) bool { return strings.Contains(line, `"type":"response"`) })
	s.Fails(engine.Internal, "no audit device could record the response, so the response was withheld", s.Root, engine.Update, "secret/data/app/db", `{"data":{"k":"w"}}`)
	s.Fails(engine.Internal, "no audit device could record the request", s.Root, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Internal, "so the response was withheld", "", engine.Update, "auth/login/login", `{"policies":"reader"}`)
	s.Fails(engine.Internal, "so the response was withheld", s.Root, engine.Delete, "sys/policy/default", "") // its error too
	c.RejectRecords(nil)
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "secret/data/app/db", "")); got["data"].(map[string]any)["k"] != "w" {
		t.Errorf("the write reads back as %v", got)
	}
	s.Must(twice, engine.Read, "secret/data/app/db", "") // it was not spent on what was refused
	s.Must(twice, engine.Read, "secret/data/app/db", "")
	s.Fails(engine.Denied, "invalid token", twice, engine.Read, "secret/data/app/db", "")
}

// dump is all keys with their versions.
func dump(t *testing.T, store storage.Store) string {
	t.Helper()
	var b strings.Builder
	for k, err := range store.Keys(t.Context(), "", "") {
		if err != nil {
			t.Fatal(err)
		}
		v, err := store.Version(t.Context(), k)
		if err != nil {
			t.Fatal(err)
		}
		fmt.Fprintln(&b, k, v)
	}
	return b.String()
}

// A standby records what it serves on its own devices; what it cannot record,
// or does not serve, the active node does.
func TestStandbyRecords(t *testing.T) {
	s, c := activetest.StartAudited(t)
	tok, _ := s.Login(`{"policies":"reader"}`)
	c.DrainRecords()
	active := s.Session
	standby := s.Config()
	standby.Standby = true
	s.Session = s.Open(standby)
	s.Must(tok, engine.Read, "secret/data/app/db", "")
	if got := said(t, c.DrainRecords()); !slices.Equal(got, []string{"request read secret/data/app/db", "response read secret/data/app/db"}) {
		t.Errorf("recorded %q", got)
	}
	s.Fails(engine.Denied, "permission denied", tok, engine.Read, "secret/data/other", "")
	if got := said(t, c.DrainRecords()); len(got) != 2 || !strings.HasSuffix(got[1], "ERROR") {
		t.Errorf("recorded %q", got)
	}
	for _, path := range []string{"secret/data/app/db", "sys/seal"} {
		if _, err := s.Do(s.Root, engine.Update, path, "{}"); !errors.Is(err, storage.ErrNotLeader) {
			t.Errorf("%s: %v", path, err)
		}
	}
	if got := c.DrainRecords(); len(got) != 0 {
		t.Errorf("recorded what the active node serves: %q", got)
	}
	c.RejectRecords(func(string) bool { return true })
	if _, err := s.Do(tok, engine.Read, "secret/data/app/db", ""); !errors.Is(err, storage.ErrNotLeader) {
		t.Errorf("a read that cannot be recorded here: %v", err)
	}
	if err := s.Session.Record(t.Context(), &gateway.Request{Path: "sys/seal", Operation: engine.Update}, func() (json.RawMessage, error) { return nil, nil }); engine.KindOf(err) != engine.Internal || errors.Is(err, storage.ErrNotLeader) {
		t.Errorf("what only this node can do: %v", err)
	}
	s.Session = active
}

// Requests that run again because others wrote first are recorded once.
func TestConflictsAreRecordedOnce(t *testing.T) {
	s, c := activetest.StartAudited(t)
	var done sync.WaitGroup
	const writers, writes = 8, 25
	for range writers {
		done.Go(func() {
			for range writes {
				if _, err := s.Do(s.Root, engine.Update, "secret/data/same", `{"data":{"k":"v"}}`); err != nil {
					t.Error(err)
				}
			}
		})
	}
	done.Wait()
	if got := c.DrainRecords(); len(got) != 2*writers*writes {
		t.Errorf("%d records of %d requests", len(got), writers*writes)
	}
}

// What a mount's tuning says is in plain, and headers that are asked for.
func TestPlainKeysAndHeaders(t *testing.T) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "sys/mounts/secret/tune", `{"audit_non_hmac_request_keys":["user"],"audit_non_hmac_response_keys":["user","created_time"]}`)
	s.Must(s.Root, engine.Update, "sys/config/auditing/request-headers/X-Trace", `{}`)
	s.Must(s.Root, engine.Update, "sys/config/auditing/request-headers/X-Secret", `{"hmac":true}`)
	s.Must(s.Root, engine.Delete, "sys/config/auditing/request-headers/user-agent", "")
	s.Fails(engine.Invalid, "only with hmac=true", s.Root, engine.Update, "sys/config/auditing/request-headers/x-vault-token", `{}`)
	s.Fails(engine.Invalid, "not in the audit configuration", s.Root, engine.Read, "sys/config/auditing/request-headers/user-agent", "")
	if got := activetest.Data(t, s.Must(s.Root, engine.Read, "sys/config/auditing/request-headers", ""))["headers"].(map[string]any); len(got) != 4 || got["x-secret"].(map[string]any)["hmac"] != true {
		t.Errorf("headers: %v", got)
	}
	c.DrainRecords()
	header := http.Header{"X-Trace": {"trace-1"}, "X-Secret": {"hidden"}, "User-Agent": {"agent-1"}, "X-Vault-Token": {s.Root}}
	for op, body := range map[engine.Operation]string{engine.Update: `{"data":{"user":"in-plain","password":"hidden"}}`, engine.Read: ""} {
		s.Must(s.Root, engine.Update, "secret/data/u", `{"data":{"user":"in-plain","password":"hidden"}}`)
		c.DrainRecords()
		if _, err := s.Serve(t.Context(), &gateway.Request{ID: "i", Operation: op, Path: "secret/data/u", Token: s.Root, Header: header, Body: []byte(body)}); err != nil {
			t.Fatal(err)
		}
		all := strings.Join(c.DrainRecords(), "\n")
		plain := map[engine.Operation]int{engine.Update: 2, engine.Read: 1}[op] // in both records of a write
		if strings.Count(all, `"user":"in-plain"`) != plain || strings.Contains(all, "hidden") || strings.Contains(all, "agent-1") || strings.Contains(all, s.Root) ||
			strings.Count(all, `"x-trace":["trace-1"]`) != 2 || strings.Count(all, `"created_time":"2`) != 1 {
			t.Errorf("%s: recorded %s", op, all)
		}
	}
}

// Random requests with markers in all their values, tokens and answers: no
// marker and no token is in any record. (Names are not hashed: sys/capabilities
// answers with the paths it was asked about as names.)
func TestLessonNoSecretInTheAuditLog(t *testing.T) {
	race.SkipSlow(t)
	s, c := activetest.StartAudited(t)
	r := rand.New(rand.NewPCG(3, 4))
	var value func(deep int) any
	value = func(deep int) any {
		switch n := r.IntN(5); {
		case n == 0 && deep > 0:
			return map[string]any{"a": value(deep - 1), "b": value(deep - 1)}
		case n == 1 && deep > 0:
			return []any{value(deep - 1), value(deep - 1)}
		}
		return fmt.Sprintf("MARKER-%d", r.Uint32())
	}
	tokens := []string{s.Root, "hvs.MARKER-no-token"}
	paths := []string{"secret/data/a", "secret/data/b", "secret/metadata/a", "secret/config", "secret/delete/a", "sys/policy/p", "sys/policies/acl/q", "sys/mounts/m", "sys/auth/m",
		"sys/tools/hash", "sys/audit/x", "sys/audit-hash/c", "auth/token/lookup", "auth/token/revoke", "auth/token/renew", "auth/login/login", "sys/config/auditing/request-headers/x", "nowhere/x"}
	fields := []string{"data", "options", "policy", "token", "path", "paths", "type", "input", "config", "cas", "versions", "ttl", "custom_metadata", "max_versions", "accessor", "increment", "hmac"}
	for range 1500 {
		body := map[string]any{}
		for range r.IntN(5) {
			body[fields[r.IntN(len(fields))]] = value(3)
		}
		text, _ := json.Marshal(body)
		op := []engine.Operation{engine.Update, engine.Update, engine.Read, engine.List, engine.Delete, engine.Patch}[r.IntN(6)]
		resp, err := s.Serve(t.Context(), &gateway.Request{ID: "id", Operation: op, Path: paths[r.IntN(len(paths))], Token: tokens[r.IntN(len(tokens))], Body: text,
			Query: map[string][]string{fields[r.IntN(len(fields))]: {fmt.Sprint(value(0))}}, Header: http.Header{"X-Vault-Token": {s.Root}, "Authorization": {"Bearer " + s.Root}, "User-Agent": {"test"}}})
		if err == nil && resp.Auth != nil {
			tokens = append(tokens, resp.Auth.ClientToken)
		}
		if made, err := s.Do(s.Root, engine.Update, "auth/token/create", `{"ttl":"1h"}`); err != nil {
			t.Fatal(err)
		} else if r.IntN(50) == 0 {
			tokens = append(tokens, made.Auth.ClientToken, made.Auth.Token.Accessor)
		}
		for _, line := range c.DrainRecords() {
			for _, secret := range append(tokens[:len(tokens):len(tokens)], "MARKER") {
				if strings.Contains(line, secret) {
					t.Fatalf("%q is in %s", secret, line)
				}
			}
		}
	}
}

// The search for the UI: what a file device of this node holds, and a record of
// the search that does not hold it again.
func TestAuditSearch(t *testing.T) {
	s, c := activetest.StartAudited(t)
	s.Must(s.Root, engine.Update, "sys/audit/file", fmt.Sprintf(`{"type":"file","options":{"file_path":%q}}`, filepath.Join(t.TempDir(), "audit.log")))
	for range 3 {
		s.Must(s.Root, engine.Read, "secret/data/app/db", "")
	}
	s.Fails(engine.Denied, "", "", engine.Read, "secret/data/app/db", "")
	c.DrainRecords()
	found := func(query map[string][]string) map[string]any {
		t.Helper()
		resp, err := s.Serve(t.Context(), &gateway.Request{ID: "search", Operation: engine.Read, Path: "sys/internal/audit/search", Token: s.Root, Query: query})
		if err != nil {
			t.Fatal(err)
		}
		return activetest.Data(t, resp)
	}
	got := found(map[string][]string{"path_prefix": {"secret/"}, "type": {"response"}, "limit": {"2"}})
	if len(got["records"].([]any)) != 2 || got["next"] == "" || got["node_id"] != "node-1" || got["device"] != "file/" {
		t.Errorf("found %v", got)
	}
	got = found(map[string][]string{"path_prefix": {"secret/"}, "type": {"response"}, "cursor": {got["next"].(string)}})
	if len(got["records"].([]any)) != 2 || got["next"] != "" {
		t.Errorf("then %v", got)
	}
	if got := found(map[string][]string{"errors_only": {"true"}, "type": {"request"}, "from": {"1"}, "to": {"2100-01-01T00:00:00Z"}}); len(got["records"].([]any)) != 1 {
		t.Errorf("errors: %v", got)
	}
	for _, r := range records(t, c.DrainRecords()) {
		if r.Type == "response" && r.Request.Path == "sys/internal/audit/search" {
			if _, isNumber := r.Response.Data["records"].(float64); !isNumber {
				t.Errorf("the search's own record holds %v", r.Response.Data)
			}
		}
	}
	for _, bad := range []string{"from", "limit", "cursor", "device"} {
		_, err := s.Serve(t.Context(), &gateway.Request{Operation: engine.Read, Path: "sys/internal/audit/search", Token: s.Root, Query: map[string][]string{bad: {"-?-"}}})
		if engine.KindOf(err) != engine.Invalid {
			t.Errorf("%s: %v", bad, err)
		}
	}
}
