//go:build integration

package lifecycle

import (
	"errors"
	"net/http"
	"sync"
	"syscall"

	"github.com/strongroom/strongroom/test/helpers/former"
)

// stepDown returns when another node is active, if there is one.
func stepDown(o *owner, _ *choice) {
	old := o.active
	o.site.await("another node must take over from "+old.name, func() error {
		if old.isActive() {
			if err := old.call(o.token, "PUT", "sys/step-down", nil, nil); err != nil {
				return err
			}
		}

		o.settle()
		if o.active == old && len(o.nodes) > 1 {
			return errors.New("it is still active")
		}
		return nil
	})
}

// sealActiveNode unseals the node again with the owner's shares, or restarts it.
func sealActiveNode(o *owner, c *choice) {
	var sealed *machine
	o.site.await("seal the active node", func() error {
		for _, m := range o.nodes {
			if st, _ := m.status(); st.Sealed {
				sealed = m
				return nil
			}
		}

		if err := o.findActive(); err != nil {
			return err
		}
		return errors.Join(o.call("PUT", "sys/seal", nil, nil), errors.New("no node is sealed"))
	})
	o.logf("    %s", sealed)

	if others := o.without(sealed); len(others) > 0 { // a sealed node still votes
		o.awaitActive("an unsealed node must take over", others)
		writeSecret(o, o.current())
	}
	if _, err := readSecret(sealed, o.token); !hasStatus(err, http.StatusServiceUnavailable) {
		o.t.Fatalf("%s is sealed, so it must refuse a read with status 503: %v", sealed, err)
	}

	restarts := c.flip()
	if obeys := c.flip(); obeys {
		obey(o)
	}
	if restarts || o.keys.shares == nil {
		o.restart(sealed)
		return
	}
	o.site.await("invariant 1: the owner's keys must unseal "+sealed.name, func() error { return sealed.unseal(o.keys.shares) })
}

// stopCluster shuts all nodes down cleanly, at once or in turn. The last ones have no quorum by then.
func stopCluster(o *owner, c *choice) {
	atOnce := c.flip()
	last := o.pickNode(c)
	o.logf("    at once: %t, %s last, while %s is active", atOnce, last, o.active)
	writeSecret(o, o.current())

	var wg sync.WaitGroup
	errs := make([]error, len(o.nodes))
	for i, m := range append(o.without(last), last) {
		process := m.process
		m.process = nil
		wg.Go(func() { errs[i] = process.Stop() })
		if !atOnce {
			wg.Wait()
		}
	}
	wg.Wait()
	o.site.must(errors.Join(errs...))

	o.startAll()
}

// downgradeAndUpgrade follows docs/operations/upgrade.md to the last release and back. It may turn back half way.
// Other actions do not run in between, because they would find that release's known faults.
func downgradeAndUpgrade(o *owner, c *choice) {
	backsUp, election := c.flip(), c.flip()
	nodes := o.standbysFirst()
	if turnsBack := c.flip(); turnsBack {
		nodes = nodes[:1+c.of(len(nodes))]
	}

	o.logf("    downgrade %v", nodes)
	installBinary(o, former.Release(o.t, former.Commit), nodes)
	if election {
		stepDown(o, nil)
	}
	revokeToken(o)
	checkUnchanged(o) // a later rollback may use this snapshot
	if backsUp {
		backUpAll(o)
		startClient(o)
	}

	o.logf("    upgrade")
	installBinary(o, o.site.binary, o.standbysFirst())
}

func installBinary(o *owner, binary string, nodes []*machine) {
	for _, m := range nodes {
		if m.binary == binary {
			continue
		}

		m.binary = binary
		o.restart(m)
		checkSameData(o)
		writeSecret(o, o.current())
	}
}

const cutOffAction = "cut a node off"

// cutOff shows the owner both sides of a partition in turn. To its peers, a paused server looks like one that is cut off.
func cutOff(o *owner, c *choice) {
	m := o.pickNode(c)
	o.logf("    %s, while %s is active", m, o.active)
	writeSecret(o, o.current())

	for _, hidden := range [][]*machine{{m}, o.without(m)} {
		for _, h := range hidden {
			o.site.must(h.process.Pause())
			h.isCutOff = true
		}
		if visible := o.without(hidden...); len(visible) >= o.quorum() {
			o.awaitActive("the majority must serve", visible)
		}

		obey(o)

		for _, h := range hidden {
			o.site.must(h.process.Signal(syscall.SIGCONT))
			h.isCutOff = false
		}
		o.settle()
	}
	obeyUntilOK(o)
}
