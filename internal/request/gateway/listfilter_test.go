package gateway_test

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/request/gateway"
)

const filteredList = `{
  capabilities = ["list", "scan"]
  list_scan_response_keys_filter_path = "{{ .path | replace ` + "`/metadata/` `/data/`" + ` }}{{ .key }}"
}
`

func TestListFilter(t *testing.T) {
	for _, ns := range []string{"", "team/"} {
		s := activetest.Start(t)
		s.Must(s.Root, engine.Update, "sys/namespaces/team", "")
		s.Must(s.Root, engine.Update, ns+"sys/mounts/kv", `{"type":"kv-v2"}`)
		for _, name := range []string{"a", "b", "mine", "mine/x", "mine2", "other/x"} {
			s.Must(s.Root, engine.Update, ns+"kv/data/"+name, `{"data":{}}`)
		}
		// The second block for metadata/ has no filter, and must not remove the first one's.
		token := s.Grant("p", strings.ReplaceAll(`path "kv/metadata/*" `+filteredList+`path "kv/metadata/*" { capabilities = ["list"] }
  path "kv/data/mine*" { capabilities = ["read", "list"] }`, "kv/", ns+"kv/"))
		for _, c := range []struct {
			op                      engine.Operation
			path, query, body, want string
		}{
			{engine.List, "kv/metadata", "", "", `["mine","mine/","mine2"]`},
			{engine.Scan, "kv/metadata/", "", "", `["mine","mine/x","mine2"]`},
			{engine.List, "kv/metadata/", "limit=1", "", `["mine"]`},
			{engine.List, "kv/metadata/", "", `{"limit":1}`, `["mine"]`},
			{engine.List, "kv/metadata/", "limit=1&after=mine/&exclude_deleted=true", "", `["mine2"]`},
			{engine.List, "kv/metadata/other", "", "", ""},
		} {
			query, _ := url.ParseQuery(c.query)
			resp, err := s.Serve(t.Context(), &gateway.Request{Operation: c.op, Path: ns + c.path, Token: token, Query: query, Body: []byte(c.body)})
			var got []byte
			if err == nil {
				got, _ = json.Marshal(activetest.Data(t, resp)["keys"])
			}
			if string(got) != c.want || err != nil && err != engine.ErrNotFound {
				t.Errorf("%s%+v: got %s, %v", ns, c, got, err)
			}
		}
	}
}

func TestListFilterCoversTheWholeResponse(t *testing.T) {
	s := activetest.Start(t)
	for _, name := range []string{"shown", "hidden"} {
		s.Must(s.Root, engine.Update, "sys/namespaces/"+name, "")
		s.Grant(name, `path "a" { capabilities = ["read"] }`)
	}
	token := s.Grant("p", `path "sys/*" `+filteredList+`path "sys/+/shown/" { capabilities = ["list"] }
  path "sys/namespaces/hidden/" { capabilities = ["deny"] }
  path "sys/policy/shown" { capabilities = ["read"] }`)
	for _, path := range []string{"sys/namespaces", "sys/policy"} { // with key_info, and with a copy of the keys
		got, _ := json.Marshal(s.Must(token, engine.List, path, "").Data)
		if strings.Contains(string(got), "hidden") || strings.Count(string(got), "shown") < 2 {
			t.Errorf("%s: %s", path, got)
		}
	}
}
