//go:build integration

// Package terraform holds the server to what Terraform's provider for Vault expects. The configurations of this folder have one of every resource and data
// source that Strongroom serves. `make terraform` applies, changes, imports and destroys them with a real Terraform, and records the requests;
// `go test` replays these.
package terraform

import (
	"testing"
	"time"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
)

type server struct {
	addr, token string
	client      *api.Client
	database    *pgtest.Cluster
}

// start starts a server, and the PostgreSQL of database.tf.
func start(t *testing.T) *server {
	t.Helper()
	database := pgtest.New(t)
	database.Query(t, `CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'word'; CREATE ROLE own LOGIN PASSWORD 'theirs'`)
	c := cluster.NewWith(t, cluster.Options{Nodes: 1, Config: "unsafe_allow_api_audit_creation = true"})
	if err := c.Ready(t.Context()); err != nil {
		t.Fatal(err)
	}
	client, err := c.Nodes[0].Client(c.Keys.Root)
	if err != nil {
		t.Fatal(err)
	}
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(50 * time.Millisecond) { // autopilot looks around first
		if _, err = client.Sys().RaftAutopilotState(); err == nil {
			return &server{c.Nodes[0].Addr, c.Keys.Root, client, database}
		}
		if time.Now().After(deadline) {
			t.Fatal(err)
		}
	}
}
