package doctor

import (
	"fmt"
	"slices"
	"strings"
)

func (s Seal) unseals() bool { return s.Enrolled && s.Status == OK }

func (k Keys) shares() string {
	if k.Shares == 1 {
		return "the key share"
	}
	return fmt.Sprintf("%d of the %d key shares", k.Threshold, k.Shares)
}

// findSeal returns a matching seal of any member. A seal that leads to this cluster is healthy on none of them.
func (f Facts) findSeal(matches func(Seal) bool) (Seal, bool) {
	return f.findReportedSeal(func(s Seal) bool {
		if f.leadsToOwnCluster(s) {
			s.Status = Critical
		}
		return matches(s)
	})
}

func (f Facts) findReportedSeal(matches func(Seal) bool) (Seal, bool) {
	for _, m := range f.Members {
		if m.Local != nil {
			if i := slices.IndexFunc(m.Local.Seals, matches); i >= 0 {
				return m.Local.Seals[i], true
			}
		}
	}
	return Seal{}, false
}

// withoutSeal is the severity of having found no working seal.
func (f Facts) withoutSeal() Status {
	if _, checking := f.findSeal(func(s Seal) bool { return s.Status == Unknown }); checking {
		return Unknown
	}
	return Critical
}

func (f Facts) checkPower(c *Check) {
	f.checkPods(c)
	f = f.withoutPodSymptoms()

	cmd, pending := f.commands(), false
	members := f.inspected(c)
	f.checkSeals(c, members)

	for _, m := range members {
		pending = pending || m.Local.SealChange
		f.checkFiles(c, m)
		if m.Local.Volatile {
			c.add(Critical, "storage_volatile", "vault operator raft snapshot save backup.snap  # then move the storage to a disk",
				"Node %s keeps its data in memory", m.ID)
		}
		if m.Local.DataMissing {
			c.add(Critical, "storage_missing", "vault operator raft snapshot save backup.snap  # then replace the node: docs/operations/nodes.md",
				"Node %s would not come back, because its data was deleted or unmounted", m.ID)
		}
		diagnose := cmd.run(m, "vault operator diagnose -config=<CONFIG_FILE>")
		if m.Local.ConfigInvalid {
			c.add(Critical, "config_invalid", diagnose+"  # shows what to correct", "Node %s would not start, because its configuration, or a file that it names, no longer loads", m.ID)
		}
		if changes := m.Local.ConfigChanges; len(changes) > 0 {
			c.add(Warning, "config_changed", cmd.choose(m, "kubectl delete pod -n {ns} {node}", diagnose+"\nssh {node} sudo systemctl restart strongroom")+"  # one node at a time",
				"Node %s has configuration changes that no start has tested (%s)", m.ID, strings.Join(changes, ", "))
		}
		if m.Local.TLSError != "" {
			c.add(Critical, "tls_files_invalid", cmd.replaceCertificate(m), "Node %s would not start: %s", m.ID, m.Local.TLSError)
		}
	}

	if _, found := f.findSeal(Seal.isOwnCluster); found {
		pending = false // that finding has the next step
	}

	fix := cmd.addAutoSeal()
	if pending {
		fix = applySeals
		c.add(Warning, "seal_change_pending", fix, "A change of seals is waiting for the key holders' approval")
	}
	if !f.Keys.Auto {
		c.add(Warning, "manual_unseal", fix, "A power cut needs a person, who unseals the nodes with %s", f.Keys.shares())
	}
	c.Summary = fmt.Sprintf("Every node can unseal itself, and verified its data files about %s ago.", duration(f.oldestVerification()))
	c.Summary += f.podSummary()
	if f.Namespace == "" {
		c.Summary += " Service units and their variables were not checked."
	}
}
