//go:build clients

// Package terraform holds the server to what Terraform's provider for Vault expects. The configurations of this folder have one of every resource and data
// source that Strongroom serves. `make terraform` applies, changes, imports and destroys them with a real Terraform, and records the requests;
// `make test-clients` replays them.
package terraform

import (
	"testing"

	"github.com/hashicorp/vault/api"

	"github.com/strongroom/strongroom/test/helpers/cluster"
	"github.com/strongroom/strongroom/test/helpers/pgtest"
	"github.com/strongroom/strongroom/test/helpers/poll"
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
	poll.Within(t, poll.Timeout, func() error { // autopilot has no state at first
		_, err := client.Sys().RaftAutopilotState()
		return err
	})
	return &server{c.Nodes[0].Addr, c.Keys.Root, client, database}
}
