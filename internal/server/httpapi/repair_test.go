package httpapi_test

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/strongroom/strongroom/internal/cluster/active/activetest"
	"github.com/strongroom/strongroom/internal/cluster/node"
	"github.com/strongroom/strongroom/internal/core/lease"
	"github.com/strongroom/strongroom/internal/core/mount"
	"github.com/strongroom/strongroom/internal/core/namespace"
	"github.com/strongroom/strongroom/internal/storage"
	"github.com/strongroom/strongroom/test/helpers/poll"
)

// leasingNode is an active node whose engine "lender" leases users of a fake database.
type leasingNode struct {
	*peer
	shares []string
	root   string
}

func withLender(accounts *activetest.Accounts) func(*node.Config) {
	return func(c *node.Config) { c.Session.Types["lender"] = accounts.MountType() }
}

func startLeasingNode(t *testing.T, accounts *activetest.Accounts) leasingNode {
	n := leasingNode{peer: cluster(t, 1, withLender(accounts), quickElection)[0]}
	n.shares, n.root = n.initialize()
	n.unseal(n.shares)
	poll.Until(t, "an active node", func() bool { return n.node.State().Active })
	return n
}

// awaitRepairs waits until the node has all system mounts, and has revoked all leases.
func (n leasingNode) awaitRepairs(accounts *activetest.Accounts) {
	n.t.Helper()
	poll.Until(n.t, "the identity mount", func() bool {
		code, body := n.call("GET", "sys/mounts", n.root, "")
		return code == 200 && strings.Contains(body, `"identity/"`)
	})
	poll.Until(n.t, "the revocation of the postponed leases", func() bool { return len(accounts.ExistingUsers()) == 0 })
}

// leaseUser enables the engine in a namespace, and returns the ID of a lease there.
func (n leasingNode) leaseUser(prefix, ttl string) string {
	n.t.Helper()
	n.call("POST", prefix+"sys/mounts/db", n.root, `{"type":"lender"}`) // it may exist

	var leased struct {
		ID string `json:"lease_id"`
	}
	body := n.want(200, "lease_id", "POST", prefix+"db/creds/app", n.root, `{"ttl":"`+ttl+`"}`)
	if err := json.Unmarshal([]byte(body), &leased); err != nil {
		n.t.Fatal(err)
	}
	return leased.ID
}

// awaitBackgroundJobs waits until a lease expires, by when the background repairs have run.
func (n leasingNode) awaitBackgroundJobs(accounts *activetest.Accounts) {
	n.t.Helper()
	before := len(accounts.ExistingUsers())
	n.leaseUser("", "2s")
	poll.Until(n.t, "the expiry of a lease", func() bool { return len(accounts.ExistingUsers()) == before })
}

// storeOldData removes the identity mount, and stores two irrevocable leases whose next attempt is beyond the longest backoff.
func (n leasingNode) storeOldData(accounts *activetest.Accounts) {
	n.t.Helper()
	n.want(200, "", "POST", "sys/namespaces/team", n.root, "")
	ids := []string{n.leaseUser("", "1h"), n.leaseUser("team/", "1h")}
	n.awaitBackgroundJobs(accounts)

	ctx := n.t.Context()
	err := storage.Transact(ctx, n.node.Member().Barrier, func(tx *storage.Tx) error {
		for _, id := range ids {
			ns := lease.Namespace(id)
			l, _, err := lease.Open(ns).Get(ctx, tx, id)
			if err != nil {
				return err
			}

			l.Expires = time.Now().Unix()
			l.Tries = lease.MaxTries
			tx.Put("ns/"+ns+"/lease/irrevocable/"+id, nil)
			if err := storage.PutJSON(tx, "ns/"+ns+"/lease/id/"+id, l); err != nil {
				return err
			}
		}

		table, err := mount.Load(ctx, tx, namespace.RootID)
		if err != nil {
			return err
		}
		table.Entries = slices.DeleteFunc(table.Entries, func(e mount.Entry) bool { return e.Path == "identity/" })
		return table.Save(tx, namespace.RootID)
	})
	if err != nil {
		n.t.Fatal(err)
	}
}

// exportTo imports an export of n into another node, and stops n.
func (n leasingNode) exportTo(other leasingNode, fields ...string) {
	n.t.Helper()
	code, _, export := n.send("POST", "sys/storage/export", n.root, strings.NewReader(`{"unencrypted":true}`))
	if code != 200 {
		n.t.Fatalf("export: %d %s", code, export)
	}
	n.stop()

	if code, body := other.importExport(other.root, "false", export, fields...); code != 200 {
		n.t.Fatalf("import: %d %s", code, body)
	}
}

func TestOldDataIsRepaired(t *testing.T) {
	t.Parallel()

	// Each event returns the node that now has the data of old.
	events := map[string]func(t *testing.T, old leasingNode, accounts *activetest.Accounts) leasingNode{
		"unseal": func(_ *testing.T, old leasingNode, _ *activetest.Accounts) leasingNode {
			old.stop()
			old.start()
			old.unseal(old.shares)
			return old
		},
		"rollback": func(_ *testing.T, old leasingNode, _ *activetest.Accounts) leasingNode {
			old.restore(204, "", "snapshot", old.root, old.save(old.root))
			return old
		},
		"restore on a new server": func(t *testing.T, old leasingNode, accounts *activetest.Accounts) leasingNode {
			snapshot := old.save(old.root)
			old.stop()

			restored := leasingNode{cluster(t, 1, withLender(accounts), quickElection)[0], old.shares, old.root}
			restored.restore(200, "", "snapshot", "", snapshot)
			restored.unseal(old.shares)
			return restored
		},
		"import": func(t *testing.T, old leasingNode, accounts *activetest.Accounts) leasingNode {
			empty := startLeasingNode(t, accounts)
			old.exportTo(empty)
			return empty
		},
		"import into a namespace": func(t *testing.T, old leasingNode, accounts *activetest.Accounts) leasingNode {
			empty := startLeasingNode(t, accounts)
			empty.want(200, "", "POST", "sys/namespaces/org", empty.root, "")
			empty.awaitBackgroundJobs(accounts)
			old.exportTo(empty, "namespace=org")
			return empty
		},
	}

	for name, event := range events {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			accounts := activetest.NewAccounts()
			old := startLeasingNode(t, accounts)
			old.storeOldData(accounts)

			event(t, old, accounts).awaitRepairs(accounts)
		})
	}
}
