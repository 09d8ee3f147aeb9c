//go:build clients

package clients

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

// Manual and scheduled rotations emit database/rotate, without the password, and only to tokens that may see the role.
func TestRotationEvents(t *testing.T) {
	t.Parallel()
	s := startDev(t)
	root := s.client(t, "root")
	write := func(path string, body map[string]any) {
		t.Helper()
		must[*api.Secret](t)(root.Logical().Write(path, body))
	}
	pg := pgtest.StaticRole(t, "db", write)
	pg.Query(t, `CREATE ROLE hidden WITH LOGIN`)
	streams := map[string]*websocket.Conn{}
	for kind, policy := range map[string]string{
		"follow": `path "db/static-creds/app" { capabilities = ["read"] }
path "db/static-roles/hidden" { capabilities = ["read"] }`,
		"subscribe": `path "sys/events/subscribe/*" { capabilities = ["read"] }
path "db/rotate-role/app" { capabilities = ["subscribe"], subscribe_event_types = ["database/rotate"] }`,
	} {
		write("sys/policies/acl/"+kind, map[string]any{"policy": policy})
		token := must[*api.Secret](t)(root.Auth().Token().Create(&api.TokenCreateRequest{Policies: []string{kind}})).Auth.ClientToken
		conn, _, err := websocket.Dial(t.Context(), s.addr+"/v1/sys/events/"+kind+"/*?json=true", &websocket.DialOptions{HTTPHeader: http.Header{"X-Vault-Token": {token}}})
		if err != nil {
			t.Fatal(err)
		}
		defer conn.CloseNow()
		streams[kind] = conn
	}
	expect := func(cause string) {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for kind, conn := range streams {
			var e operatorEvent
			_, message, err := conn.Read(ctx)
			if err != nil || json.Unmarshal(message, &e) != nil {
				t.Fatalf("%s, %s rotation: %s, %v", kind, cause, message, err)
			}
			m := e.Data.Event.Metadata
			if e.Data.EventType != "database/rotate" || m["name"] != "app" || m["path"] != "db/rotate-role/app" || m["data_path"] != "db/static-creds/app" || m["modified"] != "true" {
				t.Errorf("%s, %s rotation: %s", kind, cause, message)
			}
			if password, _ := must[*api.Secret](t)(root.Logical().Read("db/static-creds/app")).Data["password"].(string); strings.Contains(string(message), password) {
				t.Error("the event holds the password")
			}
		}
	}
	// Events arrive in order, so those of the hidden role would come first.
	write("db/static-roles/hidden", map[string]any{"db_name": "pg", "username": "hidden", "rotation_period": "24h"})
	write("db/rotate-role/hidden", nil)
	write("db/rotate-role/app", nil)
	expect("manual")
	write("db/static-roles/app", map[string]any{"rotation_period": "5s"})
	expect("scheduled")
}
