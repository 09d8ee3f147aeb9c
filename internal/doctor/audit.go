package doctor

import (
	"fmt"
	"slices"
	"strings"
)

func (f Facts) checkAudit(c *Check) {
	var unaudited []string
	for _, m := range f.requireLocalFacts(c) {
		switch {
		case m.Sealed:
			c.addEffect("node_sealed", Unknown, "node_not_checked", f.commands().unseal(m, ""),
				"Node %s cannot test its audit devices while it is sealed", m.ID)
		case m.Data.Diverged:
			c.addEffect("data_mismatch", Unknown, "node_not_checked", rerun+"  # after you have replaced the node",
				"Node %s cannot test its audit devices while its data differs", m.ID)
		case !m.Local.AuditChecked && m.hasStorageFault():
			c.addEffect(m.defectCause(), Unknown, "not_checked", rerun, "Node %s cannot test its audit devices during a storage fault", m.ID)
		case !m.Local.AuditChecked:
			c.add(Unknown, "not_checked", rerun, "Node %s could not test its audit devices", m.ID)
		case len(m.Local.Audit) == 0:
			unaudited = append(unaudited, m.ID)
		}
	}

	f.checkAuditDevices(c)

	if unaudited != nil {
		reason := "there is no audit device"
		if f.discardsAudit() {
			reason = "no audit device keeps its records"
		}
		c.add(Warning, "audit_missing", f.adviseAudit(),
			"Requests are not recorded, because %s on %s", reason, strings.Join(unaudited, ", "))
	}
	c.Summary = "Every node can write to an audit device."
}

func (d AuditDevice) fails() bool { return d.Error != "" }
func (d AuditDevice) works() bool { return !d.fails() && !d.Unconfirmed }

// checkAuditDevices adds at most one finding of each kind for a device, however many nodes have it.
func (f Facts) checkAuditDevices(c *Check) {
	var failing, unconfirmed sharedProblems
	for _, m := range f.Members {
		if m.Local == nil {
			continue
		}

		anyWorks := slices.ContainsFunc(m.Local.Audit, AuditDevice.works)
		anyFails := slices.ContainsFunc(m.Local.Audit, AuditDevice.fails)
		for _, d := range m.Local.Audit {
			switch {
			case d.fails() && anyWorks:
				failing.record(d.Path, m, Warning, d.Error)
			case d.fails():
				failing.record(d.Path, m, Critical, d.Error)
			case !anyWorks && !anyFails: // all of the node's devices are unconfirmed
				unconfirmed.record(d.Path, m, Unknown, "")
			}
		}
	}

	for _, p := range failing {
		cause := "disk_space"
		if slices.ContainsFunc(p.members, func(m Member) bool { return !m.auditOnlyLacksSpace() }) {
			cause = ""
		}
		c.addEffect(cause, p.severity, "audit_failing", p.fixEach(f.commands().logs),
			"The audit device %s fails on %s: %s", p.key, nameNodes(p.members), strings.Join(p.details, "; "))
	}
	for _, p := range unconfirmed {
		c.add(Unknown, "audit_unconfirmed", f.adviseAudit(),
			"The audit device %s uses UDP, so %s cannot tell whether its records arrive", p.key, nameNodes(p.members))
	}
}

// auditOnlyLacksSpace reports whether a full disk explains all of the member's audit errors.
func (m Member) auditOnlyLacksSpace() bool {
	hasOtherError := func(d AuditDevice) bool { return d.fails() && !d.DiskFull }
	return m.hasFullDisk() && !slices.ContainsFunc(m.Local.Audit, hasOtherError)
}

func (f Facts) discardsAudit() bool {
	return slices.ContainsFunc(f.Members, func(m Member) bool { return m.Local != nil && len(m.Local.AuditDiscards) > 0 })
}

// adviseAudit returns the fix that adds a file device.
func (f Facts) adviseAudit() string {
	switch cmd := f.commands(); {
	case f.AuditFile != "":
		return cmd.enableAudit(f.unusedAuditPath("file"), f.AuditFile)
	case f.discardsAudit(): // stdout may be what discards the records
		return cmd.declareAudit(f.unusedAuditPath("main"), "<AUDIT_FILE>")
	default:
		return cmd.declareAudit(f.unusedAuditPath("main"), "stdout")
	}
}

// unusedAuditPath returns name, with a number if any node has a device at or below that path.
func (f Facts) unusedAuditPath(name string) string {
	var used []string
	for _, m := range f.Members {
		if m.Local == nil {
			continue
		}

		used = append(used, m.Local.AuditDiscards...)
		for _, d := range m.Local.Audit {
			used = append(used, d.Path)
		}
	}

	path := name
	conflicts := func(other string) bool { return strings.HasPrefix(other, path+"/") }
	for n := 2; slices.ContainsFunc(used, conflicts); n++ {
		path = fmt.Sprintf("%s-%d", name, n)
	}
	return path
}
