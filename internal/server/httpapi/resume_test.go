package httpapi_test

import (
	"sync"
	"testing"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

func TestRevocationDuringFailover(t *testing.T) {
	t.Parallel()
	stepDown := func(p *peer, root string) { p.want(204, "", "PUT", "sys/step-down", root, "") }
	seal := func(p *peer, root string) { p.want(204, "", "PUT", "sys/seal", root, "") }
	shutDown := func(p *peer, _ string) { p.shutDown(func() {}) }
	for name, c := range map[string]struct {
		action    string
		interrupt func(*peer, string)
		direct    bool
		code      int
		text      string
	}{
		"step-down":        {"revoke-prefix", stepDown, false, 204, ""},
		"direct step-down": {"revoke-prefix", stepDown, true, 204, ""},
		"seal":             {"revoke-force", seal, false, 200, "Before a failover"},
		"shutdown":         {"revoke-prefix", shutDown, false, 204, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			// The first active node's system hangs, and that of the others works.
			systems := map[string]*activetest.Accounts{}
			peers, _, root := three(t, func(c *node.Config) {
				systems[c.NodeID] = activetest.NewAccounts()
				c.Session.Types["lender"] = systems[c.NodeID].MountType()
			})
			leader, via := standby(t, peers)
			if c.direct {
				via = leader
			}
			hung := systems[leader.config.NodeID]
			leader.want(204, "", "POST", "sys/mounts/db", root, `{"type":"lender"}`)
			leader.want(200, "", "GET", "db/creds/app", root, "")
			hung.Fail(false, true)
			var request sync.WaitGroup
			request.Go(func() { via.want(c.code, c.text, "PUT", "sys/leases/"+c.action+"/db", root, "") })
			poll.Until(t, "the revocation has begun", func() bool { return hung.RevokeAttempts("app-001") > 0 })
			c.interrupt(leader, root)
			request.Wait()
			via.want(404, "", "LIST", "sys/leases/lookup/db/creds/app", root, "")
		})
	}
}

func TestRevocationWithoutSuccessor(t *testing.T) {
	t.Parallel()
	accounts := activetest.NewAccounts()
	peers, _, root := three(t, func(c *node.Config) { c.Session.Types["lender"] = accounts.MountType() })
	leader, via := standby(t, peers)
	leader.want(204, "", "POST", "sys/mounts/db", root, `{"type":"lender"}`)
	leader.want(200, "", "GET", "db/creds/app", root, "")
	accounts.Fail(false, true)
	var request sync.WaitGroup
	request.Go(func() { via.want(503, "0 of 1 lease;", "PUT", "sys/leases/revoke-prefix/db", root, "") })
	poll.Until(t, "the revocation has begun", func() bool { return accounts.RevokeAttempts("app-001") > 0 })
	leader.node.Session().StopRevoking() // as in a shutdown that cannot transfer leadership
	request.Wait()
}

func TestRevocationAfterLostResponse(t *testing.T) {
	t.Parallel()
	peers, _, root := three(t)
	leader, via := standby(t, peers)
	poll.Until(t, "the standby knows the token", func() bool { s := via.node.Reader(); return s != nil && s.Knows(t.Context(), root) })
	leader.cut.Store(true)
	via.want(200, "may have removed leases", "PUT", "sys/leases/revoke-force/db", root, "")
}
