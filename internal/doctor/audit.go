package doctor

import (
	"slices"
	"strings"
)

func (f Facts) checkAudit(c *Check) {
	enable := f.commands().enableAudit(f.AuditFile)
	if f.AuditFile == "" {
		enable = `printf '\naudit "file" "main" { file_path = "stdout" }\n' >> <CONFIG_FILE>  # on every node, then send it SIGHUP`
	}
	var without []string
	for _, m := range f.inspected(c) {
		works := slices.ContainsFunc(m.Local.Audit, func(d AuditDevice) bool { return d.Error == "" && !d.Unconfirmed })
		switch {
		case m.Sealed:
			c.addEffect("node_sealed", Unknown, "node_not_checked", f.commands().unseal(m, ""),
				"Node %s cannot test its audit devices while it is sealed", m.ID)
		case m.Data.Diverged:
			c.addEffect("data_mismatch", Unknown, "node_not_checked", rerun+"  # after you have replaced the node",
				"Node %s cannot test its audit devices while its data differs", m.ID)
		case !m.Local.AuditChecked:
			c.add(Unknown, "not_checked", rerun, "Node %s could not test its audit devices", m.ID)
		case len(m.Local.Audit) == 0:
			without = append(without, m.ID)
		}
		for _, d := range m.Local.Audit {
			severity := Critical
			if works {
				severity = Warning
			}
			if d.Error != "" {
				c.add(severity, "audit_failing", f.commands().logs(m), "The audit device %s fails on node %s: %s", d.Path, m.ID, d.Error)
			} else if !works {
				c.add(Unknown, "audit_unconfirmed", enable, "Node %s cannot tell whether the UDP records of the audit device %s arrive", m.ID, d.Path)
			}
		}
	}
	if without != nil {
		c.add(Warning, "audit_missing", enable, "Requests are not recorded, because there is no audit device on %s", strings.Join(without, ", "))
	}
	c.Summary = "Every node has a working audit device."
}
