package declare_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/cluster/declare"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/engine"
	"github.com/strongroom/strongroom/internal/engine/kubernetes"
	"github.com/strongroom/strongroom/internal/storage"
)

// awaiting is a plan of these requests, which the server s awaits.
func awaiting(s *activetest.Server, requests ...declare.Request) *declare.Plan {
	s.T.Helper()
	tx := storage.Begin(s.Store)
	if err := declare.Await(tx); err != nil {
		s.T.Fatal(err)
	}
	if err := tx.Commit(s.T.Context()); err != nil {
		s.T.Fatal(err)
	}
	plan := new(declare.Plan)
	for i, r := range requests {
		r.Stanza, r.Name, r.Operation = "base", fmt.Sprintf("r%d", i), "update"
		if err := plan.Add(r); err != nil {
			s.T.Fatal(err)
		}
	}
	return plan
}

func isFailure(err error) bool {
	_, ok := errors.AsType[*declare.Failure](err)
	return ok
}

// A declared rate limit counts the declared requests after it: they wait for it, and no
// permission to fail has one left out.
func TestDeclaredWithinDeclaredRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := activetest.Start(t)
		s.Must(s.Root, engine.Update, "sys/mounts/secret", `{"type":"kv"}`)
		requests := []declare.Request{{Path: "sys/quotas/rate-limit/all", Data: map[string]any{"rate": "1", "interval": "1s"}}}
		for i := range 5 {
			requests = append(requests, declare.Request{Path: fmt.Sprintf("secret/%d", i), Data: map[string]any{"k": "v"}, AllowFailure: i%2 == 0})
		}
		plan := awaiting(s, requests...)
		for tries := 0; ; tries++ {
			err := plan.Run(t.Context(), s.Store, s.Session, hclog.NewNullLogger())
			if err == nil {
				break
			}
			if isFailure(err) || tries > 20 {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		s.Must(s.Root, engine.Delete, "sys/quotas/rate-limit/all", "")
		for i := range 5 {
			time.Sleep(time.Second)
			s.Must(s.Root, engine.Read, fmt.Sprintf("secret/%d", i), "")
		}
	})
}

// No audit device records for a while: nothing of the declaration is served
// meanwhile, and nothing of it is given up.
func TestDeclaredWaitsForAudit(t *testing.T) {
	s, c := activetest.StartAudited(t)
	plan := awaiting(s, declare.Request{Path: "secret/data/a", Data: map[string]any{"data": map[string]any{"k": "v"}}, AllowFailure: true},
		declare.Request{Path: "secret/data/b", Data: map[string]any{"data": map[string]any{"k": "v"}}})
	c.RejectRecords(func(string) bool { return true })
	for range 2 {
		if err := plan.Run(t.Context(), s.Store, s.Session, hclog.NewNullLogger()); err == nil || isFailure(err) {
			t.Fatalf("without an audit device: %v", err)
		}
	}
	c.RejectRecords(nil)
	if err := plan.Run(t.Context(), s.Store, s.Session, hclog.NewNullLogger()); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"a", "b"} {
		d := activetest.Data(t, s.Must(s.Root, engine.Read, "secret/data/"+key, ""))
		if v := d["metadata"].(map[string]any)["version"]; v != 1.0 {
			t.Errorf("%s has version %v", key, v)
		}
	}
}

// The response is stored with the request's commit, before Kubernetes has issued the token.
func TestLaterRequestGetsNoEmptyToken(t *testing.T) {
	api := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"status":{"token":"issued"}}`) }))
	defer api.Close()
	s := activetest.StartWith(t, map[string]mount.Type{mount.SecretsKey("kubernetes"): {Factory: kubernetes.Factory}})
	s.Must(s.Root, engine.Update, "sys/mounts/secret", `{"type":"kv"}`)
	s.Must(s.Root, engine.Update, "sys/mounts/k", `{"type":"kubernetes"}`)
	s.Must(s.Root, engine.Update, "k/config", `{"kubernetes_host":"`+api.URL+`","service_account_jwt":"t"}`)
	s.Must(s.Root, engine.Update, "k/roles/r", `{"allowed_kubernetes_namespaces":"shop","service_account_name":"app"}`)
	token := map[string]any{"eval_source": "response", "eval_type": "string", "initialize_name": "base", "request_name": "r0",
		"field_selector": []any{"data", "service_account_token"}}
	plan := awaiting(s, declare.Request{Path: "k/creds/r", Token: s.Root}, declare.Request{Path: "secret/a", Data: map[string]any{"token": token}})
	if err := plan.Run(t.Context(), s.Store, s.Session, hclog.NewNullLogger()); !isFailure(err) || !strings.Contains(err.Error(), "a later request") {
		t.Fatalf("got %v, want a refusal", err)
	}
}
