package doctor

import (
	"fmt"
	"slices"

	"github.com/strongroom/strongroom/internal/observe/health"
)

func (f Facts) checkNodes(c *Check) {
	voters := f.voters()
	var ready, intendedVoters int
	for _, m := range f.Members {
		if m.Voter || m.WantsVote {
			intendedVoters++
		}
		if m.Voter && m.isReady() {
			ready++
		}
	}

	majority := voters/2 + 1
	tolerance := ready - majority // how many more voters can fail
	quorumText := fmt.Sprintf("%d of %d voters are ready", ready, voters)
	if tolerance < 0 && slices.ContainsFunc(f.Members, Member.hasStorageFault) {
		quorumText += ", and requests may already fail"
	} else if tolerance < 1 {
		quorumText += ", and another failure may stop the cluster"
	}

	f.checkData(c)
	for _, m := range f.Members {
		severity := Warning
		if m.Voter && tolerance < 1 {
			severity = Critical
		}
		f.checkMember(c, m, severity, quorumText)
	}

	c.Summary = fmt.Sprintf("All %d nodes are unsealed and caught up, so %d can fail without losing the quorum. %s",
		len(f.Members), tolerance, f.describeComparison())
	if intendedVoters < 3 {
		c.add(Warning, "too_few_nodes", f.adviseMoreNodes(), "The cluster has only %s, so losing a node stops it", plural(voters, "voter"))
	}
	if voters >= 3 {
		f.checkMachines(c, voters)
	}
}

func (m Member) isReady() bool {
	isUp := m.Responds && !m.Sealed
	hasOtherData := m.Data.Diverged || m.Data.Forked
	return isUp && m.Autopilot != Warning && m.defect() == "" && !hasOtherData
}

func (f Facts) adviseMoreNodes() string {
	if f.active().Address == "" {
		return saveSnapshot + "  # then restore it to a cluster with raft storage: docs/operations/backup.md"
	}

	return f.commands().forPlatform(Member{},
		helmUpgrade+"--set server.ha.replicas=3  # on a single machine, set 1\n"+
			"kubectl get pods -n {ns}  # a pending pod needs another machine, and a sealed one needs unsealing",
		"vault operator raft join -address=<NEW_NODE_ADDRESS> "+quote(f.active().APIAddr))
}

func (f Facts) checkMember(c *Check, m Member, severity Status, quorumText string) {
	cmd := f.commands()
	switch {
	case m.Outdated:
		c.add(severity, "version_mismatch", f.upgrade(m), "Node %s is refused until you upgrade it, so %s", m.ID, quorumText)
		return
	case !m.Responds:
		c.add(severity, "node_unreachable", f.adviseUnreachable(m), "Node %s is unreachable at %s, so %s", m.ID, m.Address, quorumText)
		return
	case m.Fault.IsVolumeDown():
		c.add(Critical, "volume_unwritable", cmd.remount(f.mayRemount(m), m),
			"On node %s, %s, so %s. It reports: %s", m.ID, m.Fault.Kind.Problem(), quorumText, m.Fault.Message)
		return
	case m.Sealed:
		c.add(severity, "node_sealed", cmd.unseal(m, ""), "Node %s is sealed, so %s", m.ID, quorumText)
	case m.hasStorageFault():
		c.addEffect(m.defectCause(), severity, "node_not_ready", cmd.logs(m),
			"Node %s has a storage fault, so %s. It reports: %s", m.ID, quorumText, m.Fault.Message)
	case m.defect() != "":
		c.addEffect(m.defectCause(), severity, "node_not_ready", cmd.logs(m), "Node %s %s, so %s", m.ID, m.defect(), quorumText)
	case m.Data.Forked: // data_mismatch says why it does not catch up
	case m.Autopilot == Warning:
		c.add(severity, "node_behind", cmd.logs(m), "Node %s has not caught up with the leader, so %s", m.ID, quorumText)
	case !m.Voter && m.WantsVote:
		c.add(Warning, "node_not_voter", "vault operator raft autopilot state", "Node %s is not a voter yet", m.ID)
	case m.Autopilot != OK:
		c.add(Unknown, "not_checked", rerun, "Autopilot has not checked node %s yet", m.ID)
	}

	switch active := f.active(); {
	case m.Local == nil:
		c.add(Unknown, "node_not_checked", cmd.logs(m), "Node %s runs, but did not send the results of its own checks", m.ID)
	case m.Version != active.Version:
		c.add(Warning, "version_mismatch", cmd.upgrade(f.mayRestartEach(), Member{}),
			"Node %s runs version %s, but node %s runs %s", m.ID, m.Version, active.ID, active.Version)
	}

	if m.Local == nil {
		return
	}
	if m.Local.AddressWarning != "" {
		c.add(Warning, "node_address", "vault operator raft list-peers", "Node %s reports: %s", m.ID, m.Local.AddressWarning)
	}

	for _, other := range f.Members {
		isReported := other.ID < m.ID && other.cannotReach(m) // a mutual failure is reported once, for the lower ID
		if m.cannotReach(other) && !isReported {
			c.add(Critical, "node_partitioned", cmd.logs(m),
				"Node %s cannot reach node %s at %s, so an election may fail", m.ID, other.ID, other.Address)
		}
	}
}

func (m Member) cannotReach(other Member) bool {
	return other.Responds && m.Local != nil && slices.Contains(m.Local.Unreachable, other.ID)
}

func (m Member) hasStorageFault() bool { return m.Fault.IsStorage() }

func (m Member) hasFullDisk() bool {
	return slices.ContainsFunc(m.Local.Disks, func(d Reading) bool { return d.Status == Critical })
}

// defect says why a running member could not take over, or is "".
func (m Member) defect() string {
	switch l := m.Local; {
	case m.hasStorageFault():
		return "has a storage fault"
	case l == nil:
		return ""
	case l.DataMissing:
		return "has lost its data directory"
	case len(l.Audit) > 0 && !slices.ContainsFunc(l.Audit, func(d AuditDevice) bool { return d.Error == "" }):
		return "cannot serve without a working audit device"
	}
	return ""
}

// defectCause returns the code under which another check reports the member's defect, or "".
// A low disk may not be the reason for a storage fault, so it explains only a fault of that kind.
func (m Member) defectCause() string {
	l := m.Local
	switch {
	case m.Fault.HasKind(health.DataDiverged, health.DataForked):
		return "data_mismatch"
	case l == nil:
		return ""
	case l.DataMissing:
		return "storage_missing"
	case !m.hasStorageFault(): // the only other defect is that all audit devices fail
		if m.auditOnlyLacksSpace() {
			return "disk_space"
		}
		return "audit_failing"
	case l.Files.Forbidden != "":
		return "data_permissions"
	case l.Files.Damage != "":
		return "data_damaged"
	case m.hasFullDisk() && m.Fault.HasKind(health.DiskFull):
		return "disk_space"
	}
	return ""
}

func (f Facts) active() Member {
	for _, m := range f.Members {
		if m.Active {
			return m
		}
	}
	return Member{}
}
