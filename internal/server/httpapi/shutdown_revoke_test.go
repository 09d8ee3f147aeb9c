package httpapi_test

import (
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/cluster/node"
)

// The listeners wait only a few seconds for a response, so a revocation on a hung system must not wait longer.
func TestShutdownRespondsToWaitingRevocations(t *testing.T) {
	t.Parallel()
	accounts := activetest.NewAccounts()
	s := aloneWithKV(t, func(c *node.Config) { c.Session.Types["lender"] = accounts.MountType() })
	s.want(204, "", "POST", "sys/mounts/db", s.root, `{"type":"lender"}`)
	s.want(200, "", "GET", "db/creds/app", s.root, "")
	accounts.Fail(false, true)
	s.shutDown(func() { s.want(503, "shutting down", "PUT", "sys/leases/revoke-prefix/db", s.root, "") })
}
