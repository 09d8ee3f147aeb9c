//go:build integration

package lifecycle

import (
	"fmt"
	"slices"
)

// migrateSeal follows "Migrate a single seal" in docs/operations/auto-unseal.md, from shamir to a static key or back.
func migrateSeal(o *owner, c *choice) {
	if o.keys.shares == nil {
		replaceShares(o)
		checkSameData(o) // the standbys now know the shares
	}

	if old := o.keys.seals[0]; old.kind == "static" {
		old.disabled = true
		o.keys.oldSeal = &old
		o.keys.replaceSeal(0, seal{kind: "shamir", name: "shamir"})
	} else {
		o.keys.replaceSeal(0, seal{kind: "static", name: "static", keyID: o.next()})
	}
	o.logf("    to %s", o.keys.seals[0].name)

	migrating := o.nodes
	if len(o.nodes) > 1 {
		migrating = o.without(o.active)
	}
	for _, m := range migrating {
		m.stop()
		o.startAll()
		o.site.await("invariant 1: the owner's keys must unseal "+m.name+" with -migrate", func() error { return unsealToMigrate(o, m) })
	}

	remaining := o.without(migrating...) // still unsealed, so it can win any election
	o.site.await("the seal migration must complete, and a node with the new seal must serve", func() error {
		if slices.ContainsFunc(remaining, (*machine).isActive) {
			if err := o.call("PUT", "sys/step-down", nil, nil); err != nil {
				return err
			}
		}
		if err := checkMigrated(migrating); err != nil {
			return err
		}
		return o.findActiveAmong(migrating)
	})
	backUpNewKeys(o, c)

	o.restart(remaining...)
	o.keys.oldSeal = nil
}

// unsealToMigrate omits -migrate if an early election has let another node complete the migration.
func unsealToMigrate(o *owner, m *machine) error {
	st, err := m.status()
	if err != nil {
		return err
	}
	if !st.Migration {
		return m.unseal(o.keys.manualShares())
	}

	for _, share := range o.keys.shares {
		if err := m.call("", "PUT", "sys/unseal", object{"key": share, "migrate": true}, &st); err != nil {
			return err
		}
		if !st.Sealed {
			return nil
		}
	}
	return fmt.Errorf("%s is sealed: %+v", m, st)
}

func checkMigrated(nodes []*machine) error {
	for _, m := range nodes {
		st, err := m.status()
		if err != nil {
			return err
		}
		if st.Migration {
			return fmt.Errorf("%s is still migrating", m)
		}
	}
	return nil
}
