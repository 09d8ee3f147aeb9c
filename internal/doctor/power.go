package doctor

import (
	"fmt"
	"slices"
	"strings"

	"github.com/strongroom/strongroom/internal/base/timing"
)

func (f Facts) checkPower(c *Check) {
	f.checkPods(c)
	f = f.withoutPodSymptoms()

	members := f.requireLocalFacts(c)
	f.checkSeals(c, members)
	for _, m := range members {
		f.checkFiles(c, m)
	}
	f.checkStorage(c, members)
	f.checkConfiguration(c, members)

	fix := f.commands().addAutoSeal(f.mayRestartEach())
	isPending := slices.ContainsFunc(members, func(m Member) bool { return m.Local.SealChange })
	_, isRefused := f.findSeal(Seal.isOwnCluster) // that finding has the next step
	if isPending && !isRefused {
		fix = applySeals
		c.add(Warning, "seal_change_pending", fix, "A change of seals is waiting for the key holders' approval")
	}
	if !f.Keys.Auto {
		c.add(Warning, "manual_unseal", fix, "A power cut needs a person, who unseals the nodes with %s", f.Keys.describeShares())
	}

	c.Summary = fmt.Sprintf("Every node can unseal itself, and verified its data files about %s ago.",
		timing.Describe(f.oldestVerification()))
	if slices.ContainsFunc(members, Member.needsTransit) {
		c.Summary += " That needs the transit server. Whether it comes back without this cluster was not checked."
	}
	if f.Namespace == "" {
		c.Summary += " Service units and their variables were not checked."
	} else {
		c.Summary += f.podSummary()
	}
}

func (m Member) needsTransit() bool {
	hasOtherSeal := slices.ContainsFunc(m.Local.Seals, func(s Seal) bool { return s.unseals() && !s.Transit })
	return !hasOtherSeal
}

func (f Facts) checkStorage(c *Check, members []Member) {
	var volatile []Member
	for _, m := range members {
		if m.Local.Volatile {
			volatile = append(volatile, m)
		}
		if m.Local.DataMissing {
			c.add(Critical, "storage_missing",
				saveSnapshot+"  # then look for its volume\n"+offerReplacement(f.mayReplaceUnsaved(m), "its data is gone for good"),
				"Node %s would not come back, because its data was deleted or unmounted", m.ID)
		}
	}

	if volatile != nil {
		c.add(Critical, "storage_volatile", saveSnapshot+"  # then move the storage to a disk",
			"The data of %s is in memory", nameNodes(volatile))
	}
}

func (f Facts) checkConfiguration(c *Check, members []Member) {
	var invalid, changed, invalidTLS sharedProblems
	for _, m := range members {
		if m.Local.ConfigInvalid {
			invalid.record("", m, Critical, "")
		}
		if len(m.Local.ConfigChanges) > 0 {
			changed.record(strings.Join(m.Local.ConfigChanges, ", "), m, Warning, "")
		}
		if m.Local.TLSError != "" {
			invalidTLS.record(m.Local.TLSError, m, Critical, "")
		}
	}

	cmd := f.commands()
	for _, p := range invalid {
		c.add(Critical, "config_invalid", p.fixEach(cmd.diagnose)+"  # shows what to correct",
			"The configuration, or a file that it names, no longer loads, so %s would not start", nameNodes(p.members))
	}
	for _, p := range changed {
		c.add(Warning, "config_changed", f.restartFirst(p.members),
			"The configuration of %s has changes that no start has tested (%s)", nameNodes(p.members), p.key)
	}
	for _, p := range invalidTLS {
		c.add(Critical, "tls_files_invalid", p.fixEach(cmd.replaceCertificate),
			"The TLS files no longer load, so %s would not start: %s", nameNodes(p.members), p.key)
	}
}

func (c commands) diagnose(m Member) string {
	return c.run(m, "vault operator diagnose -config="+c.forPlatform(m, "/tmp/storageconfig.hcl", "<CONFIG_FILE>"))
}

// restartFirst restarts only one of the members.
func (f Facts) restartFirst(members []Member) string {
	cmd, m := f.commands(), members[0]
	ok := f.mayRestart(m)
	restart := cmd.restart(ok, m) + "  # once it is unsealed, run the doctor again"
	switch {
	case f.Namespace == "" && !ok.isGranted:
		return cmd.diagnose(m) + "\n" + restart
	case f.Namespace != "" && !f.othersHaveQuorum(m, Member.isReady):
		return f.replaceNextPod(members) // says what to check instead
	}
	return restart
}
